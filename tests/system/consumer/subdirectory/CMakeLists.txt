# The other way to use the library: its source tree is a part of the user's source tree.
cmake_minimum_required(VERSION 3.25)
project(artillery_subdirectory_consumer LANGUAGES CXX)

# A module of the user's project must not replace artillery's module of the same name.
file(WRITE "${PROJECT_BINARY_DIR}/modules/FindAsio.cmake" "set(Asio_FOUND TRUE)")
list(APPEND CMAKE_MODULE_PATH "${PROJECT_BINARY_DIR}/modules")

set(ARTILLERY_UNITY ON)
add_subdirectory("${ARTILLERY_TREE}" artillery EXCLUDE_FROM_ALL)
foreach(option IN ITEMS TESTS EXAMPLES BENCH TOOLS WERROR)
  if(ARTILLERY_${option})
    message(FATAL_ERROR "ARTILLERY_${option} must be off in somebody else's build")
  endif()
endforeach()
add_executable(consumer ../installed/base.cpp)
target_link_libraries(consumer PRIVATE artillery::base)
