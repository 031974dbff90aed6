artillery_tier(long)

# Without its two libraries the command does not exist.
if(NOT TARGET artillery_simulator_command)
  return()
endif()

artillery_test(simulator_tests
  SOURCES expected_command_test.cpp mutants_command_test.cpp nightly_test.cpp replay_test.cpp seeds_command_test.cpp shrink_command_test.cpp
  LINKS artillery_simulator_command
  LABELS simulator)
target_compile_definitions(simulator_tests PRIVATE "ARTILLERY_NIGHTLY=\"${PROJECT_SOURCE_DIR}/tests/sim/nightly\"")
