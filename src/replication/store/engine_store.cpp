#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <iterator>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/error.hpp"
#include "replication/store/engine_buffer.hpp"

namespace artillery::replication {

// --- rows ---

row_end row_end_of(const stored& written) noexcept {
  row_end end{};
  std::size_t at = 0;
  const auto put = [&](std::uint64_t number, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i) end[at++] = static_cast<std::byte>(number >> (8 * i));
  };
  put(written.version.epoch, 8);
  put(written.version.seq, 8);
  put(written.checksum, 4);
  return end;
}

stored from_row(const bytes& row) {
  constexpr std::size_t end_size = row_end{}.size();
  if (row.size() < end_size) throw std::system_error{errc::damaged_data, "a row of the engine is too short"};
  const std::byte* at = row.data() + (row.size() - end_size);
  const auto take = [&](std::size_t size) {
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < size; ++i) number |= std::to_integer<std::uint64_t>(*at++) << (8 * i);
    return number;
  };
  stored found;
  found.version.epoch = take(8);
  found.version.seq = take(8);
  found.checksum = static_cast<std::uint32_t>(take(4));
  found.value = row.slice(0, row.size() - end_size);
  return found;
}

std::vector<object> engine::read_forwards(const key_range& range, std::size_t bytes_max) const {
  std::vector<object> found = read_range(range.from().text(), bytes_max);
  std::erase_if(found, [&](const object& each) { return !range.contains(each.key.text()); });
  return found;
}

std::vector<object> engine::read_backwards(const key_range& range, std::size_t bytes_max) const {
  constexpr std::size_t bytes_at_once = std::size_t{1} << 20U;
  const auto size_of = [](const object& each) { return each.key.size() + each.newest.value->size(); };
  std::deque<object> last;
  std::size_t size = 0;
  std::string from{range.from().text()};
  for (bool goes_on = true; goes_on;) {
    std::vector<object> some = read_range(from, bytes_at_once);
    goes_on = !some.empty() && range.contains(some.back().key.text());
    if (goes_on) from = std::string{some.back().key.text()} + '\0';
    for (object& each : some) {
      if (!range.contains(each.key.text())) break;
      size += size_of(last.emplace_front(std::move(each)));
      for (; size > bytes_max && last.size() > 1; last.pop_back()) size -= size_of(last.back());
    }
  }
  return {std::make_move_iterator(last.begin()), std::make_move_iterator(last.end())};
}

// --- the store ---

engine_store::engine_store(std::shared_ptr<engine> behind)
    : buffer_{std::make_unique<engine_buffer>(std::move(behind))} {}

engine_store::~engine_store() = default;

stored engine_store::fetch(std::string_view key) const {
  return buffer_->fetch(key);
}

stored engine_store::fetch_at(std::string_view key, std::uint64_t watermark) const {
  return buffer_->fetch_at(key, watermark);
}

std::error_code engine_store::admits(std::string_view key, const bytes& value) const {
  buffer_->expect_room(key, value);
  return buffer_->behind().admits(key, value);
}

void engine_store::apply(std::string_view key, const stored& written) {
  buffer_->apply(key, written);
}

void engine_store::commit(std::string_view key, std::uint64_t seq) {
  buffer_->commit(key, seq);
}

void engine_store::apply_committed(std::string_view key, const stored& written) {
  buffer_->apply(key, written);
  buffer_->commit(key, written.version.seq);
}

std::vector<object> engine_store::copy_part(std::size_t part, std::uint64_t watermark) const {
  std::vector<object> all;
  for (copied_range next = copy_range(part, {}, watermark);; next = copy_range(part, *next.rest, watermark)) {
    std::move(next.objects.begin(), next.objects.end(), std::back_inserter(all));
    if (!next.rest) return all;
  }
}

copied_range engine_store::copy_range(std::size_t /*part*/, std::string_view from, std::uint64_t /*watermark*/) const {
  return buffer_->copy_range(from);
}

std::vector<object> engine_store::scan(const key_range& range, key_order order, std::size_t count_max) const {
  return buffer_->scan(range, order, count_max);
}

void engine_store::clear() {
  buffer_->clear();
}

std::size_t engine_store::size() const {
  return buffer_->size();
}

}  // namespace artillery::replication
