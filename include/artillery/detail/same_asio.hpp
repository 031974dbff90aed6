#pragma once

#include <asio/buffer.hpp>
#include <asio/recycling_allocator.hpp>
#include <asio/strand.hpp>
#include <asio/version.hpp>
#include <string_view>

// A program and the library share Asio's objects, whose layout depends on Asio's version and on some of its settings.
// With a difference, the program would link and then crash. So this header lets its build fail. Do not use it directly.

#define ARTILLERY_TEXT_OF(...) #__VA_ARGS__
#define ARTILLERY_VALUE_AS_TEXT(...) ARTILLERY_TEXT_OF(__VA_ARGS__)

// The build of the library writes this file. Without it, the linker still compares the versions.
#if __has_include("artillery/detail/asio_of_library.hpp")
#include "artillery/detail/asio_of_library.hpp"
static_assert(ASIO_VERSION == ARTILLERY_ASIO_VERSION,
              "artillery was built with Asio " ARTILLERY_ASIO_VERSION_TEXT " (ASIO_VERSION " ARTILLERY_VALUE_AS_TEXT(
                  ARTILLERY_ASIO_VERSION) "), but this file includes ASIO_VERSION " ARTILLERY_VALUE_AS_TEXT(ASIO_VERSION)
              ". Use the same Asio for both: correct the include path, or build artillery with -DAsio_INCLUDE_DIR=DIR");
#endif

namespace artillery::detail {

template <int Value>
struct program_has {};

// Each setting has a function whose parameter type contains the value. The library defines the function for its own
// value, and every file that includes this header refers to the one for that file's value. The linker's message about a
// missing function then names the setting.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#ifdef ARTILLERY_DEFINES_ASIO_SETTINGS
#define ARTILLERY_SAME(function, value)  \
  void function(program_has<(value)>) {} \
  static_assert(true)
#else
#define ARTILLERY_SAME(function, value) \
  void function(program_has<(value)>);  \
  [[gnu::used, gnu::retain]] static const auto function##_reference = &function
#endif
#define ARTILLERY_SAME_NUMBER(name) ARTILLERY_SAME(build_library_and_program_with_the_same_##name, name)
// A name that is no macro expands to itself.
#define ARTILLERY_SAME_FLAG(name)                                \
  ARTILLERY_SAME(build_library_and_program_with_the_same_##name, \
                 std::string_view{#name} != ARTILLERY_VALUE_AS_TEXT(name))
// NOLINTEND(bugprone-macro-parentheses)

ARTILLERY_SAME_NUMBER(ASIO_VERSION);
ARTILLERY_SAME_NUMBER(ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE);
ARTILLERY_SAME_FLAG(ASIO_CUSTOM_HANDLER_TRACKING);
ARTILLERY_SAME_FLAG(ASIO_DISABLE_EPOLL);
ARTILLERY_SAME_FLAG(ASIO_DISABLE_EVENTFD);
ARTILLERY_SAME_FLAG(ASIO_DISABLE_THREADS);
ARTILLERY_SAME_FLAG(ASIO_DISABLE_THREAD_KEYWORD_EXTENSION);
ARTILLERY_SAME_FLAG(ASIO_ENABLE_BUFFER_DEBUGGING);
ARTILLERY_SAME_FLAG(ASIO_ENABLE_HANDLER_TRACKING);
ARTILLERY_SAME_FLAG(ASIO_HAS_IO_URING_AS_DEFAULT);
ARTILLERY_SAME_FLAG(ASIO_NO_TYPEID);
ARTILLERY_SAME_FLAG(ASIO_USE_TS_EXECUTOR_AS_DEFAULT);

}  // namespace artillery::detail

#undef ARTILLERY_SAME_FLAG
#undef ARTILLERY_SAME_NUMBER
#undef ARTILLERY_SAME
#undef ARTILLERY_VALUE_AS_TEXT
#undef ARTILLERY_TEXT_OF
