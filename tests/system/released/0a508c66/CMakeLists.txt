# Programs written against commit 0a508c66, built with the library installed. They must compile unchanged, and work.
# They add to those of 054ca21f.
cmake_minimum_required(VERSION 3.25)
project(artillery_released LANGUAGES C CXX)
enable_testing()
find_package(artillery REQUIRED COMPONENTS chains membership node OPTIONAL_COMPONENTS c)

# released_program(<name> <source> <library> [<argument>...])
function(released_program name source library)
  add_executable(${name} programs/${source})
  target_link_libraries(${name} PRIVATE artillery::${library})
  add_test(NAME ${name} COMMAND ${name} ${ARGN})
endfunction()

foreach(program IN ITEMS counter election hello lock)
  released_program(${program} ${program}.cpp node)
endforeach()
released_program(divided_cache divided_cache.cpp membership)
released_program(presence presence.cpp membership)
released_program(many_chains many_chains.cpp chains)

find_package(SQLite3)
if(SQLite3_FOUND)
  released_program(sqlite sqlite.cpp node "${CMAKE_CURRENT_BINARY_DIR}/database")
  target_link_libraries(sqlite PRIVATE SQLite::SQLite3)
  set_tests_properties(sqlite PROPERTIES FAIL_REGULAR_EXPRESSION "(^|\n)(failed|refused) ")
endif()

# The journals and snapshots that this release wrote.
file(ARCHIVE_EXTRACT INPUT "${CMAKE_CURRENT_SOURCE_DIR}/data.tar.gz" DESTINATION "${CMAKE_CURRENT_BINARY_DIR}" PATTERNS ./log)
released_program(stored_log stored_log.cpp node check "${CMAKE_CURRENT_BINARY_DIR}/log")

if(TARGET artillery::c)
  released_program(try_lock try_lock.c c)
endif()
if(TARGET artillery::c AND EXISTS /usr/bin/python3)
  add_test(NAME lock.py COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/programs/lock.py")
  set_tests_properties(lock.py PROPERTIES
    ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../../../../src/python;ARTILLERY_LIBRARY=$<TARGET_FILE:artillery::c>")
endif()
