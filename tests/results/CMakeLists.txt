find_program(ARTILLERY_PYTHON python3 HINTS /usr/bin)
if(NOT TARGET results_tool OR NOT ARTILLERY_PYTHON OR CMAKE_CROSSCOMPILING)
  return()
endif()

function(artillery_results_test name labels script program)
  add_test(NAME "results: ${name}"
    COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/${script}" $<TARGET_FILE:${program}>)
  set_tests_properties("results: ${name}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 300 LABELS "${labels}")
endfunction()

add_test(NAME "results: RESULTS.md and README.md match the published files"
  COMMAND results_tool check bench/published bench/RESULTS.md README.md WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
artillery_results_test("the published run and its tables" tool publish_test.py results_tool)
if(TARGET artillery)
  artillery_results_test("artillery bench report" tool report_test.py artillery)
  if(NOT ARTILLERY_SANITIZE)
    artillery_results_test("the report page in Chromium" "tool;system" browser_test.py artillery)
  endif()
endif()
