#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace artillery::detail {

/// A queue in one block of memory. Unlike `std::deque`, it allocates nothing while elements pass through. A `T` that
/// was moved from must keep nothing alive.
template <class T>
class ring {
public:
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] T& operator[](std::size_t index) noexcept { return slots_[(first_ + index) & mask_]; }
  [[nodiscard]] const T& operator[](std::size_t index) const noexcept { return slots_[(first_ + index) & mask_]; }
  [[nodiscard]] T& front() noexcept { return (*this)[0]; }
  [[nodiscard]] const T& front() const noexcept { return (*this)[0]; }
  [[nodiscard]] const T& back() const noexcept { return (*this)[size_ - 1]; }

  /// Invalidates references to elements.
  void push_back(T&& next) {
    if (size_ == slots_.size()) grow();
    T* const slot = &(*this)[size_++];
    std::destroy_at(slot);  // cheaper than an assignment, which keeps the former members until its end
    std::construct_at(slot, std::move(next));
  }

  /// Removes the first element, and returns it.
  T take_front() {
    T first = std::move(front());
    first_ = (first_ + 1) & mask_;
    if (--size_ != 0) return first;
    first_ = 0;  // these slots are in the cache
    if (slots_.size() > kept_max) *this = {};
    return first;
  }

private:
  /// An empty queue keeps at most this many slots.
  static constexpr std::size_t kept_max = 1024;

  void grow() {
    std::vector<T> larger(std::max<std::size_t>(1, 2 * size_));
    for (std::size_t i = 0; i < size_; ++i) larger[i] = std::move((*this)[i]);
    slots_ = std::move(larger);
    mask_ = slots_.size() - 1;
    first_ = 0;
  }

  std::vector<T> slots_;  // their number is a power of two
  std::size_t mask_ = 0;
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

}  // namespace artillery::detail
