set(world_sources disk.cpp host_pool.cpp network.cpp timeline.cpp transport_layer.cpp world.cpp)
set(runner_sources order_finding.cpp runner/corpus_file.cpp runner/drawn_faults.cpp runner/parallel_runs.cpp
  runner/run_words.cpp runner/runner.cpp runner/runner_arguments.cpp runner/shrink.cpp runner/trace_text.cpp
  runner/trial.cpp runner/violations.cpp)
artillery_library(sim SOURCES ${world_sources} ${runner_sources} LINKS base Threads::Threads)
# A program that uses only the world links nothing of the runner.
set_source_files_properties(${world_sources} PROPERTIES UNITY_GROUP world)
set_source_files_properties(${runner_sources} PROPERTIES UNITY_GROUP runner)
set_target_properties(artillery_sim PROPERTIES UNITY_BUILD_MODE GROUP)

# Membership and replication for users' worlds. The files after the first line are also in tests/worlds, of which
# the tests build variants with mutants. A program links either this library or those.
artillery_library(sim_protocols
  SOURCES protocols/client_part.cpp protocols/cluster_member.cpp protocols/parts.cpp protocols/simulated_chain.cpp
    protocols/plain_authority.cpp protocols/simulated_authority.cpp protocols/chain_client.cpp protocols/chain_local_reads.cpp
    protocols/chain_replica.cpp protocols/chain_store.cpp protocols/doubtful_store.cpp protocols/engine_replica.cpp
    protocols/older_release.cpp protocols/replica_backup.cpp protocols/replica_disk.cpp protocols/simulated_engine.cpp
    protocols/membership_host.cpp
  LINKS membership replication sim)
set_target_properties(artillery_sim_protocols PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
artillery_tier(system artillery_sim_protocols)  # no fast test uses it
