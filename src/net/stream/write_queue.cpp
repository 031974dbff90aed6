#include "net/stream/write_queue.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "net/stream/frame_decoder.hpp"

namespace artillery::net {
namespace {

constexpr std::size_t batch_size = std::size_t{16} << 10U;

}  // namespace

void write_queue::push(bytes_view header, std::span<const bytes> body) {
  std::size_t length = header.size();
  for (const auto& part : body) length += part.size();
  std::array<std::byte, frame_decoder::length_size> prefix;
  for (std::size_t i = 0; i < prefix.size(); ++i) prefix[i] = static_cast<std::byte>((length >> (8 * i)) & 0xffU);
  copy(prefix);
  copy(header);
  const std::size_t copied_max = size_ + length <= batch_size ? medium_size_max : copied_size_max;
  for (const auto& part : body) {
    if (part.size() <= copied_max) {
      copy(part.view());
    } else {
      end_piece();
      segments_.push_back({part, part.view()});
    }
  }
  size_ += prefix.size() + length;
}

void write_queue::copy(bytes_view part) {
  while (!part.empty()) {
    if (batch_used_ == batch_.capacity()) {
      end_piece();
      batch_ = bytes_buffer{batch_size};
      last_begins_ = batch_used_ = 0;
    }
    const std::size_t count = std::min(part.size(), batch_.capacity() - batch_used_);
    std::memcpy(batch_.data() + batch_used_, part.data(), count);
    batch_used_ += count;
    part = part.subspan(count);
  }
}

void write_queue::end_piece() {
  const bytes_view last = last_piece();
  if (!last.empty()) segments_.push_back({batch_.share(last_begins_, last.size()), last});
  last_begins_ = batch_used_;
}

std::size_t write_queue::gather(std::array<bytes_view, pieces_max>& pieces) const noexcept {
  std::size_t count = 0;
  std::size_t total = 0;
  const auto add = [&](bytes_view next) {
    if (count == pieces_max || total == write_size_max || next.empty()) return false;
    pieces[count] = next.first(std::min(next.size(), write_size_max - total));
    total += pieces[count++].size();
    return true;
  };
  if (std::all_of(segments_.begin(), segments_.end(), [&](const segment& each) { return add(each.view); }))
    add(last_piece());
  return count;
}

void write_queue::consume(std::size_t count) noexcept {
  size_ -= count;
  while (!segments_.empty()) {
    auto& first = segments_.front();
    if (count < first.view.size()) {
      first.view = first.view.subspan(count);
      return;
    }
    count -= first.view.size();
    segments_.pop_front();
  }
  last_begins_ += count;
  // Nothing in the batch buffer waits any more, so reuse it from the start.
  if (size_ == 0) last_begins_ = batch_used_ = 0;
}

void write_queue::clear() noexcept {
  segments_.clear();
  size_ = 0;
  batch_ = {};
  last_begins_ = batch_used_ = 0;
}

}  // namespace artillery::net
