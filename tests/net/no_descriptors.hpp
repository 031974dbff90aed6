#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include "catch.hpp"

namespace artillery::net {

/// While such an object exists, this process cannot open file descriptors. Make no checks meanwhile, since Catch2 could
/// not report a failure.
class no_descriptors {
public:
  no_descriptors() {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    // With a higher limit, any thread that closes a descriptor would make one available.
    const rlimit none{STDERR_FILENO + 1, before_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  }
  ~no_descriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }
  no_descriptors(const no_descriptors&) = delete;
  no_descriptors& operator=(const no_descriptors&) = delete;

private:
  rlimit before_{};
};

}  // namespace artillery::net
