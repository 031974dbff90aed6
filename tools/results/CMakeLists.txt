if(ARTILLERY_SANITIZE OR ARTILLERY_SHORT_BUILD)
  add_compile_options(-O0)  # as for the command: see tools/CMakeLists.txt
endif()

# The rows that benchmarks emit, and their comparison.
add_library(artillery_results STATIC EXCLUDE_FROM_ALL comparison.cpp quantity.cpp row.cpp run.cpp targets.cpp writer.cpp)
target_link_libraries(artillery_results PUBLIC artillery_support PRIVATE artillery_warnings nlohmann_json::nlohmann_json)

# Reads result files, and makes the terminal tables and the page. Its users supply admin/text/printable.cpp: a link to
# artillery_admin would make the smallest benchmark wait for all libraries.
add_library(artillery_report STATIC EXCLUDE_FROM_ALL
  report/page.cpp report/phrases.cpp report/plots.cpp report/reader.cpp report/terminal.cpp)
target_link_libraries(artillery_report PUBLIC artillery_results PRIVATE artillery_warnings nlohmann_json::nlohmann_json)

# Records the runs of `./dev bench`, and generates the published tables.
set(admin_text "${PROJECT_SOURCE_DIR}/src/admin/text")
artillery_program(results_tool
  SOURCES publish/main.cpp publish/markdown.cpp publish/markers.cpp "${admin_text}/byte_json.cpp" "${admin_text}/printable.cpp"
  LINKS artillery_report nlohmann_json::nlohmann_json)
target_compile_options(results_tool PRIVATE -O0)  # it runs for less than a second
if(NOT ARTILLERY_TESTS)
  set_target_properties(results_tool PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

set_target_properties(artillery_results artillery_report results_tool
  PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 CXX_EXTENSIONS OFF)
