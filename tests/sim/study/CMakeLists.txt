artillery_tier(long)

artillery_test(study_tests SOURCES fleet_churn_test.cpp membership_scale_test.cpp membership_study_test.cpp
  LINKS artillery_sim_membership)

# `./dev sim scale` and `./dev sim study`: measure membership in clusters of growing size, and under loss and with slow
# members. The second also disables parts of the protocol. Parts without an option are disabled by mutants.
if(NOT TARGET artillery_simulator_command)
  return()
endif()

artillery_program(artillery_study
  SOURCES main.cpp measurement_options.cpp numbers.cpp protocols.cpp resource_usage.cpp results_writer.cpp
          scale_command.cpp scale_report.cpp series.cpp study_command.cpp study_report.cpp
  LINKS artillery_simulator_command artillery_mutated_membership)
set_target_properties(artillery_study PROPERTIES EXCLUDE_FROM_ALL ON)
