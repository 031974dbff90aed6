#include "base/entropy.hpp"

#include <unistd.h>

#include <random>

namespace artillery::detail {

std::uint64_t entropy() {
  // This call needs no file descriptor, unlike the random device of libc++. A sandbox may forbid it.
  if (std::uint64_t bits = 0; ::getentropy(&bits, sizeof bits) == 0) return bits;
  std::random_device device;
  const std::uint64_t high = device();
  return high << 32U | device();
}

}  // namespace artillery::detail
