if(NOT TARGET artillery)
  return()
endif()

# The parts that run agents as processes. Tests and benchmarks use them, too.
add_library(artillery_demo_parts STATIC agents.cpp child.cpp files.cpp process_usage.cpp run_resources.cpp told_views.cpp)
target_include_directories(artillery_demo_parts PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" PRIVATE "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(artillery_demo_parts PUBLIC artillery_command PRIVATE artillery_warnings)
set_target_properties(artillery_demo_parts PROPERTIES UNITY_BUILD ON CXX_EXTENSIONS OFF)
# Alone, so that a program that needs only this file links no code of the command, which may not be optimized.
set_source_files_properties(child.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

artillery_program(artillery_demo
  SOURCES account.cpp load.cpp main.cpp steps_cluster.cpp steps_failures.cpp steps_objects.cpp
  LINKS artillery_demo_parts base)
set_target_properties(artillery_demo PROPERTIES UNITY_BUILD ON)
# The demo replicates these licence texts if the system has none.
foreach(licence IN ITEMS LICENSE LICENSE-APACHE LICENSE-MIT)
  configure_file("${PROJECT_SOURCE_DIR}/${licence}" "${CMAKE_CURRENT_BINARY_DIR}/licences/${licence}" COPYONLY)
endforeach()
target_compile_definitions(artillery_demo PRIVATE "ARTILLERY_LICENCES=\"${CMAKE_CURRENT_BINARY_DIR}/licences\"")
# The demo starts the command, so it depends on it.
add_dependencies(artillery_demo artillery)
