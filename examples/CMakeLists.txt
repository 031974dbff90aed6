# Each example uses public headers only, and is run by ctest.
if(ARTILLERY_LINKS_WITH_MOLD)
  add_link_options($<$<LINK_LANGUAGE:CXX>:-fuse-ld=mold>)  # the C compiler may be of another make
endif()
artillery_precompile(artillery_example_headers LINKS asio::asio
  HEADERS <artillery/node.hpp> <asio/co_spawn.hpp> <asio/detached.hpp> <asio/io_context.hpp> <asio/use_awaitable.hpp>
    <asio/use_future.hpp> <iostream>)

# Each example in C++ takes seconds to compile. So the fast tier has only README's program, and those in C and Python.
artillery_example(hello LINKS node)

foreach(name_and_room IN ITEMS "discover discovery" "own_provider discovery" "dns_peers discovery" "chat membership" "events_cereal membership" "kv replication" "heal replication" "node node" "simulate sim"
    "own_loop membership" "laptop membership" "two_machines node" "lock node" "election node" "registry node" "mirror node"
    "counter node" "own_authority replication" "presence membership" "divided_cache membership")
  separate_arguments(pair UNIX_COMMAND "${name_and_room}")
  list(GET pair 0 name)
  list(GET pair 1 room)
  artillery_example(${name} LINKS ${room} TIER system)
endforeach()

# With an expected output, ctest ignores the exit code. The anchors reject any other text, such as a sanitizer's report.
set_tests_properties("example: presence" PROPERTIES PASS_REGULAR_EXPRESSION [[
^apart: 2 and 3 visits
bob .alive.: on a train
together: 5 visits
bob .alive.: back tomorrow
bob .left.: back tomorrow
$]])
set_tests_properties("example: divided_cache" PROPERTIES PASS_REGULAR_EXPRESSION [[
^00000001: <h1>home</h1> computed
00000002: <h1>help</h1> computed
00000001: <h1>home</h1> cached
00000001: <h1>help</h1> computed
$]])

artillery_example(many_chains LINKS chains TIER system)

# Without replication: `artillery/node/forward_seeds.hpp` needs only these two modules.
artillery_example(find_members LINKS discovery membership TIER system)

# A peer, which tests/system/embedding runs.
add_executable(example_share_files share_files.cpp)
target_link_libraries(example_share_files PRIVATE artillery_node artillery_warnings)
set_target_properties(example_share_files PROPERTIES CXX_EXTENSIONS OFF)
artillery_reuse_precompiled(example_share_files artillery_example_headers)
artillery_tier(system example_share_files)

# A whole protocol with its tests.
artillery_example(lease_election LINKS sim_driver TIER system)
add_test(NAME "example: lease_election finds and shrinks its planted bug" COMMAND example_lease_election bug)
add_test(NAME "example: lease_election on real sockets"
  COMMAND example_lease_election real "${CMAKE_CURRENT_BINARY_DIR}/lease_election")
set_tests_properties("example: lease_election finds and shrinks its planted bug" PROPERTIES TIMEOUT 120 LABELS "example;system"
  PASS_REGULAR_EXPRESSION "shrunk in [0-9]+ runs: [^\n]* faults [0-9][0-9] -> [1-9],.*crashes.*two nodes lead at once\nreplay: ")
set_tests_properties("example: lease_election on real sockets" PROPERTIES TIMEOUT 60 LABELS "example;system")

# These need another library.
if(artillery_has_json)
  artillery_example(events_json LINKS membership nlohmann_json::nlohmann_json TIER system)
endif()
if(artillery_has_Boost)
  artillery_example(boost_asio SOURCES boost_asio/main.cpp boost_asio/settings.cpp LINKS node artillery::boost TIER system)
  set_source_files_properties(boost_asio/main.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)  # they contain standalone Asio
endif()
if(artillery_has_lmdb)
  artillery_example(lmdb_engine LINKS node artillery::lmdb ARGUMENTS "${CMAKE_CURRENT_BINARY_DIR}/lmdb_engine" TIER system)
endif()
if(artillery_has_sqlite AND TARGET artillery_admin)  # tests/system/sqlite runs it under faults
  artillery_example(sqlite LINKS admin node artillery::sqlite ARGUMENTS "${CMAKE_CURRENT_BINARY_DIR}/sqlite" TIER system)
  set_tests_properties("example: sqlite" PROPERTIES FAIL_REGULAR_EXPRESSION "(^|\n)(failed|refused) ")
endif()
if(artillery_has_Rocksdb AND TARGET artillery_admin)  # a server, which tests/system/rocksdb runs
  add_library(example_rocksdb_engine STATIC rocksdb/database.cpp rocksdb/rocksdb_machine.cpp rocksdb/writer.cpp)
  target_link_libraries(example_rocksdb_engine PUBLIC artillery_node rocksdb::rocksdb PRIVATE artillery_warnings)
  add_executable(example_rocksdb rocksdb/main.cpp rocksdb/server.cpp rocksdb/settings.cpp)
  target_link_libraries(example_rocksdb PRIVATE example_rocksdb_engine artillery_admin artillery_warnings)
  set_target_properties(example_rocksdb example_rocksdb_engine PROPERTIES CXX_EXTENSIONS OFF UNITY_BUILD ON)
  artillery_tier(system example_rocksdb example_rocksdb_engine)
endif()

# A C compiler cannot link the sanitizer's runtime of another compiler, and Python does not load any.
if(TARGET artillery_c AND NOT ARTILLERY_SANITIZE)
  enable_language(C)
  foreach(name IN ITEMS store try_lock)
    add_executable(example_${name} ${name}.c)
    target_link_libraries(example_${name} PRIVATE artillery::c)
    target_compile_options(example_${name} PRIVATE -Wall -Wextra -Wpedantic -Wstrict-prototypes $<$<BOOL:${ARTILLERY_WERROR}>:-Werror>)
    set_target_properties(example_${name} PROPERTIES C_STANDARD 23 C_EXTENSIONS OFF)
    add_test(NAME "example: ${name}.c" COMMAND example_${name})
    set_tests_properties("example: ${name}.c" PROPERTIES TIMEOUT 60 LABELS example)
  endforeach()
  artillery_python_test("example: store.py" example "${CMAKE_CURRENT_SOURCE_DIR}/store.py")
  artillery_python_test("example: lock.py" example "${CMAKE_CURRENT_SOURCE_DIR}/lock.py")
endif()
