artillery_library(replication
  SOURCES
    register/acceptor.cpp authority_calls.cpp backlog.cpp check_readers_binding.cpp check_store.cpp checkpoint.cpp client/client.cpp client/client_binding.cpp
    client/client_core.cpp client/client_relay.cpp client/client_requests.cpp client/client_settings.cpp
    copier_binding.cpp engine_buffer.cpp engine_queue.cpp engine_store.cpp core.cpp core_backup.cpp core_beginning.cpp core_chain.cpp core_changes.cpp core_durable.cpp
    core_forwarding.cpp core_health.cpp core_learners.cpp core_reads.cpp core_settings.cpp core_store.cpp
    core_tokens.cpp core_transfers.cpp core_views.cpp core_writes.cpp register/electorate.cpp register/epoch_polls.cpp
    register/forced_view.cpp forwarded_writes.cpp guarded_store.cpp lease.cpp links.cpp log.cpp memory_store.cpp
    message.cpp metrics.cpp next_view.cpp opening.cpp peer_settings.cpp register/proposer.cpp
    register/proposer_ballots.cpp register/proposer_genesis.cpp register/proposer_looks.cpp register/proposer_terms.cpp
    register/next_voters.cpp register/quorum_authority.cpp register/quorum_binding.cpp
    register/quorum_core.cpp register/quorum_texts.cpp register/force_procedure.cpp register/voter_change_procedure.cpp epoch_layout.cpp
    register/register_codec.cpp register/register_core.cpp register/register_message.cpp repair.cpp replica.cpp
    replica_binding.cpp replica_disk_binding.cpp replica_engine_binding.cpp replica_store_binding.cpp sessions.cpp static_authority.cpp versions.cpp
    register/voter_directory_binding.cpp register/voter_state.cpp register/voter_survey.cpp
    register/voter_writer_binding.cpp
    replica_backup_binding.cpp storage/backup_codec.cpp storage/backup_file_binding.cpp
    storage/backup_reader_binding.cpp storage/backup_restore_binding.cpp
    storage/chain_disk_binding.cpp storage/disk_problem.cpp storage/interrupted_copy_binding.cpp
    storage/kept_codec.cpp storage/log_queue_binding.cpp
    storage/saved_data.cpp storage/saved_data_binding.cpp storage/stored_log_binding.cpp
    storage/log_reader_binding.cpp storage/log_writer_binding.cpp storage/replay.cpp storage/segment.cpp
    watermark_queries.cpp client_message.cpp core_plans.cpp core_queries.cpp core_time.cpp core_watches.cpp
    client/client_queries.cpp client/client_routing.cpp replica_reads_binding.cpp sorted_records.cpp
    model/change_history.cpp model/command_run.cpp model/draft.cpp model/evaluation.cpp model/key_range.cpp
    model/lifetimes.cpp model/look_up.cpp model/query_codec.cpp model/request_checks.cpp model/request_codec.cpp
    model/deadline_queue.cpp model/reserved.cpp model/short_deadlines.cpp model/waiting_watches.cpp
    model/lock_holder.cpp model/lock_waiter.cpp model/session_keeper.cpp
    operations/composed_binding.cpp operations/download_binding.cpp operations/lock_binding.cpp
    operations/object_operations_binding.cpp operations/session_binding.cpp operations/upload_binding.cpp
    operations/watch_binding.cpp
    branch_history.cpp reading_replica.cpp record_limits.cpp model/appends.cpp restart_election.cpp
  LINKS base net)
# This file uses the namespace `memory`, whose `record` would be ambiguous in the other files of a unity build.
set_source_files_properties(memory_store.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
