artillery_library(membership
  SOURCES
    config.cpp core.cpp counters.cpp
    messaging/ended_processes.cpp messaging/fetching.cpp messaging/messages.cpp messaging/queries.cpp
    messaging/querying.cpp messaging/sending.cpp messaging/user_events.cpp
    swim/claims.cpp swim/dissemination.cpp swim/duplicate_ids.cpp swim/failure_detection.cpp swim/joining.cpp
    swim/member_table.cpp swim/probe.cpp swim/repair.cpp swim/suspicion.cpp
    transport/own_address.cpp transport/paths.cpp transport/whereabouts.cpp
    wire/message.cpp wire/message_items.cpp
    io/cluster.cpp io/cluster_state.cpp io/group_receiver.cpp io/member_snapshot.cpp io/named_seeds.cpp io/problems.cpp
    io/snapshot_keeper.cpp io/subscription.cpp io/surroundings.cpp
  LINKS base net)
