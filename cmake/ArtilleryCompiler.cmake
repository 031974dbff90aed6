# Compiler settings. The standard and the warnings apply only to this project. Its public headers need only C++20, since
# programs that were written against a release must still compile.

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
    OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "artillery needs g++ 16 or clang++ 22, but ${CMAKE_CXX_COMPILER} has the version "
    "${CMAKE_CXX_COMPILER_VERSION}. Set CXX to a newer compiler, and configure in an empty directory")
endif()

if(NOT CMAKE_CXX_STANDARD OR CMAKE_CXX_STANDARD MATCHES "^(98|11|14|17|20)$")
  set(CMAKE_CXX_STANDARD 23)
endif()
set(CMAKE_CXX_STANDARD_REQUIRED ON)
# There are no modules. The search for them would preprocess each file again, and rule out unity builds.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_library(artillery_warnings INTERFACE)
target_compile_options(artillery_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wold-style-cast -Wnon-virtual-dtor
  # g++ reports mismatched new and delete in every optimized coroutine that uses Asio's recycling allocator.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>
  # At -O2, it also takes the value of an empty std::optional for one that is read.
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>:-Wno-maybe-uninitialized>
  # The macros of Catch2 use __COUNTER__.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>
  $<$<BOOL:${ARTILLERY_WERROR}>:-Werror>)

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
  endif()
  if(NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
    find_program(ARTILLERY_CCACHE ccache)
    mark_as_advanced(ARTILLERY_CCACHE)
    if(ARTILLERY_CCACHE)
      set(CMAKE_CXX_COMPILER_LAUNCHER "${ARTILLERY_CCACHE}")
    endif()
  endif()
endif()

if(ARTILLERY_SHORT_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # At -Og, these three passes take 5 % of the compile time, and barely change the code.
  add_compile_options(-fno-guess-branch-probability -fno-forward-propagate -fno-cprop-registers)

  # g++ takes 7 % less time if it collects its garbage later, and a quarter more memory.
  cmake_host_system_information(RESULT machine QUERY TOTAL_PHYSICAL_MEMORY NUMBER_OF_LOGICAL_CORES)
  list(JOIN machine " / " mebibytes_for_each_job)
  math(EXPR mebibytes_for_each_job "${mebibytes_for_each_job}")
  if(mebibytes_for_each_job GREATER 3000)
    add_compile_options(--param=ggc-min-heapsize=1048576)
  endif()
endif()

# Otherwise ccache cannot reuse a precompiled header of clang.
if(ARTILLERY_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")
endif()

# There are about a hundred test programs, and mold links them several times faster than the default linker.
if(ARTILLERY_TESTS OR ARTILLERY_EXAMPLES)
  find_program(ARTILLERY_MOLD mold)
  mark_as_advanced(ARTILLERY_MOLD)
  if(ARTILLERY_MOLD)
    include(CheckLinkerFlag)
    check_linker_flag(CXX -fuse-ld=mold ARTILLERY_LINKS_WITH_MOLD)
  endif()
endif()

if(ARTILLERY_SANITIZE)
  # Applies to all targets of this tree, since a sanitizer reports false errors if it covers only a part of a program.
  add_compile_options(-fsanitize=${ARTILLERY_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ARTILLERY_SANITIZE})
  if(ARTILLERY_SANITIZE MATCHES "undefined")
    # The vptr check opens a pipe to inspect memory, and reports a bad object if that fails. This breaks tests that use
    # up all descriptors. The address sanitizer already detects uses of null pointers and of objects that are too small.
    # Checking each access again would take a fifth of the compile time.
    add_compile_options(-fno-sanitize=vptr,null,object-size)
    # These two are at nearly every access. A trap in place of a message takes a sixth less time to compile.
    add_compile_options("$<$<CXX_COMPILER_ID:Clang>:-fsanitize-trap=alignment,pointer-overflow>")
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # g++ gives false alarms with ASan. Its TSan does not support fences, which Asio contains but does not rely on
    # here.
    add_compile_options(-Wno-maybe-uninitialized)
    if(ARTILLERY_SANITIZE MATCHES "thread")
      add_compile_options(-Wno-tsan)
    endif()
  endif()
endif()
