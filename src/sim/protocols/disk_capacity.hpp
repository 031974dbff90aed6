#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "replication/chain/disk_usage.hpp"
#include "replication/chain/durability.hpp"

namespace artillery::sim {

/// The space on a simulated replica's disk. The disk reports nothing until it has a size. It takes every item, and
/// only notes if one did not fit.
class disk_capacity {
public:
  static constexpr std::uint64_t unit = 1024;
  static constexpr std::uint64_t reserve = 4 * unit;

  /// If set, the log shares its disk, and this function measures it.
  std::function<replication::disk_usage(const disk_capacity&)> measure_shared_disk;

  /// Sets the bytes that the log may use, without the reserve.
  void resize(std::uint64_t size) noexcept { size_ = size; }
  /// Another program takes all free space, except for this many bytes.
  void fill(std::uint64_t left = 0) noexcept { size_ = log_ + left; }
  void make_room() noexcept {
    if (size_) size_ = replication::disk_usage::unlimited;
  }

  /// The item has become durable.
  void add(const replication::kept_item& what) noexcept {
    using namespace replication;
    if (std::holds_alternative<kept_nothing>(what)) log_ = copy_ = 0;
    if (std::holds_alternative<kept_copy>(what) || std::holds_alternative<kept_checkpoint>(what)) {
      before_copy_ = log_;
      parts_ = 0;
    }
    log_ += weight_of(what);
    if (size_ && log_ > *size_ + reserve) has_overflowed_ = true;
    if (std::holds_alternative<kept_part>(what)) parts_ += weight_of(what);
    if (!std::holds_alternative<kept_copied>(what) && !std::holds_alternative<kept_whole>(what)) return;
    log_ -= std::min(log_, before_copy_);
    copy_ = parts_;
  }

  [[nodiscard]] std::optional<replication::disk_usage> usage() const {
    if (measure_shared_disk) return measure_shared_disk(*this);
    if (!size_) return std::nullopt;
    const std::uint64_t left = *size_ + reserve - std::min(*size_ + reserve, log_);
    const std::uint64_t kept = std::min(left, reserve);
    return replication::disk_usage{log_, copy_, left - kept, kept, left == 0, unit};
  }
  [[nodiscard]] std::uint64_t used() const noexcept { return log_; }
  /// Size of the last complete copy, within `used`.
  [[nodiscard]] std::uint64_t last_copy() const noexcept { return copy_; }
  [[nodiscard]] bool has_overflowed() const noexcept { return has_overflowed_; }

private:
  std::optional<std::uint64_t> size_;
  std::uint64_t log_ = 0;
  std::uint64_t copy_ = 0;
  std::uint64_t before_copy_ = 0;  // size of the log when the newest copy began
  std::uint64_t parts_ = 0;        // of that copy
  bool has_overflowed_ = false;
};

}  // namespace artillery::sim
