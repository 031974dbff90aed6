artillery_library(membership
  SOURCES claims.cpp cluster.cpp cluster_state_binding.cpp config.cpp core.cpp counters.cpp dissemination.cpp duplicate_ids.cpp ended_processes.cpp failure_detection.cpp fetching.cpp group_receiver_binding.cpp joining.cpp member_snapshot_binding.cpp member_table.cpp message.cpp message_items.cpp messages.cpp named_seeds_binding.cpp own_address.cpp
          paths.cpp probe.cpp problems_binding.cpp queries.cpp querying.cpp repair.cpp sending.cpp snapshot_keeper_binding.cpp subscription_binding.cpp surroundings_binding.cpp suspicion.cpp user_events.cpp whereabouts.cpp
  LINKS base net)
