set(world_sources backlog.cpp disk.cpp hosts.cpp network.cpp streams.cpp watch.cpp world.cpp)
set(runner_sources order_finding.cpp runner/corpus_file.cpp runner/drawn_faults.cpp runner/parallel_runs.cpp
  runner/run_words.cpp runner/runner.cpp runner/runner_arguments.cpp runner/shrink.cpp runner/trace_text.cpp
  runner/trial.cpp runner/violations.cpp)
artillery_library(sim SOURCES ${world_sources} ${runner_sources} LINKS base Threads::Threads)
# A program that uses only the world links nothing of the runner.
set_source_files_properties(${world_sources} PROPERTIES UNITY_GROUP world)
set_source_files_properties(${runner_sources} PROPERTIES UNITY_GROUP runner)
set_target_properties(artillery_sim PROPERTIES UNITY_BUILD_MODE GROUP)

# Membership and replication for users' worlds. The files after the first line are also in the libraries below, of which
# the tests build variants with mutants. A program links either this library or those.
artillery_library(sim_protocols
  SOURCES protocols/client_part.cpp protocols/cluster_member.cpp protocols/parts.cpp protocols/simulated_chain.cpp
    authority/plain_authority.cpp authority/simulated_authority.cpp chain/chain_client.cpp chain/chain_local_reads.cpp
    chain/chain_replica.cpp chain/chain_store.cpp chain/doubtful_store.cpp chain/engine_replica.cpp
    chain/older_release.cpp chain/replica_backup.cpp chain/replica_disk.cpp chain/simulated_engine.cpp
    membership/membership_host.cpp
  LINKS membership replication sim)
set_target_properties(artillery_sim_protocols PROPERTIES UNITY_BUILD_BATCH_SIZE 0)

# The membership core in the simulated world. Used by our tests and by `./dev sim`, not installed.
add_library(artillery_sim_membership STATIC EXCLUDE_FROM_ALL
  membership/membership_bounds.cpp membership/membership_checkers.cpp membership/membership_liveness.cpp
  membership/membership_forgery.cpp membership/membership_host.cpp membership/membership_messages.cpp
  membership/membership_queries.cpp membership/membership_run.cpp membership/membership_scale.cpp
  membership/membership_study.cpp membership/membership_swarm.cpp membership/membership_world.cpp)
target_include_directories(artillery_sim_membership PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
target_link_libraries(artillery_sim_membership
  PUBLIC artillery_sim artillery_membership PRIVATE artillery_warnings)
set_target_properties(artillery_sim_membership PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

# The same for the core of discovery.
add_library(artillery_sim_discovery STATIC EXCLUDE_FROM_ALL
  discovery/discovery_checks.cpp discovery/discovery_network.cpp discovery/discovery_node.cpp
  discovery/discovery_swarm.cpp discovery/discovery_users.cpp discovery/discovery_wire_checks.cpp
  discovery/discovery_world.cpp discovery/relay_checks.cpp discovery/relay_swarm.cpp discovery/relay_world.cpp)
target_include_directories(artillery_sim_discovery PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
target_link_libraries(artillery_sim_discovery PUBLIC artillery_sim artillery_discovery PRIVATE artillery_warnings)
set_target_properties(artillery_sim_discovery PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

# The same for the register that decides views.
add_library(artillery_sim_register STATIC EXCLUDE_FROM_ALL
  register/register_checks.cpp register/register_member.cpp register/register_progress.cpp
  register/register_swarm.cpp register/register_voter.cpp register/register_world.cpp)
target_include_directories(artillery_sim_register PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
target_link_libraries(artillery_sim_register PUBLIC artillery_sim artillery_replication PRIVATE artillery_warnings)
set_target_properties(artillery_sim_register PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

# The same for the cores of replication.
add_library(artillery_sim_chain STATIC EXCLUDE_FROM_ALL
  chain/chain_checks.cpp chain/chain_client.cpp chain/chain_figures.cpp chain/chain_load.cpp
  chain/chain_local_reads.cpp chain/chain_replica.cpp chain/replica_disk.cpp views/view_disks.cpp
  chain/chain_store.cpp chain/chain_stranger.cpp chain/chain_swarm.cpp chain/chain_world.cpp chain/doubtful_store.cpp
  chain/engine_replica.cpp chain/replica_backup.cpp chain/simulated_engine.cpp
  history/linearizability.cpp chain/older_release.cpp history/order_search.cpp history/session_checks.cpp
  authority/plain_authority.cpp authority/simulated_authority.cpp history/version_witness.cpp views/view_checks.cpp
  views/view_forcing.cpp views/view_histories.cpp views/staged_faults.cpp views/view_rest.cpp views/view_swarm.cpp
  views/view_world.cpp authority/voted_authority.cpp authority/voted_force.cpp views/view_users.cpp
  history/lifetime_checks.cpp history/objects_history.cpp history/objects_model.cpp history/watch_checks.cpp
  objects/objects_calls.cpp objects/objects_load.cpp objects/objects_swarm.cpp objects/objects_watchers.cpp
  objects/objects_world.cpp objects/piece_checks.cpp)
target_include_directories(artillery_sim_chain PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
target_link_libraries(artillery_sim_chain
  PUBLIC artillery_sim artillery_sim_register artillery_replication PRIVATE artillery_warnings)
set_target_properties(artillery_sim_chain PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

# The same for whole nodes.
add_library(artillery_sim_nodes STATIC EXCLUDE_FROM_ALL
  nodes/node_checks.cpp nodes/node_cluster.cpp nodes/node_hosts.cpp nodes/node_load.cpp nodes/node_lock_user.cpp
  nodes/node_operator.cpp nodes/node_process.cpp nodes/node_world.cpp nodes/node_year.cpp nodes/quorum_program.cpp
  nodes/simulated_modules.cpp)
target_link_libraries(artillery_sim_nodes
  PUBLIC artillery_node artillery_sim_chain artillery_sim_discovery artillery_sim_membership PRIVATE artillery_warnings)
set_target_properties(artillery_sim_nodes PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

# Small set-ups of the real cores. The explorer tries every possible run of them.
add_library(artillery_sim_explore STATIC EXCLUDE_FROM_ALL
  explorer/explore_answers.cpp explorer/explore_chain.cpp explorer/explore_chain_monitor.cpp
  explorer/explore_chain_nodes.cpp explorer/explore_chain_words.cpp explorer/explore_membership.cpp
  explorer/explore_network.cpp explorer/explore_register.cpp explorer/explore_scopes.cpp explorer/explore_views.cpp
  explorer/explore_views_checks.cpp explorer/explore_views_nodes.cpp)
target_include_directories(artillery_sim_explore PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
target_link_libraries(artillery_sim_explore PUBLIC artillery_sim_chain artillery_sim_membership PRIVATE artillery_warnings)
set_target_properties(artillery_sim_explore PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)
