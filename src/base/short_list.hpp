#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <new>
#include <utility>

namespace artillery::detail {

/// A list that seldom has more than one element. The first one needs no allocation.
template <class T>
class short_list {
public:
  short_list() noexcept = default;
  short_list(std::initializer_list<T> items) {
    for (const T& each : items) push_back(each);
  }
  short_list(const short_list& other) {
    for (const T& each : other) push_back(each);
  }
  short_list(short_list&& other) noexcept { take(other); }
  short_list& operator=(const short_list& other) {
    if (this != &other) *this = short_list(other);
    return *this;
  }
  short_list& operator=(short_list&& other) noexcept {
    if (this == &other) return *this;
    release();
    take(other);
    return *this;
  }
  ~short_list() { release(); }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] T* begin() noexcept { return many_ != nullptr ? many_ : std::launder(reinterpret_cast<T*>(one_)); }
  [[nodiscard]] const T* begin() const noexcept {
    return many_ != nullptr ? many_ : std::launder(reinterpret_cast<const T*>(one_));
  }
  [[nodiscard]] T* end() noexcept { return begin() + size_; }
  [[nodiscard]] const T* end() const noexcept { return begin() + size_; }
  [[nodiscard]] T& front() noexcept { return *begin(); }
  [[nodiscard]] const T& front() const noexcept { return *begin(); }
  [[nodiscard]] T& operator[](std::size_t index) noexcept { return begin()[index]; }
  [[nodiscard]] const T& operator[](std::size_t index) const noexcept { return begin()[index]; }

  void reserve(std::size_t capacity) {
    if (capacity > capacity_) grow(capacity);
  }
  T& push_back(T next) { return append(std::move(next)); }
  /// Appends an element with its default value.
  T& emplace_back() { return append(); }
  void clear() noexcept {
    std::destroy(begin(), end());
    size_ = 0;
  }
  template <class Predicate>
  void erase_if(Predicate is_unwanted) {
    T* const rest = std::remove_if(begin(), end(), is_unwanted);
    const auto kept = static_cast<std::size_t>(rest - begin());
    std::destroy(rest, end());
    size_ = kept;
  }

  friend bool operator==(const short_list& a, const short_list& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

private:
  template <class... Value>
  T& append(Value&&... value) {
    if (size_ == capacity_) grow(4 * capacity_);
    T* const added = std::construct_at(begin() + size_, std::forward<Value>(value)...);
    ++size_;
    return *added;
  }
  void grow(std::size_t capacity) {
    T* const more = std::allocator<T>{}.allocate(capacity);
    std::uninitialized_move(begin(), end(), more);
    const std::size_t count = size_;
    release();
    many_ = more;
    size_ = count;
    capacity_ = capacity;
  }
  void release() noexcept {
    clear();
    if (many_ != nullptr) std::allocator<T>{}.deallocate(many_, capacity_);
    many_ = nullptr;
    capacity_ = 1;
  }
  /// This list must be empty.
  void take(short_list& other) noexcept {
    if (other.many_ == nullptr && other.size_ == 1) {
      std::construct_at(begin(), std::move(other.front()));
      size_ = 1;
      return other.clear();
    }
    many_ = std::exchange(other.many_, nullptr);
    size_ = std::exchange(other.size_, 0);
    capacity_ = std::exchange(other.capacity_, 1);
  }

  alignas(T) std::byte one_[sizeof(T)];  // NOLINT(*-avoid-c-arrays): memory for the first element
  T* many_ = nullptr;
  std::size_t size_ = 0;
  std::size_t capacity_ = 1;
};

}  // namespace artillery::detail
