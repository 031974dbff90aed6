artillery_tier(system)

# How the build treats its libraries and tools. `./dev check` runs newer-headers.sh and planted-lint.sh.
if(ARTILLERY_SANITIZE OR CMAKE_CROSSCOMPILING)
  return()
endif()

function(dependency_test title script)
  add_test(NAME "dependencies: ${title}" COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties("dependencies: ${title}" PROPERTIES TIMEOUT 300 ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}"
    ${artillery_computing_tests})
endfunction()

dependency_test("a bad optional library is left out, and a bad required one stops the configuration" bad-libraries.sh)
dependency_test("only the chosen components are built, and never as shared libraries" chosen-components.sh)
dependency_test("without a package manager, ./dev names all that is missing" nothing-installed.sh)
dependency_test("./dev recovers from a failed configuration, and keeps its tree under another path" odd-orders.sh)
if(ARTILLERY_CONSUMER_TESTS AND ARTILLERY_INSTALL)
  set(title "a program with another Asio, or other settings of it, is refused")
  dependency_test("${title}" other-asio.sh "${PROJECT_BINARY_DIR}/tests/system/consumer/prefix" "${Asio_VERSION}")
  set_tests_properties("dependencies: ${title}" PROPERTIES FIXTURES_REQUIRED artillery_installed)
endif()
