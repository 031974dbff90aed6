#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace artillery {

/// A non-owning view of bytes. The view is valid only as long as the owner keeps the bytes.
using bytes_view = std::span<const std::byte>;

/// Returns a view of the bytes of `text` without copying them.
[[nodiscard]] inline bytes_view as_bytes(std::string_view text) noexcept {
  return std::as_bytes(std::span{text.data(), text.size()});
}

/// Returns the bytes of `view` as characters without copying them.
[[nodiscard]] inline std::string_view as_text(bytes_view view) noexcept {
  return {reinterpret_cast<const char*>(view.data()), view.size()};
}

namespace detail {
/// Header of a block of shared memory: reference count and size in bytes. The bytes of the block follow the header in
/// the same allocation, unless they are memory of the user (`bytes::over`).
struct bytes_block {
  static constexpr std::size_t is_users = ~(~std::size_t{0} >> 1U);  ///< set in `capacity` for memory of the user

  std::atomic<std::uint32_t> owners;
  std::size_t capacity;
};
static_assert(sizeof(bytes_block) == 16, "the payload must stay aligned for any scalar");
}  // namespace detail

/// An immutable sequence of bytes with shared ownership. Copying or slicing a `bytes` object does not copy the bytes.
///
/// The library passes values, payloads and frames as `bytes` from the socket to the store and back. A slice keeps the
/// whole memory block of the original alive. Call `compact()` to get a copy that does not. Thread safety: different
/// threads may use different `bytes` objects, even if the objects share memory. Several threads may use the same object
/// at the same time only if all of them only read it.
class bytes {
public:
  bytes() noexcept = default;
  /// @{
  /// Copies `text`. The conversion is implicit, so that a string literal can be passed as a value.
  bytes(std::string_view text);                                      // NOLINT(google-explicit-constructor)
  bytes(const std::string& text) : bytes{std::string_view{text}} {}  // NOLINT(google-explicit-constructor)
  bytes(const char* text) : bytes{std::string_view{text}} {}         // NOLINT(google-explicit-constructor)
  /// @}

  /// @{
  /// Copies and moves share the memory, and allocate nothing. A moved-from object is empty.
  bytes(const bytes& other) noexcept : block_{other.block_}, data_{other.data_}, size_{other.size_} { retain(); }
  bytes(bytes&& other) noexcept
      : block_{std::exchange(other.block_, nullptr)},
        data_{std::exchange(other.data_, nullptr)},
        size_{std::exchange(other.size_, 0)} {}
  bytes& operator=(const bytes& other) noexcept {
    bytes copy{other};
    swap(copy);
    return *this;
  }
  bytes& operator=(bytes&& other) noexcept {
    bytes moved{std::move(other)};
    swap(moved);
    return *this;
  }
  /// @}
  /// Frees the memory if no other object shares it.
  ~bytes() { release(); }

  /// Returns a copy of the bytes in `view`.
  [[nodiscard]] static bytes copy(bytes_view view);

  /// Returns `view` without copying it. `release` is called once no `bytes` object uses the memory any more, on the
  /// thread that destroys the last one. It must not throw. Until then, the memory must stay valid and unchanged. A
  /// database can use this function to return values from its own cache.
  [[nodiscard]] static bytes over(bytes_view view, std::function<void()> release);

  /// Returns the first byte, which may be null if there is none. No zero byte follows the data.
  [[nodiscard]] const std::byte* data() const noexcept { return data_; }
  /// Returns the length in bytes.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Returns true if the length is 0.
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  /// @{
  /// Returns a view without a copy. It is valid while any `bytes` object shares the memory.
  [[nodiscard]] bytes_view view() const noexcept { return {data_, size_}; }
  [[nodiscard]] std::string_view text() const noexcept { return as_text(view()); }
  operator bytes_view() const noexcept { return view(); }  // NOLINT(google-explicit-constructor)
  /// @}

  /// Returns a slice of at most `count` bytes, starting at `offset`. The slice shares this object's memory. If the
  /// range extends beyond the end, the slice stops at the end.
  [[nodiscard]] bytes slice(std::size_t offset, std::size_t count = static_cast<std::size_t>(-1)) const noexcept {
    const std::size_t start = offset < size_ ? offset : size_;
    return shared(block_, data_ + start, count < size_ - start ? count : size_ - start);
  }

  /// Returns a copy in its own memory if this slice keeps more than twice its own size alive. Otherwise returns the
  /// slice itself.
  [[nodiscard]] bytes compact() const;

  /// Size in bytes of the memory that this slice keeps alive, shared or not.
  [[nodiscard]] std::size_t retained() const noexcept {
    return block_ == nullptr ? 0 : block_->capacity & ~detail::bytes_block::is_users;
  }

  /// Exchanges the contents without copying bytes.
  void swap(bytes& other) noexcept {
    std::swap(block_, other.block_);
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
  }

  /// @{
  /// Compares the contents as unsigned bytes, like `memcmp`.
  friend bool operator==(const bytes& a, const bytes& b) noexcept {
    return a.size_ == b.size_ && (a.size_ == 0 || std::memcmp(a.data_, b.data_, a.size_) == 0);
  }
  friend std::strong_ordering operator<=>(const bytes& a, const bytes& b) noexcept { return a.text() <=> b.text(); }
  /// @}

private:
  friend class bytes_buffer;

  /// An empty result keeps no memory alive.
  [[nodiscard]] static bytes shared(detail::bytes_block* block, const std::byte* data, std::size_t size) noexcept {
    bytes result;
    if (size == 0) return result;
    result.block_ = block;
    result.data_ = data;
    result.size_ = size;
    result.retain();
    return result;
  }
  void retain() const noexcept {
    if (block_ != nullptr) block_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  void release() noexcept {
    // The last owner must see all changes that other owners made to the block before it frees the block. This requires
    // acquire-release.
    if (block_ != nullptr && block_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) destroy(block_);
  }
  static void destroy(detail::bytes_block* block) noexcept;

  detail::bytes_block* block_ = nullptr;
  const std::byte* data_ = nullptr;
  std::size_t size_ = 0;
};

/// A writable buffer with one owner. Fill the buffer, for example from a socket, and then convert it into `bytes`
/// without a copy.
class bytes_buffer {
public:
  bytes_buffer() noexcept = default;
  /// Allocates `capacity` bytes, and does not initialize them.
  explicit bytes_buffer(std::size_t capacity);
  /// @{
  /// Passes the memory on without copying it.
  bytes_buffer(bytes_buffer&& other) noexcept : block_{std::exchange(other.block_, nullptr)} {}
  bytes_buffer& operator=(bytes_buffer&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  /// @}
  /// Frees the memory, unless a slice from `share` still uses it.
  ~bytes_buffer() {
    bytes last;
    last.block_ = block_;
  }

  /// @{
  /// Returns the first of `capacity()` bytes. Call it only if the buffer has memory.
  [[nodiscard]] std::byte* data() noexcept { return reinterpret_cast<std::byte*>(block_ + 1); }
  [[nodiscard]] const std::byte* data() const noexcept { return reinterpret_cast<const std::byte*>(block_ + 1); }
  /// @}
  /// Returns the size in bytes; 0 if the buffer has no memory.
  [[nodiscard]] std::size_t capacity() const noexcept { return block_ == nullptr ? 0 : block_->capacity; }

  /// Returns the bytes `[offset, offset + count)` as a slice that shares the buffer's memory. Do not write to these
  /// bytes afterwards.
  [[nodiscard]] bytes share(std::size_t offset, std::size_t count) const noexcept {
    return bytes::shared(block_, data() + offset, count);
  }

  /// Returns true if no shared slice of the buffer exists any more. The whole buffer may then be written again.
  [[nodiscard]] bool sole_owner() const noexcept {
    return block_ != nullptr && block_->owners.load(std::memory_order_acquire) == 1;
  }

  /// Converts the first `size` bytes of the buffer into `bytes` without a copy. The buffer is empty afterwards.
  [[nodiscard]] bytes freeze(std::size_t size) && noexcept;

private:
  detail::bytes_block* block_ = nullptr;
};

}  // namespace artillery
