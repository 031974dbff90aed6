# The pure parts of src/chains. tests/chains has real nodes, and `./dev sim chains` simulated ones.
set(world "${PROJECT_SOURCE_DIR}/tests/worlds/chains")
set(fleet "${world}/ideal_fleet.cpp" "${world}/placement_rules.cpp")
artillery_test(chains_core_tests SOURCES fuller_copy_test.cpp holder_check_test.cpp merged_scan_test.cpp placement_test.cpp rebuild_test.cpp routing_test.cpp table_guard_test.cpp ${fleet}
  backup_rules_test.cpp halt_test.cpp last_healthy_copy_test.cpp LINKS chains)

# Left out under a sanitizer: they repeat the same code very often.
if(ARTILLERY_SANITIZE)
  return()
endif()

# It compiles the authority itself, with the mutants.
set(table "${PROJECT_SOURCE_DIR}/src/chains/table")
artillery_test(lease_model_tests
  SOURCES lease_model.cpp lease_model_test.cpp "${table}/rows.cpp" "${table}/table_authority.cpp" LINKS replication)
target_compile_definitions(lease_model_tests PRIVATE ARTILLERY_MUTANTS)

if(NOT artillery_has_json)
  return()
endif()

# The benchmark `placement` counts, and so its targets hold on any machine.
artillery_program(placement_targets SOURCES "${PROJECT_SOURCE_DIR}/bench/placement.cpp" ${fleet} LINKS chains artillery_results)
target_include_directories(placement_targets PRIVATE "${PROJECT_SOURCE_DIR}/tests")
artillery_tier(long placement_targets)
add_test(NAME "1,000 nodes meet the targets for moves and for the load on their table" COMMAND placement_targets --check)
set_tests_properties("1,000 nodes meet the targets for moves and for the load on their table" PROPERTIES LABELS long TIMEOUT 600)
