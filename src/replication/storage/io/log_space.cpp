#include "replication/storage/io/log_space.hpp"

#include <algorithm>
#include <system_error>

#include "net/file/durable_file.hpp"

namespace artillery::replication {

disk_usage log_space::measure(const needed_segments& log) {
  unmeasured_ = 0;
  const time_point now = clock::now();
  freeing_ = std::max(freeing_, log.unneeded_bytes());
  last_ = {.log = log.bytes(),
           .copy = log.copy_bytes(),
           .free = std::min(files_.free_space().value_or(disk_usage::unlimited), disk_usage::unlimited),
           .reserve = reserve_};
  adjust_reserve();
  last_.free = (is_exhausted_ ? 0 : last_.free + last_.reserve - reserve_) + log.unneeded_bytes();
  last_.reserve = reserve_;
  last_.freeing = freeing_;
  if (!is_exhausted_) last_.taken_at = now;
  return last_;
}

disk_usage log_space::wrote(std::uint64_t size, const needed_segments& log) {
  constexpr std::uint64_t counted_min = 1024;
  constexpr std::uint64_t unmeasured_max = 16 * counted_min;
  released_ = 0;
  unmeasured_ += std::max(size, counted_min);
  const bool has_only_grown = log.bytes() == last_.log + size && log.copy_bytes() == last_.copy;
  if (is_exhausted_ || !has_only_grown || unmeasured_ >= unmeasured_max) return measure(log);
  last_.log += size;
  last_.free -= std::min(last_.free, size);
  return last_;
}

bool log_space::release(std::uint64_t size) {
  constexpr std::uint64_t for_file_system = std::uint64_t{32} << 10U;
  is_exhausted_ = true;
  released_ = std::min(reserve_, std::max(size + for_file_system, 2 * released_));
  const std::uint64_t rest = reserve_ - released_;
  if (reserve_ == 0 || files_.reserve(rest)) return false;
  reserve_ = rest;
  return true;
}

/// Other errors than a full disk are ignored: the log works without a reserve, and meets a broken disk by itself.
void log_space::adjust_reserve() {
  const std::uint64_t wanted = last_.reserve_wanted();
  if (!is_exhausted_ && wanted <= reserve_ && reserve_ <= 2 * wanted) return;
  // Only an allocation proves that an exhausted disk has space again.
  const std::uint64_t tried = is_exhausted_ ? std::max(wanted, reserve_) + 2 * last_.unit : wanted;
  if (tried > reserve_ && tried - reserve_ + last_.unit > last_.free) return;
  const std::error_code error = files_.reserve(tried);
  is_exhausted_ = net::is_disk_full(error);
  if (!error) reserve_ = tried == wanted || files_.reserve(wanted) ? tried : wanted;
}

}  // namespace artillery::replication
