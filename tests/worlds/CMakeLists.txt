# The cores under faults, with their checkers. Our tests and `./dev sim` use these libraries.

# artillery_world(<name> SOURCES <file>... LINKS <target>...) adds the library artillery_sim_<name>.
function(artillery_world name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_library(artillery_sim_${name} STATIC EXCLUDE_FROM_ALL ${arg_SOURCES})
  target_include_directories(artillery_sim_${name} PUBLIC "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/tests")
  target_link_libraries(artillery_sim_${name} PUBLIC ${arg_LINKS} PRIVATE artillery_warnings)
  artillery_build_rules(artillery_sim_${name})
endfunction()

set(adapters "${PROJECT_SOURCE_DIR}/src/sim/protocols")

artillery_world(membership
  SOURCES
    membership/fleet.cpp membership/fleet_run.cpp
    membership/mass_failure.cpp
    membership/membership_bounds.cpp membership/membership_checkers.cpp membership/membership_liveness.cpp
    membership/membership_forgery.cpp ${adapters}/membership_host.cpp membership/membership_messages.cpp
    membership/membership_queries.cpp membership/membership_run.cpp membership/membership_scale.cpp
    membership/membership_study.cpp membership/membership_swarm.cpp membership/membership_world.cpp
    membership/link_run.cpp membership/reader_run.cpp membership/reader_world.cpp membership/visitor_run.cpp
    maps/map_checks.cpp maps/map_cluster.cpp maps/map_swarm.cpp maps/map_world.cpp maps/short_lives.cpp
  LINKS artillery_sim artillery_membership)

artillery_world(discovery
  SOURCES
    discovery/discovery_checks.cpp discovery/discovery_network.cpp discovery/discovery_node.cpp
    discovery/discovery_swarm.cpp discovery/discovery_users.cpp discovery/discovery_wire_checks.cpp
    discovery/discovery_world.cpp discovery/relay_checks.cpp discovery/relay_swarm.cpp discovery/relay_world.cpp
  LINKS artillery_sim artillery_discovery)

artillery_world(register
  SOURCES
    register/register_checks.cpp register/register_member.cpp register/register_progress.cpp register/register_swarm.cpp
    register/register_voter.cpp register/register_world.cpp
  LINKS artillery_sim artillery_replication)

artillery_world(chain
  SOURCES
    chain/chain_checks.cpp ${adapters}/chain_client.cpp chain/chain_figures.cpp chain/chain_load.cpp
    ${adapters}/chain_local_reads.cpp ${adapters}/chain_replica.cpp ${adapters}/replica_disk.cpp views/view_disks.cpp
    ${adapters}/chain_store.cpp chain/chain_series.cpp chain/chain_stranger.cpp chain/chain_swarm.cpp
    chain/chain_world.cpp
    ${adapters}/doubtful_store.cpp ${adapters}/engine_replica.cpp ${adapters}/replica_backup.cpp
    ${adapters}/simulated_engine.cpp history/linearizability.cpp ${adapters}/older_release.cpp history/order_search.cpp
    history/session_checks.cpp ${adapters}/plain_authority.cpp ${adapters}/simulated_authority.cpp
    history/version_witness.cpp views/view_checks.cpp views/view_forcing.cpp views/view_histories.cpp
    views/staged_faults.cpp views/view_rest.cpp views/view_swarm.cpp views/view_world.cpp authority/voted_authority.cpp
    views/view_users.cpp history/lifetime_checks.cpp history/objects_history.cpp ${adapters}/simulated_disk.cpp
    history/objects_model.cpp history/watch_checks.cpp objects/objects_calls.cpp objects/objects_load.cpp
    objects/objects_swarm.cpp objects/objects_watchers.cpp objects/objects_world.cpp objects/piece_checks.cpp
  LINKS artillery_sim artillery_sim_register artillery_replication)

artillery_world(nodes
  SOURCES
    nodes/node_checks.cpp nodes/node_cluster.cpp nodes/node_hosts.cpp nodes/node_load.cpp nodes/node_lock_user.cpp
    nodes/changed_settings.cpp nodes/health_checks.cpp nodes/life_checks.cpp nodes/life_story.cpp
    nodes/node_operator.cpp nodes/node_process.cpp nodes/node_world.cpp nodes/node_year.cpp nodes/quorum_program.cpp
    nodes/slow_machines.cpp nodes/cluster_changes.cpp nodes/size_checks.cpp nodes/size_story.cpp nodes/voter_checks.cpp
    nodes/simulated_modules.cpp nodes/machine.cpp nodes/stored_keys.cpp
    log/log_leaders.cpp
    log/flush_check.cpp log/follower_checks.cpp log/log_checks.cpp log/log_process.cpp log/log_users.cpp log/log_workers.cpp log/log_year.cpp
    log/adoption_story.cpp log/copy_checks.cpp log/log_operator.cpp log/transfer_trial.cpp
    log/digest_trial.cpp log/hashing_database.cpp log/poison_trial.cpp log/slow_digests.cpp
  LINKS artillery_node artillery_sim_chain artillery_sim_discovery artillery_sim_membership)

artillery_world(chains
  SOURCES
    chains/chain_modules.cpp chains/chains_operator.cpp chains/chains_process.cpp chains/chains_world.cpp
    chains/chains_year.cpp chains/placement_rules.cpp chains/routed_users.cpp chains/simulated_table.cpp
    chains/table_checks.cpp chains/table_loss.cpp chains/chain_loss.cpp chains/table_rebuild.cpp chains/cluster_growth.cpp
  LINKS artillery_chains artillery_sim_nodes)

# The generator turns knobs, so it needs the cores of tests/sim/mutated, which do not exist under a sanitizer.
if(NOT ARTILLERY_SANITIZE)
  artillery_world(operations
    SOURCES
      operations/clients.cpp operations/cluster_operator.cpp operations/disaster_recovery.cpp
      operations/expected_failures.cpp operations/faults.cpp operations/host_disk.cpp operations/key_clients.cpp
      operations/knob_settings.cpp operations/log_clients.cpp operations/operations_world.cpp operations/peer_traffic.cpp
      operations/plan.cpp operations/progress_checks.cpp operations/promises.cpp operations/rare_calls.cpp
      operations/site.cpp operations/verdicts.cpp
    LINKS artillery_mutated_chains)
endif()

artillery_world(explore
  SOURCES
    explorer/explore_answers.cpp explorer/explore_chain.cpp explorer/explore_chain_monitor.cpp
    explorer/explore_membership.cpp
    explorer/explore_network.cpp explorer/explore_register.cpp explorer/explore_scopes.cpp explorer/explore_views.cpp
  LINKS artillery_sim_chain artillery_sim_membership)

set(worlds membership discovery register chain nodes chains operations explore)
list(TRANSFORM worlds PREPEND artillery_sim_)
artillery_precompile_standard(artillery_world_headers ${worlds})
