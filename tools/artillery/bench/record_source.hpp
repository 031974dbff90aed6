#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "artillery/bytes.hpp"
#include "bench/sampling.hpp"
#include "bench/workload.hpp"

namespace tool::bench {

/// Makes keys and values, without an allocation for each.
class record_source {
public:
  record_source(std::string prefix, const record_layout& layout, std::uint64_t seed);

  /// Replaces `key` by the key of this object.
  void write_key(std::uint64_t object, std::string& key) const;
  /// Returns the next part of `values()`.
  [[nodiscard]] std::string_view next_value();

  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  /// A block of random bytes that never changes.
  [[nodiscard]] const artillery::bytes& values() const noexcept { return values_; }

private:
  std::string prefix_;
  record_layout layout_;
  random_bits random_;
  length_sampler field_lengths_;
  artillery::bytes values_;
  std::size_t offset_ = 0;
};

}  // namespace tool::bench
