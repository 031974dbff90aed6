#include "tls/datagram/forks.hpp"

#include <pthread.h>

#include <atomic>
#include <system_error>

namespace artillery::tls {
namespace {

std::atomic<std::uint32_t> forks{1};

bool begin_to_count() {
  const int error = ::pthread_atfork(nullptr, nullptr, [] { forks.fetch_add(1, std::memory_order_relaxed); });
  if (error != 0) throw std::system_error{error, std::system_category(), "forks cannot be noticed"};
  return true;
}

}  // namespace

std::uint32_t fork_count() {
  [[maybe_unused]] static const bool counts = begin_to_count();  // tried again next time if it fails
  return forks.load(std::memory_order_relaxed);
}

}  // namespace artillery::tls
