artillery_tier(system)

# A crash at every fail point of the files that a node keeps. The libraries of an ordinary build have no fail points, so
# the victim brings its own variant of the few sources that contain them.
if(NOT TARGET artillery_demo OR ARTILLERY_SANITIZE)
  return()
endif()
artillery_program(crash_victim SOURCES victim.cpp LINKS node)
set_target_properties(crash_victim PROPERTIES EXCLUDE_FROM_ALL ON)
if(NOT ARTILLERY_FAIL_POINTS)
  get_property(sources GLOBAL PROPERTY ARTILLERY_FAIL_POINT_SOURCES)
  target_sources(crash_victim PRIVATE
    ${sources} "${PROJECT_SOURCE_DIR}/src/base/fail_plan.cpp" "${PROJECT_SOURCE_DIR}/src/base/fail_point.cpp")
  target_compile_definitions(crash_victim PRIVATE ARTILLERY_FAIL_POINTS)
endif()

set(chaos "${PROJECT_SOURCE_DIR}/tests/system/endurance/chaos")
artillery_test(crash_tests
  SOURCES crash_test.cpp "${chaos}/synced_copy.cpp" "${chaos}/synced_folder.cpp"
  LINKS artillery_demo_parts replication)
target_include_directories(crash_tests PRIVATE "${chaos}")
target_compile_definitions(crash_tests PRIVATE
  "CRASH_VICTIM=\"$<TARGET_FILE:crash_victim>\"" "PRELOADED_DISK=\"$<TARGET_FILE:preloaded_disk>\"")
add_dependencies(crash_tests crash_victim preloaded_disk)
