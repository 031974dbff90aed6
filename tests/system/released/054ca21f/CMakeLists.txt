# Programs written against commit 054ca21f, built with the library installed. They must compile unchanged, and work.
cmake_minimum_required(VERSION 3.25)
project(artillery_released LANGUAGES C CXX)
enable_testing()
find_package(artillery REQUIRED COMPONENTS artillery OPTIONAL_COMPONENTS c discovery_dht rocksdb_store)
find_package(nlohmann_json REQUIRED)

option(SAMPLE "Build only a program for each module, and those that read stored data" OFF)
set(sample discover find_members kv simulate uses_artillery rocksdb_rows store)

# released_program(<name> <source> <library> [<argument>...])
function(released_program name source library)
  if(NOT TARGET artillery::${library} OR (SAMPLE AND NOT name IN_LIST sample))
    return()
  endif()
  add_executable(${name} programs/${source})
  target_link_libraries(${name} PRIVATE artillery::${library} nlohmann_json::nlohmann_json)
  add_test(NAME ${name} COMMAND ${name} ${ARGN})
endfunction()

foreach(program IN ITEMS chat discover dns_peers election events_cereal events_json find_members heal kv laptop
    lease_election lock mirror node own_loop own_provider registry simulate two_machines)
  released_program(${program} ${program}.cpp artillery)
endforeach()
foreach(component IN ITEMS artillery base discovery discovery_dht membership node replication rocksdb_store sim sim_driver
    sim_protocols)
  released_program(uses_${component} installed/${component}.cpp ${component})
endforeach()

find_library(lmdb lmdb)
if(lmdb AND NOT SAMPLE)
  released_program(lmdb_engine lmdb_engine.cpp node "${CMAKE_CURRENT_BINARY_DIR}/lmdb")
  target_link_libraries(lmdb_engine PRIVATE "${lmdb}")
endif()

# The database that this release wrote. Opening it changes it, so the program reads a copy.
file(COPY data/rocksdb DESTINATION "${CMAKE_CURRENT_BINARY_DIR}")
released_program(rocksdb_rows rocksdb_rows.cpp rocksdb_store check "${CMAKE_CURRENT_BINARY_DIR}/rocksdb")
if(TARGET rocksdb_rows)
  target_link_libraries(rocksdb_rows PRIVATE artillery::node)
endif()

released_program(store store.c c)
released_program(uses_c installed/c.c c)
if(TARGET artillery::c AND EXISTS /usr/bin/python3)
  add_test(NAME store.py COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/programs/store.py")
  set_tests_properties(store.py PROPERTIES
    ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../../../../src/python;ARTILLERY_LIBRARY=$<TARGET_FILE:artillery::c>")
endif()
