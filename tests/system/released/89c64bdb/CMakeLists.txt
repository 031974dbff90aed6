# Programs written against commit 89c64bdb, built with the library installed. They must compile unchanged, and work.
# They add to those of 054ca21f, 0a508c66 and 247c573c.
cmake_minimum_required(VERSION 3.25)
project(artillery_released LANGUAGES CXX)
enable_testing()
# The component rocksdb_store also defines the target rocksdb::rocksdb.
find_package(artillery REQUIRED COMPONENTS node OPTIONAL_COMPONENTS admin rocksdb_store)

# released_program(<name> <source> <library> [<argument>...])
function(released_program name source library)
  add_executable(${name} programs/${source})
  target_link_libraries(${name} PRIVATE artillery::${library})
  add_test(NAME ${name} COMMAND ${name} ${ARGN})
endfunction()

released_program(election election.cpp node)

add_executable(share_files programs/share_files.cpp)
target_link_libraries(share_files PRIVATE artillery::node)
if(EXISTS /usr/bin/python3)
  add_test(NAME share_files COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/two_peers.py" $<TARGET_FILE:share_files>)
endif()

find_package(SQLite3)
if(SQLite3_FOUND AND TARGET artillery::admin)
  released_program(sqlite sqlite.cpp admin "${CMAKE_CURRENT_BINARY_DIR}/database")
  target_link_libraries(sqlite PRIVATE artillery::node SQLite::SQLite3)
  set_tests_properties(sqlite PROPERTIES FAIL_REGULAR_EXPRESSION "(^|\n)(failed|refused) ")
endif()

if(TARGET artillery::rocksdb_store AND TARGET artillery::admin)
  set(sources database.cpp rocksdb_machine.cpp writer.cpp main.cpp server.cpp settings.cpp)
  list(TRANSFORM sources PREPEND programs/rocksdb/)
  add_executable(rocksdb_server ${sources})
  target_link_libraries(rocksdb_server PRIVATE artillery::admin artillery::node rocksdb::rocksdb)
  # Two translation units, as in the release's own build.
  set_target_properties(rocksdb_server PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 3)

  # The replicated log that this release wrote, with an adopted database, two copies of it, and terms.
  if(EXISTS /usr/bin/python3)
    add_test(NAME stored_log COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/../stored_data.py"
      $<TARGET_FILE:rocksdb_server> 89c64bdb/log)
    set_tests_properties(stored_log PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180)
  endif()
endif()
