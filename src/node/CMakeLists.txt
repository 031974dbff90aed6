artillery_library(node
  SOURCES calls.cpp chain_answers.cpp chain_bootstrap.cpp chain_bootstrap_conflicts.cpp chain_keys.cpp chain_lives.cpp chain_tags.cpp copy_answers.cpp departure.cpp feed_hints.cpp key_changes.cpp keys_tag.cpp
    node.cpp node_can_stop.cpp node_chain.cpp node_conflicts.cpp node_directory.cpp node_events.cpp node_force.cpp node_impl.cpp node_keys.cpp
    node_leave.cpp node_names.cpp node_replace.cpp node_return.cpp node_talk.cpp node_votes.cpp node_waiting.cpp node_warnings.cpp part_configs.cpp seeds.cpp start_check.cpp types.cpp write_remark.cpp node_backup.cpp restored_data.cpp
    offline_backup.cpp
  LINKS base net discovery membership replication)
