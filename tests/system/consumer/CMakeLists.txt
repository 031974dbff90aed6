artillery_tier(system)

# Tests the installed library as a user would use it. Installs it into the build tree. Then configures, builds and runs
# one small program for each component. Each program finds the package, links only that component, and includes public
# headers only.
if(NOT ARTILLERY_CONSUMER_TESTS OR NOT ARTILLERY_INSTALL)
  return()
endif()

set(prefix "${CMAKE_CURRENT_BINARY_DIR}/prefix")
add_test(NAME "consumer: the library installs"
  COMMAND "${CMAKE_COMMAND}" "-DBUILD=${PROJECT_BINARY_DIR}" "-DPREFIX=${prefix}" -P "${CMAKE_CURRENT_SOURCE_DIR}/install.cmake")
set_tests_properties("consumer: the library installs" PROPERTIES FIXTURES_SETUP artillery_installed LABELS consumer)

# consumer_test(<title> <project folder> <binary folder> <cache variable>...)
function(consumer_test title project binary)
  list(JOIN ARGN "|" variables)  # as a list it would be split before it arrives
  add_test(NAME "consumer: ${title}"
    COMMAND "${CMAKE_COMMAND}"
      "-DPROJECT=${CMAKE_CURRENT_SOURCE_DIR}/${project}" "-DBINARY=${CMAKE_CURRENT_BINARY_DIR}/${binary}"
      "-DGENERATOR=${CMAKE_GENERATOR}" "-DCOMPILER=${CMAKE_CXX_COMPILER}" "-DLAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}"
      "-DVARIABLES=${variables}" -P "${CMAKE_CURRENT_SOURCE_DIR}/run.cmake")
  set_tests_properties("consumer: ${title}" PROPERTIES
    FIXTURES_REQUIRED artillery_installed LABELS consumer TIMEOUT 600 ${artillery_computing_tests})
endfunction()

get_property(components GLOBAL PROPERTY ARTILLERY_COMPONENTS)
foreach(component IN LISTS components ITEMS artillery)
  # net has no public headers, since it only supports the other modules.
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/installed/${component}.cpp")
    consumer_test("${component} alone, installed" installed "installed_${component}"
      "CMAKE_PREFIX_PATH=${prefix}" "COMPONENT=${component}")
  endif()
endforeach()
foreach(modules IN ITEMS discovery+membership discovery+replication membership+replication discovery+membership+replication)
  consumer_test("${modules} without a node, installed" combined "combined_${modules}"
    "CMAKE_PREFIX_PATH=${prefix}" "MODULES=${modules}")
endforeach()
if(TARGET artillery_c AND NOT ARTILLERY_SANITIZE)
  consumer_test("c alone, installed, in a project without C++" c_only c_only "CMAKE_PREFIX_PATH=${prefix}")
endif()
consumer_test("a component that does not exist is a clear error" missing missing "CMAKE_PREFIX_PATH=${prefix}")
consumer_test("the source tree by add_subdirectory, in a shared library" subdirectory subdirectory
  "ARTILLERY_TREE=${PROJECT_SOURCE_DIR}")
consumer_test("the build finds cereal 1.3.0" older_cereal older_cereal "ARTILLERY_TREE=${PROJECT_SOURCE_DIR}")

# consumer_script(<title> <script> <argument>...)
function(consumer_script title script)
  add_test(NAME "consumer: ${title}" COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/${script}" "${prefix}" ${ARGN})
  set_tests_properties("consumer: ${title}" PROPERTIES
    FIXTURES_REQUIRED artillery_installed LABELS consumer TIMEOUT 600 SKIP_RETURN_CODE 77 ${artillery_computing_tests})
endfunction()

consumer_script("programs built with pkg-config" pkg-config.sh "${CMAKE_CURRENT_BINARY_DIR}/pkg_config"
  ${CMAKE_CXX_COMPILER_LAUNCHER} "${CMAKE_CXX_COMPILER}")
if(TARGET artillery_c AND NOT ARTILLERY_SANITIZE)
  consumer_script("the C library has a SONAME, exports only its header, and works with pkg-config" c-library.sh
    "${CMAKE_CURRENT_BINARY_DIR}/c_library")
endif()
consumer_script("the notices name every library that is compiled in" notices.sh)
set(title "a program contains only the parts that it uses")
consumer_script("${title}" symbols.sh "${CMAKE_CURRENT_BINARY_DIR}")
set_property(TEST "consumer: ${title}" APPEND PROPERTY FIXTURES_REQUIRED artillery_programs)
foreach(component IN ITEMS discovery membership replication node chains)
  set_tests_properties("consumer: ${component} alone, installed" PROPERTIES FIXTURES_SETUP artillery_programs)
endforeach()
if(NOT ARTILLERY_FAIL_POINTS)
  consumer_script("nothing is left of the fail points" no-fail-points.sh ${CMAKE_CXX_COMPILER_LAUNCHER} "${CMAKE_CXX_COMPILER}")
endif()
if(TARGET artillery)
  consumer_script("the systemd unit is valid, and confines the agent" unit.sh)
endif()

# An exported source tree has no repository to fetch.
find_package(Git QUIET)
execute_process(COMMAND "${GIT_EXECUTABLE}" -C "${PROJECT_SOURCE_DIR}" rev-parse HEAD
  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit)
  consumer_test("the repository by FetchContent" fetched fetched
    "ARTILLERY_REPOSITORY=file://${PROJECT_SOURCE_DIR}" "ARTILLERY_COMMIT=${commit}")
endif()

# Programs that compiled against a released commit must always compile.
file(GLOB released RELATIVE "${PROJECT_SOURCE_DIR}/tests/system/released" "${PROJECT_SOURCE_DIR}/tests/system/released/*/CMakeLists.txt")
set(variables "CMAKE_PREFIX_PATH=${prefix}")
# The projects above use the default linker, which minds the order of the libraries.
if(ARTILLERY_LINKS_WITH_MOLD)
  list(APPEND variables CMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold)
endif()
foreach(commit IN LISTS released)
  get_filename_component(commit "${commit}" DIRECTORY)
  consumer_test("programs of ${commit}" "../released/${commit}" "released_${commit}" ${variables})
  # The longest tests start first.
  set_tests_properties("consumer: programs of ${commit}" PROPERTIES TIMEOUT 1200 COST 100)
endforeach()
# Each program of 27cdf93 has a successor among those of 054ca21f, and most of these have one in a later release.
set_property(TEST "consumer: programs of 27cdf93" "consumer: programs of 054ca21f" APPEND PROPERTY LABELS long)
consumer_test("some programs of 054ca21f" ../released/054ca21f released_sample ${variables} SAMPLE=ON)
