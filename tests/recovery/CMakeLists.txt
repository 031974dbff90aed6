artillery_tier(system)

# Restarts, power cuts and damaged directories, with real agents (README.md). Builds with sanitizers omit these tests,
# which mostly wait.
find_program(ARTILLERY_PYTHON python3 HINTS /usr/bin)
if(NOT TARGET artillery OR ARTILLERY_SANITIZE OR NOT ARTILLERY_PYTHON)
  return()
endif()

set(environment "ARTILLERY=$<TARGET_FILE:artillery>"
  "ARTILLERY_054CA21F=${PROJECT_SOURCE_DIR}/build/released/054ca21f/artillery")
if(TARGET artillery_demo)  # then tests/system/endurance defines the disk
  list(APPEND environment "PRELOADED_DISK=$<TARGET_FILE:preloaded_disk>")
  add_custom_target(recovery_tests ALL)
  add_dependencies(recovery_tests preloaded_disk)
endif()

function(recovery_test name)
  string(REPLACE "_" " " name "recovery: ${name}")
  add_test(NAME "${name}" COMMAND ${ARGN})
  set_tests_properties("${name}" PROPERTIES
    ENVIRONMENT "${environment}" SKIP_RETURN_CODE 77 TIMEOUT 150 LABELS network)
  if(name MATCHES "054ca21f")
    set_tests_properties("${name}" PROPERTIES FIXTURES_REQUIRED artillery_054ca21f LABELS "upgrade;long")
  endif()
endfunction()

file(GLOB modules CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
foreach(module IN LISTS modules)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${module})
  file(STRINGS ${module} lines REGEX "^def test_")
  foreach(line IN LISTS lines)
    string(REGEX REPLACE "^def test_([a-z0-9_]+).*" "\\1" name "${line}")
    recovery_test(${name} "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/run.py" ${name})
  endforeach()
endforeach()

recovery_test(a_holder_that_is_cut_off_ends_before_the_next_one_begins
  bash "${CMAKE_CURRENT_SOURCE_DIR}/cut-off-holder.sh")
