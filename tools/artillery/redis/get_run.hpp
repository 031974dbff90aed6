#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace tool::redis {

/// The keys of GETs that a client has sent in a row. The store looks them up together, so that their cache misses
/// overlap.
class get_run {
public:
  static constexpr std::size_t keys_max = 16;

  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] bool is_full() const noexcept { return size_ == keys_max; }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::string_view operator[](std::size_t place) const noexcept { return keys_[place]; }

  void add(std::string_view key) {
    if (size_ == keys_.size()) keys_.emplace_back();
    keys_[size_++] = key;
  }
  /// Keeps the memory for the next run.
  void clear() noexcept { size_ = 0; }

private:
  std::vector<std::string> keys_;
  std::size_t size_ = 0;
};

}  // namespace tool::redis
