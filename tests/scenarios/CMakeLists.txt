# Golden scenarios: each file is a test. tests/scenarios/README.md describes how to read and write them.
add_library(artillery_scenario_rooms STATIC EXCLUDE_FROM_ALL
  difference.cpp discovery_room.cpp discovery_words.cpp membership_room.cpp membership_words.cpp register_room.cpp
  register_words.cpp replication_room.cpp replication_words.cpp room.cpp script.cpp stage.cpp trace.cpp view_register.cpp)
target_include_directories(artillery_scenario_rooms
  PUBLIC "${PROJECT_SOURCE_DIR}/tests" PRIVATE "${PROJECT_SOURCE_DIR}/include" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(artillery_scenario_rooms
  PUBLIC artillery_sim_chain artillery_sim_membership artillery_sim_discovery PRIVATE artillery_warnings)
# Each protocol has its own unity group, since names of different protocols clash.
set_target_properties(artillery_scenario_rooms PROPERTIES UNITY_BUILD_MODE GROUP)
artillery_build_rules(artillery_scenario_rooms)
set_source_files_properties(difference.cpp room.cpp script.cpp stage.cpp trace.cpp PROPERTIES UNITY_GROUP stage)
foreach(room IN ITEMS discovery membership register replication)
  set_source_files_properties(${room}_room.cpp ${room}_words.cpp PROPERTIES UNITY_GROUP ${room})
endforeach()
set_source_files_properties(view_register.cpp PROPERTIES UNITY_GROUP replication)

artillery_program(artillery_scenarios SOURCES artillery_scenarios.cpp LINKS artillery_scenario_rooms)
target_compile_definitions(artillery_scenarios PRIVATE ARTILLERY_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}")
artillery_reuse_standard(artillery_world_headers artillery_scenario_rooms artillery_scenarios)

file(GLOB files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "*/*.txt")
foreach(file IN LISTS files)
  string(REGEX REPLACE "\\.txt$" "" name "${file}")
  add_test(NAME "scenario: ${name}" COMMAND artillery_scenarios "${CMAKE_CURRENT_SOURCE_DIR}/${file}")
  set_tests_properties("scenario: ${name}" PROPERTIES TIMEOUT 60 LABELS scenario)
endforeach()

artillery_test(scenarios_tests SOURCES scenarios_test.cpp LINKS artillery_scenario_rooms)
