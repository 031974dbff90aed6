#include "net/disk_calls.hpp"

#include <utility>

#include "net/detached_calls.hpp"

namespace artillery::net {

disk_calls::disk_calls(strand on, std::chrono::milliseconds timeout) : strand_{std::move(on)}, timeout_{timeout} {}

void disk_calls::run(std::function<std::error_code()> work, std::function<void(std::error_code)> done) {
  // This error stays if `work` throws.
  const auto result = std::make_shared<std::error_code>(std::make_error_code(std::errc::not_enough_memory));
  worker_.add(detached_calls::package(
      strand_, [result, call = std::move(work)] { *result = call(); },
      [result, then = std::move(done)] { then(*result); }));
  last_result_ = result;
  worker_.drain_detached();
}

std::error_code disk_calls::wait() {
  if (!worker_.wait(timeout_)) return std::make_error_code(std::errc::timed_out);
  return last_result_ == nullptr ? std::error_code{} : *last_result_;
}

}  // namespace artillery::net
