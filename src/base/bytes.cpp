#include "artillery/bytes.hpp"

#include <functional>
#include <memory>
#include <new>
#include <utility>

namespace artillery {
namespace {

detail::bytes_block* allocate(std::size_t capacity) {
  void* memory = ::operator new(sizeof(detail::bytes_block) + capacity);
  return ::new (memory) detail::bytes_block{1, capacity};
}

std::byte* payload(detail::bytes_block* block) noexcept {
  return reinterpret_cast<std::byte*>(block + 1);
}

/// Block of memory that belongs to the user. The header alone is in this allocation.
struct users_block : detail::bytes_block {
  users_block(std::size_t size, std::function<void()> then)
      : bytes_block{1, size | is_users}, release{std::move(then)} {}

  std::function<void()> release;
};

}  // namespace

bytes::bytes(std::string_view text) : bytes{copy(as_bytes(text))} {}

bytes bytes::copy(bytes_view view) {
  bytes result;
  if (view.empty()) return result;
  result.block_ = allocate(view.size());
  std::memcpy(payload(result.block_), view.data(), view.size());
  result.data_ = payload(result.block_);
  result.size_ = view.size();
  return result;
}

bytes bytes::over(bytes_view view, std::function<void()> release) {
  auto block = std::make_unique<users_block>(view.size(), std::move(release));
  bytes result;
  result.block_ = block.release();
  result.data_ = view.data();
  result.size_ = view.size();
  return result;
}

bytes bytes::compact() const {
  if (retained() / 2 <= size_) return *this;
  return copy(view());
}

void bytes::destroy(detail::bytes_block* block) noexcept {
  if ((block->capacity & detail::bytes_block::is_users) != 0) {
    const std::unique_ptr<users_block> users{static_cast<users_block*>(block)};
    return users->release();
  }
  block->~bytes_block();
  ::operator delete(block);
}

bytes_buffer::bytes_buffer(std::size_t capacity) : block_{allocate(capacity)} {}

bytes bytes_buffer::freeze(std::size_t size) && noexcept {
  bytes result;
  result.block_ = std::exchange(block_, nullptr);
  if (result.block_ != nullptr) {
    result.data_ = payload(result.block_);
    result.size_ = size;
  }
  return result;
}

}  // namespace artillery
