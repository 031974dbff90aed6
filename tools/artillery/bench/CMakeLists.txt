# The load generator of `artillery bench`. The files in cli/ connect it to the command, and are compiled with that.
add_library(artillery_load STATIC
  chain_target.cpp
  figures.cpp
  latencies.cpp
  load.cpp
  load_thread.cpp
  phase.cpp
  properties.cpp
  record_source.cpp
  replica_disks.cpp
  request_source.cpp
  sampling.cpp
  schedule.cpp
  workload.cpp)
target_include_directories(artillery_load PUBLIC "${PROJECT_SOURCE_DIR}/tools/artillery")
target_link_libraries(artillery_load PUBLIC artillery_admin artillery_chains artillery_support
  PRIVATE artillery_warnings nlohmann_json::nlohmann_json)
set_target_properties(artillery_load PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 CXX_EXTENSIONS OFF)

add_subdirectory(peers)
