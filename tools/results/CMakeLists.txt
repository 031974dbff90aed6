# Result files of benchmarks, and the reports made from them. The command and the programs in bench/ link it.
add_library(artillery_results STATIC EXCLUDE_FROM_ALL
  comparison.cpp
  quantity.cpp
  row.cpp
  run.cpp
  targets.cpp
  writer.cpp)
target_link_libraries(artillery_results PUBLIC artillery_support PRIVATE artillery_warnings nlohmann_json::nlohmann_json)
if(ARTILLERY_SANITIZE OR ARTILLERY_SHORT_BUILD)
  target_compile_options(artillery_results PRIVATE -O0)  # like the command
endif()
set_target_properties(artillery_results PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 CXX_EXTENSIONS OFF)
