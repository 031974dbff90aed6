include(ArtilleryDiscoverTests)

# One function for each kind of target in this project. The CMakeLists.txt of a module consists of one or two calls.

# Properties of tests that compute, and not mostly wait. `./dev test` runs as many of them at a time as there are
# processors, and waiting tests beside them. They cost more, so that ctest does not leave them for the end.
set(artillery_computing_tests RESOURCE_GROUPS "processors:1" COST 1)

# artillery_library(<module> SOURCES <file>... [LINKS <module or target>...])
#
# Adds the static library artillery_<module>, which users link as artillery::<module>. Its sources include each other
# relative to src/. Users have access to include/ only. In LINKS, the name of a module stands for artillery_<module>.
function(artillery_library room)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  artillery_check_arguments(artillery_library "${room}" "${arg_UNPARSED_ARGUMENTS}" "${arg_SOURCES}")
  set(target artillery_${room})
  add_library(${target} STATIC ${arg_SOURCES})
  add_library(artillery::${room} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${room} POSITION_INDEPENDENT_CODE ON)
  # Otherwise g++ inlines no exported function in position-independent code, since a program could replace it.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-semantic-interposition>)
  target_compile_features(${target} PUBLIC cxx_std_20)
  target_include_directories(${target}
    PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>" "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>"
    PRIVATE "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>")
  artillery_link_names(links ${arg_LINKS})
  # Only codec files use cereal (tests/rules checks this), so users of the library do not need it.
  target_link_libraries(${target}
    PUBLIC ${links}
    PRIVATE $<BUILD_INTERFACE:artillery_warnings> $<BUILD_INTERFACE:cereal::cereal>)
  artillery_build_rules(${target})
  artillery_separate_fail_points(${arg_SOURCES})
  set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENTS ${room})
  set_property(GLOBAL PROPERTY ARTILLERY_COMPONENT_${room}_LINKS "${arg_LINKS}")
endfunction()

# artillery_optional_parts(<module> PARTS <regex>... [EXCEPT <regex>])
#
# Keeps the parts of a library that many programs do not use out of these programs. The linker takes whole translation
# units, so in a unity build such a part must not share one with the rest. A source belongs to the first part that it
# matches, unless it matches EXCEPT. No source of the rest may refer to a part: tests/system/consumer/symbols.sh checks it.
function(artillery_optional_parts room)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "EXCEPT" "PARTS")
  if(ARTILLERY_LINT_SOURCES)
    return()
  endif()
  get_target_property(rest artillery_${room} SOURCES)
  get_target_property(batch_size artillery_${room} UNITY_BUILD_BATCH_SIZE)
  set_target_properties(artillery_${room} PROPERTIES UNITY_BUILD_MODE GROUP)
  set(unit 0)
  foreach(regex IN LISTS arg_PARTS)
    set(part ${rest})
    list(FILTER part INCLUDE REGEX "${regex}")
    if(arg_EXCEPT)
      list(FILTER part EXCLUDE REGEX "${arg_EXCEPT}")
    endif()
    if(NOT part)
      message(FATAL_ERROR "artillery_optional_parts(${room}): no source matches ${regex}")
    endif()
    list(REMOVE_ITEM rest ${part})
    set_source_files_properties(${part} PROPERTIES UNITY_GROUP part_${unit})
    if(batch_size)  # the shortest build has one unit for all parts
      math(EXPR unit "${unit} + 1")
    endif()
  endforeach()

  # CMake makes either groups or batches. So the batches of the rest are groups, too.
  set(count 0)
  set(unit 0)
  foreach(source IN LISTS rest)
    get_source_file_property(group "${source}" UNITY_GROUP)
    if(group)
      continue()
    endif()
    if(batch_size)
      math(EXPR unit "${count} / ${batch_size}")
    endif()
    set_source_files_properties("${source}" PROPERTIES UNITY_GROUP ${unit})
    math(EXPR count "${count} + 1")
  endforeach()
endfunction()

# Finds the sources that contain fail points. Each compiles alone, so that a test can link a variant of it with fail
# points (tests/system/crashes): the linker then takes nothing from the library's variant.
function(artillery_separate_fail_points)
  foreach(source IN LISTS ARGN)
    file(STRINGS "${source}" points REGEX "ARTILLERY_(FAIL_POINT|TORN_WRITE)\\(" LIMIT_COUNT 1)
    if(points)
      set_source_files_properties("${source}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
      set_property(GLOBAL APPEND PROPERTY ARTILLERY_FAIL_POINT_SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/${source}")
    endif()
  endforeach()
endfunction()

# artillery_program(<name> SOURCES <file>... [LINKS <module or target>...])
#
# Adds a program of this project. Unlike a user's program, it may include files of src/. In a unity build its files
# share translation units, so names must be unique across them. The property SKIP_UNITY_BUILD_INCLUSION excludes a file.
function(artillery_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  artillery_check_arguments(artillery_program "${name}" "${arg_UNPARSED_ARGUMENTS}" "${arg_SOURCES}")
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/include" "${PROJECT_SOURCE_DIR}/src")
  artillery_link_names(links ${arg_LINKS})
  target_link_libraries(${name} PRIVATE ${links} artillery_support artillery_warnings cereal::cereal)
  artillery_build_rules(${name})
  if(ARTILLERY_SANITIZE OR artillery_is_unoptimized)
    artillery_link_optimized_first(${name} ${links})
  endif()
endfunction()

# Links the libraries of src/ and tests/worlds/ before the program's own files. This is for programs that are not optimized. Of an inline
# function that several files contain, the linker keeps the first copy. With the copies of such a program, the libraries
# would take twice the processor time.
function(artillery_link_optimized_first name)
  set(sources "${PROJECT_SOURCE_DIR}/src")
  set(queue ${ARGN})
  set(seen)
  set(files)
  while(queue)
    list(POP_FRONT queue library)
    if(library IN_LIST seen OR NOT TARGET "${library}")
      continue()
    endif()
    list(APPEND seen "${library}")
    get_target_property(type "${library}" TYPE)
    if(NOT type STREQUAL "STATIC_LIBRARY")
      continue()
    endif()
    get_target_property(folder "${library}" SOURCE_DIR)
    cmake_path(IS_PREFIX sources "${folder}" is_optimized)
    if((is_optimized AND NOT library STREQUAL "artillery_admin") OR folder STREQUAL "${PROJECT_SOURCE_DIR}/tests/worlds")
      list(APPEND files "$<TARGET_FILE:${library}>")
    endif()
    get_target_property(links "${library}" LINK_LIBRARIES)
    if(links)
      list(APPEND queue ${links})
    endif()
  endwhile()
  if(files)
    target_link_options(${name} PRIVATE LINKER:--whole-archive ${files} LINKER:--no-whole-archive)
  endif()
endfunction()

# artillery_test(<name> SOURCES <file>... [LINKS <module or target>...] [LABELS <label>...] [TIMEOUT <seconds>] [WAITS]
#                [TIER <system|long>])
#
# Adds a Catch2 program. Each of its test cases is a test of ctest, named "<name>: <test case>". CI repeats tests with
# the label "tsan" under the thread sanitizer. TIMEOUT applies to each test case; the default is 120. With WAITS, ctest
# runs more test cases at a time than there are processors: they mostly wait for real sockets and timers.
function(artillery_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "WAITS" "TIMEOUT;TIER" "SOURCES;LINKS;LABELS")
  artillery_check_arguments(artillery_test "${name}" "${arg_UNPARSED_ARGUMENTS}" "${arg_SOURCES}")
  artillery_program(${name} SOURCES ${arg_SOURCES} LINKS ${arg_LINKS} artillery_catch)
  artillery_reuse_precompiled(${name} artillery_test_headers)
  if(arg_TIER)
    artillery_tier(${arg_TIER} ${name})
    list(APPEND arg_LABELS ${arg_TIER})
  endif()
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  if(CMAKE_CROSSCOMPILING_EMULATOR)
    math(EXPR arg_TIMEOUT "10 * ${arg_TIMEOUT}")
  endif()
  # Catch2 (version 2) cannot skip tests. So a test prints a warning, by which ctest recognises it as skipped.
  set(properties TIMEOUT ${arg_TIMEOUT} SKIP_REGULAR_EXPRESSION "skipped: this machine")
  if(arg_LABELS)
    list(JOIN arg_LABELS "," labels)  # the script splits them again
    list(APPEND properties LABELS "${labels}")
  endif()
  if(NOT arg_WAITS)
    list(APPEND properties ${artillery_computing_tests})
  endif()
  artillery_discover_tests(${name} ${properties})
  if("tsan" IN_LIST arg_LABELS)
    set_property(GLOBAL APPEND PROPERTY ARTILLERY_TSAN_PROGRAMS ${name})
  endif()
endfunction()

# artillery_example(<name> [SOURCES <file>...] [LINKS <module or target>...] [ARGUMENTS <argument>...] [TIER system])
#
# Adds a small program that uses public headers only. It is built as example_<name>, and ctest runs it. The default
# source is <name>.cpp.
function(artillery_example name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIER" "SOURCES;LINKS;ARGUMENTS")
  if(NOT arg_SOURCES)
    set(arg_SOURCES ${name}.cpp)
  endif()
  artillery_check_arguments(artillery_example "${name}" "${arg_UNPARSED_ARGUMENTS}" "${arg_SOURCES}")
  add_executable(example_${name} ${arg_SOURCES})
  artillery_link_names(links ${arg_LINKS})
  target_link_libraries(example_${name} PRIVATE ${links} artillery_warnings)
  set_target_properties(example_${name} PROPERTIES CXX_EXTENSIONS OFF)
  if(arg_LINKS MATCHES "(^|;)(discovery|membership|replication|node|chains)(;|$)")
    artillery_reuse_precompiled(example_${name} artillery_example_headers)
  else()
    artillery_reuse_standard(artillery_world_headers example_${name})
  endif()
  add_test(NAME "example: ${name}" COMMAND example_${name} ${arg_ARGUMENTS})
  set_tests_properties("example: ${name}" PROPERTIES TIMEOUT 60 LABELS example)
  if(arg_TIER)
    artillery_tier(${arg_TIER} example_${name})
    set_property(TEST "example: ${name}" APPEND PROPERTY LABELS ${arg_TIER})
  endif()
endfunction()

# artillery_python_test(<name> <labels> <script> [<argument>...])
#
# Lets ctest run a script with the Python package of this checkout and the shared library of this tree.
function(artillery_python_test name labels script)
  set(skip "test -x /usr/bin/python3 || { echo 'skipped: this machine has no /usr/bin/python3'\nexit 77\n}")
  add_test(NAME "${name}" COMMAND sh -c "${skip}\nexec /usr/bin/python3 -B -X dev \"$@\"" sh "${script}" ${ARGN})
  set_tests_properties("${name}" PROPERTIES TIMEOUT 180 LABELS "${labels}" SKIP_RETURN_CODE 77
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/src/python;ARTILLERY_LIBRARY=$<TARGET_FILE:artillery_c>")
endfunction()

# artillery_bench(<name> SOURCES <file>... [LINKS <module or target>...])
#
# Adds the Google Benchmark program bench_<name>. It is optimized in every build type, since results of an unoptimized
# build are misleading.
function(artillery_bench name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  artillery_check_arguments(artillery_bench "${name}" "${arg_UNPARSED_ARGUMENTS}" "${arg_SOURCES}")
  artillery_program(bench_${name} SOURCES ${arg_SOURCES} LINKS ${arg_LINKS} artillery_results benchmark::benchmark)
  target_compile_options(bench_${name} PRIVATE -O2)
  set_target_properties(bench_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  set_property(GLOBAL APPEND PROPERTY ARTILLERY_BENCH_PROGRAMS bench_${name})
endfunction()

# artillery_precompile(<name> HEADERS <header>... [LINKS <target>...])
#
# With ARTILLERY_PRECOMPILE, compiles the headers once. Programs that have the same compiler options can then call
# artillery_reuse_precompiled(<program> <name>). This halves the compile time of a small program.
function(artillery_precompile name)
  if(NOT ARTILLERY_PRECOMPILE)
    return()
  endif()
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "HEADERS;LINKS")
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL "${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp")
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/include" "${PROJECT_BINARY_DIR}/include")
  target_link_libraries(${name} PRIVATE ${arg_LINKS} artillery_warnings)
  target_precompile_headers(${name} PRIVATE ${arg_HEADERS} "${PROJECT_SOURCE_DIR}/cmake/shipped_format.hpp")
  set_target_properties(${name} PROPERTIES CXX_EXTENSIONS OFF)
endfunction()

function(artillery_reuse_precompiled program name)
  if(ARTILLERY_PRECOMPILE)
    target_precompile_headers(${program} REUSE_FROM ${name})
    target_link_libraries(${program} PRIVATE asio::asio artillery_base)  # the headers need these
  endif()
endfunction()

# artillery_precompile_standard(<name> <target>...)
#
# Parsing the standard library takes about a second in each translation unit. With ARTILLERY_PRECOMPILE, parses it once
# for targets that have the same compiler options. Skips a target that this build leaves out, unless it is the first.
function(artillery_precompile_standard name first)
  if(NOT ARTILLERY_PRECOMPILE OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR ARTILLERY_SANITIZE)
    return()
  endif()
  artillery_precompile(${name}
    HEADERS <algorithm> <chrono> <deque> <filesystem> <functional> <map> <memory> <mutex> <optional> <set> <span> <sstream>
      <thread> <unordered_map> <variant> <vector>)
  get_property(is_position_independent TARGET ${first} PROPERTY POSITION_INDEPENDENT_CODE)
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE "${is_position_independent}")
  artillery_reuse_standard(${name} ${first} ${ARGN})
endfunction()

# artillery_reuse_standard(<name> <target>...) is for targets that are added later.
function(artillery_reuse_standard name)
  foreach(target IN LISTS ARGN)
    if(TARGET ${name} AND TARGET ${target})
      target_precompile_headers(${target} REUSE_FROM ${name})
    endif()
  endforeach()
endfunction()

# Sets what all libraries and programs of this project have in common.
#
# ARTILLERY_LINT_SOURCES (from ./dev lint) lists sources by absolute path. Only these share translation units then, so
# that clang-tidy reads them without the others, and the headers of the system once for many of them.
function(artillery_build_rules target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)
  if(NOT ARTILLERY_LINT_SOURCES)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
    if(NOT path IN_LIST ARTILLERY_LINT_SOURCES)
      set_source_files_properties("${source}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endif()
  endforeach()
endfunction()

# Returns the target names for a list of modules and targets.
function(artillery_link_names result)
  set(rooms base net discovery membership replication node chains admin etcd sim sim_driver sim_protocols discovery_dht rocksdb_store tls)
  set(names)
  foreach(link IN LISTS ARGN)
    if(link IN_LIST rooms)
      list(APPEND names artillery_${link})
    else()
      list(APPEND names ${link})
    endif()
  endforeach()
  set(${result} ${names} PARENT_SCOPE)
endfunction()

function(artillery_check_arguments function_name name unparsed sources)
  if(unparsed)
    message(FATAL_ERROR "${function_name}(${name}): does not know the arguments: ${unparsed}")
  endif()
  if(NOT sources)
    message(FATAL_ERROR "${function_name}(${name}): SOURCES is missing")
  endif()
endfunction()
