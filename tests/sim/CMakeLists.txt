artillery_test(sim_tests
  SOURCES world_host_test.cpp world_network_test.cpp world_test.cpp world_watch_test.cpp
  LINKS sim)
add_subdirectory(mutated)
add_subdirectory(command)
add_subdirectory(command_test)
add_subdirectory(product)

# Left out under a sanitizer: these tests find no memory errors that the tests above do not find.
if(ARTILLERY_SANITIZE)
  return()
endif()

add_subdirectory(study)
artillery_test(log_scenario_tests TIER system
  SOURCES log_adoption_test.cpp
    log_copies_test.cpp log_eviction_test.cpp log_parts_test.cpp log_recovery_test.cpp log_scenarios_test.cpp log_transfer_test.cpp log_wrong_states_test.cpp
    log_terms_test.cpp
    log_digests_test.cpp log_followers_test.cpp
    resize_scenarios_test.cpp fixed_work_test.cpp
  LINKS artillery_sim_chains)
set(mutated_cores artillery_mutated_node_core artillery_mutated_chains_core)
artillery_test(life_cycle_tests TIER system SOURCES life_cycle_mutants_test.cpp life_cycle_scenarios_test.cpp
  LINKS ${mutated_cores} artillery_sim_chains)
artillery_test(log_mutants TIER system SOURCES log_mutants_test.cpp log_skip_test.cpp
  LINKS artillery_mutated_log_core artillery_sim_nodes)
artillery_test(explore_life_cycle TIER long SOURCES explore_leaves_test.cpp explore_recoveries_test.cpp
  LINKS ${mutated_cores} artillery_chains)
artillery_test(watch_failover_tests TIER long SOURCES watch_failover_test.cpp LINKS artillery_sim_chain)
artillery_test(explore_tests TIER long SOURCES explore_scopes_test.cpp explore_search_test.cpp LINKS artillery_sim_explore)

# `./dev sim explore`: tries every run of small set-ups.
if(artillery_has_CLI11 AND artillery_has_json)
  artillery_program(artillery_explorer SOURCES explore.cpp
    LINKS artillery_sim_explore CLI11::CLI11 nlohmann_json::nlohmann_json)
  artillery_tier(long artillery_explorer)
endif()

# The explorer's chain, compiled with the mutants of replication's mutant.hpp.
set(explore_sources explore_chain.cpp explore_chain_monitor.cpp
  explore_network.cpp)
list(TRANSFORM explore_sources PREPEND "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/")
artillery_test(explore_mutants TIER long SOURCES explore_mutants_test.cpp ${explore_sources} LINKS artillery_mutated_chain)
# The same for chains whose view changes.
set(explore_views_sources explore_answers.cpp explore_network.cpp explore_views.cpp)
list(TRANSFORM explore_views_sources PREPEND "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/")
artillery_test(explore_views_mutants TIER long SOURCES explore_views_mutants_test.cpp ${explore_views_sources}
  LINKS artillery_mutated_chain)
# The same for the register.
artillery_test(explore_register_mutants TIER long
  SOURCES explore_register_mutants_test.cpp "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/explore_network.cpp"
          "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/explore_register.cpp"
  LINKS artillery_mutated_chain)
# Mutants of changing views that only a certain order of events reveals.
artillery_test(view_mutants TIER long
  SOURCES checkpoint_mutants_test.cpp copy_mutants_test.cpp eviction_mutants_test.cpp short_lease_mutants_test.cpp new_tail_mutants_test.cpp recovery_mutants_test.cpp view_mutants_test.cpp window_mutants_test.cpp resize_mutants_test.cpp
          life_cycle_mutants_test.cpp
  LINKS artillery_mutated_nodes artillery_mutated_chains)
# The same for membership.
artillery_test(explore_swim_mutants TIER long
  SOURCES explore_swim_mutants_test.cpp "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/explore_membership.cpp"
          "${PROJECT_SOURCE_DIR}/tests/worlds/explorer/explore_network.cpp"
  LINKS artillery_mutated_membership)

# Tests that the checks of the simulated membership can fail.
artillery_test(membership_checks TIER long SOURCES membership_checks_test.cpp shortage_test.cpp LINKS artillery_mutated_membership TIMEOUT 300)
artillery_test(fleet_mutants TIER system
  SOURCES fleet_mutants_test.cpp links_test.cpp slow_readers_test.cpp unmet_senders_test.cpp
          ../membership/outdated_lists_test.cpp ../membership/roll_call_test.cpp
  LINKS artillery_mutated_membership TIMEOUT 300)
target_compile_definitions(fleet_mutants PRIVATE CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")
