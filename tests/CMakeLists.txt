# The libraries are fully optimized. The tests that call them are optimized less, which saves a quarter of their compile
# time, and have no line tables, which saves a tenth. Under a sanitizer they are not optimized, which saves half of it.
if(ARTILLERY_SANITIZE)
  add_compile_options(-O0)
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_options(-O1 -g0)
endif()

if(ARTILLERY_LINKS_WITH_MOLD)
  add_link_options($<$<LINK_LANGUAGE:CXX>:-fuse-ld=mold>)
endif()

# Catch2 with its function main. Its library may be missing, or made for another standard library or processor.
set(main_error "missing")
if(TARGET Catch2::Catch2WithMain)
  artillery_try_dependency(main_error Catch2WithMain Catch2::Catch2WithMain EXECUTABLE "")
endif()
if(main_error)
  add_library(artillery_catch STATIC catch_main.cpp)
  target_link_libraries(artillery_catch PUBLIC Catch2::Catch2)
else()
  add_library(artillery_catch INTERFACE)
  target_link_libraries(artillery_catch INTERFACE Catch2::Catch2WithMain)
endif()
# Saves a handler of exceptions in each assertion of Catch2 2. An exception still fails its test case.
target_compile_definitions(artillery_catch INTERFACE CATCH_CONFIG_FAST_COMPILE)

artillery_precompile(artillery_test_headers LINKS artillery_catch asio::asio
  HEADERS catch.hpp <artillery/detail/async.hpp> <asio/io_context.hpp> <asio/steady_timer.hpp> <algorithm> <deque>
    <filesystem> <fstream> <functional> <random> <set> <sstream> <thread> <variant>)

# Adds all folders below the current one. With a list, the tests in a forgotten folder would never run.
function(artillery_add_test_folders)
  file(GLOB folders CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
  list(REMOVE_ITEM folders worlds/CMakeLists.txt)
  foreach(folder IN LISTS folders)
    get_filename_component(folder "${folder}" DIRECTORY)
    add_subdirectory("${folder}")
  endforeach()
endfunction()

artillery_add_test_folders()

# The test programs that run under the thread sanitizer.
get_property(tsan_programs GLOBAL PROPERTY ARTILLERY_TSAN_PROGRAMS)
add_custom_target(artillery_tsan_tests DEPENDS ${tsan_programs})
