# Makes each test case of a Catch2 program a test of ctest, named "<program>: <test case>". Catch2's own script (version
# 2) cuts a name at a semicolon, and our test cases are sentences.
#
# When the build includes this file, it defines artillery_discover_tests(<program> <property> <value>...). When it runs
# as a script, after the program was linked, it asks the program for its test cases and writes the file that ctest
# reads.

if(NOT CMAKE_SCRIPT_MODE_FILE)
  set(ARTILLERY_DISCOVER_SCRIPT "${CMAKE_CURRENT_LIST_FILE}")
  function(artillery_discover_tests program)
    set(list_file "${CMAKE_CURRENT_BINARY_DIR}/${program}.tests.cmake")
    set(include_file "${CMAKE_CURRENT_BINARY_DIR}/${program}.include.cmake")
    list(JOIN ARGN "|" properties)  # as a list it would be split before it arrives
    list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "|" emulator)
    # Under a sanitizer the seed tests are left out. They take long there, and `./dev check traces` runs seeds with
    # the simulator.
    set(selection "")
    if(ARTILLERY_SANITIZE)
      set(selection "~[seeds]")
    endif()
    # Long tests that start no thread have no race to find. They would take processor time from tests with real timers.
    if(ARTILLERY_SANITIZE MATCHES "thread")
      string(APPEND selection "~[one_thread]")
    endif()
    add_custom_command(TARGET ${program} POST_BUILD VERBATIM
      COMMAND "${CMAKE_COMMAND}" "-DPROGRAM=$<TARGET_FILE:${program}>" "-DNAME=${program}" "-DPROPERTIES=${properties}"
        "-DSELECTION=${selection}" "-DCATCH_VERSION=${Catch2_VERSION}" "-DEMULATOR=${emulator}"
        "-DLIST_FILE=${list_file}" -P "${ARTILLERY_DISCOVER_SCRIPT}"
      BYPRODUCTS "${list_file}")
    # If a program was not built, its tests must fail instead of disappearing.
    get_property(tier TARGET ${program} PROPERTY ARTILLERY_TIER)
    file(WRITE "${include_file}"
      "if(EXISTS \"${list_file}\")\n  include(\"${list_file}\")\nelse()\n"
      "  add_test(\"${program}: not built\" \"${program}_was_not_built\")\n"
      "  set_tests_properties(\"${program}: not built\" PROPERTIES LABELS \"${tier}\")\nendif()\n")
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${include_file}")
  endfunction()
  return()
endif()

cmake_policy(VERSION 3.25)
# A test that ctest knows and the program does not must fail, instead of passing without a run. Catch2 3 does so unasked.
if(CATCH_VERSION VERSION_LESS 3)
  set(list_arguments --list-test-names-only)
  set(run_arguments " --warn NoTests")
else()
  set(list_arguments --list-tests --verbosity quiet --order decl)
  set(run_arguments "")
endif()
string(REPLACE "|" ";" command "${EMULATOR}")
list(APPEND command "${PROGRAM}")
list(JOIN command "]==] [==[" quoted_command)

# Catch2 2 returns the number of test cases, so any number means success. After a crash the result is a word.
execute_process(COMMAND ${command} ${list_arguments} ${SELECTION}
  OUTPUT_VARIABLE output ERROR_VARIABLE errors RESULT_VARIABLE result)
if(NOT result MATCHES "^[0-9]+$" OR output STREQUAL "")
  file(REMOVE "${PROGRAM}")
  message(FATAL_ERROR "${PROGRAM} did not list its test cases (${result}):\n${output}${errors}")
endif()

string(REPLACE "|" ";" properties "${PROPERTIES}")
set(property_arguments)
foreach(property IN LISTS properties)
  string(REPLACE "," ";" property "${property}")  # a property can have several labels
  string(APPEND property_arguments " [==[${property}]==]")
endforeach()

# From here on all text is quoted, since a name can contain CMake's list separator.
set(script)
while(NOT output STREQUAL "")
  string(FIND "${output}" "\n" end)
  if(end EQUAL -1)
    string(LENGTH "${output}" end)
  endif()
  string(SUBSTRING "${output}" 0 ${end} test_case)
  math(EXPR next "${end} + 1")
  string(LENGTH "${output}" length)
  if(next LESS length)
    string(SUBSTRING "${output}" ${next} -1 output)
  else()
    set(output "")
  endif()
  if(test_case STREQUAL "")
    continue()
  endif()
  # Escapes the characters that have a special meaning for Catch2 in the name of a test case.
  string(REGEX REPLACE "([][,\\*\"])" "\\\\\\1" pattern "${test_case}")
  string(APPEND script
    "add_test([==[${NAME}: ${test_case}]==] [==[${quoted_command}]==] [==[${pattern}]==]${run_arguments})\n"
    "set_tests_properties([==[${NAME}: ${test_case}]==] PROPERTIES${property_arguments})\n")
endwhile()
file(WRITE "${LIST_FILE}" "${script}")
