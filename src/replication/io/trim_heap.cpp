#include "replication/io/trim_heap.hpp"

#include <chrono>
#include <ctime>

#if defined(__GLIBC__)
#include <malloc.h>
#endif

namespace artillery::replication {
namespace {

duration processor_time_of_thread() noexcept {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

}  // namespace

duration trim_heap() noexcept {
  const duration before = processor_time_of_thread();
#if defined(__GLIBC__)
  ::malloc_trim(0);
#endif
  return processor_time_of_thread() - before;
}

}  // namespace artillery::replication
