find_package(Catch2 QUIET)
if(NOT Catch2_FOUND)
  message(STATUS "artillery: Catch2 was not found (Debian: apt-get install catch2); the tests are left out")
  return()
endif()

# The libraries are fully optimized. The tests that call them are optimized less, which saves a quarter of their compile
# time, and have no line tables, which saves a tenth. Under a sanitizer they are not optimized, which saves half of it.
if(ARTILLERY_SANITIZE)
  add_compile_options(-O0)
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_options(-O1 -g0)
endif()

# There are about a hundred test programs, and mold links them several times faster than the default linker.
find_program(ARTILLERY_MOLD mold)
mark_as_advanced(ARTILLERY_MOLD)
if(ARTILLERY_MOLD)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold ARTILLERY_LINKS_WITH_MOLD)
endif()
if(ARTILLERY_LINKS_WITH_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# One folder for each module, and some for tests of the whole project. Folders are found automatically: with a list, the
# tests in a forgotten folder would never run.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(folder IN LISTS folders)
  get_filename_component(folder "${folder}" DIRECTORY)
  add_subdirectory("${folder}")
endforeach()

# Targets for `./dev test` and CI: all test programs, and those that run under the thread sanitizer.
get_property(test_programs GLOBAL PROPERTY ARTILLERY_TEST_PROGRAMS)
add_custom_target(artillery_tests DEPENDS ${test_programs})
get_property(tsan_programs GLOBAL PROPERTY ARTILLERY_TSAN_PROGRAMS)
add_custom_target(artillery_tsan_tests DEPENDS ${tsan_programs})
