artillery_tier(system)

# examples/sqlite.cpp: its state machine alone, and three processes of it under faults.
if(NOT ARTILLERY_EXAMPLES OR NOT artillery_has_sqlite OR ARTILLERY_SANITIZE)
  return()
endif()

artillery_test(sqlite_example_tests SOURCES machine_test.cpp LINKS node artillery::sqlite WAITS)

find_program(ARTILLERY_PYTHON python3 HINTS /usr/bin)
if(ARTILLERY_PYTHON)
  set(name "sqlite: three processes stay equal through kills, a trim and a lost directory")
  add_test(NAME "${name}"
    COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/faults.py" $<TARGET_FILE:example_sqlite>)
  set_tests_properties("${name}" PROPERTIES TIMEOUT 150 LABELS network
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/system/released")
endif()
