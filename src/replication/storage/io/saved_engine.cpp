#include "replication/storage/io/saved_engine.hpp"

#include <algorithm>
#include <exception>
#include <string_view>
#include <variant>
#include <vector>

#include "artillery/error.hpp"
#include "base/entropy.hpp"
#include "net/file/durable_file.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {
namespace {

constexpr std::string_view engine_file_prefix = "objects-";
/// A file above this size takes no more objects.
constexpr std::size_t engine_file_size = std::size_t{16} << 20U;
constexpr std::size_t engine_read_size = std::size_t{1} << 20U;

std::string engine_file_name(std::uint64_t number) {
  return std::string{engine_file_prefix} + std::to_string(number);
}

}  // namespace

std::error_code engine_saver::read(const std::string& from, kept_part& into) {
  const auto source = goes_on_() ? engine_.lock() : nullptr;
  if (source == nullptr) return std::make_error_code(std::errc::operation_canceled);
  try {
    into.objects = source->read_range(from, engine_read_size);
    return {};
  } catch (const std::exception& error) {
    failure_ = error.what();
  } catch (...) {
    failure_ = "an exception of an unknown type";
  }
  return errc::store_failed;
}

std::error_code engine_saver::save(const version& committed, const net::log_files::file_creator& create) {
  space_needed_ = 0;
  segment_header header;
  header.format = segment_format_with_engine;
  header.mark = detail::entropy();
  log_group items;
  items.add(kept_copy{committed, {}});
  std::string from;
  std::uint64_t size = 0;
  for (bool is_last = false; !is_last;) {
    kept_part next;
    if (const auto error = read(from, next)) return error;
    is_last = next.objects.empty();
    if (!is_last) from = std::string{next.objects.back().key.text()} + '\0';  // the next possible key
    items.add(is_last ? kept_item{kept_copied{}} : kept_item{std::move(next)});
    if (!is_last && items.size() < engine_file_size) continue;
    header.position = ++header.number;
    std::vector<bytes> contents{bytes::copy(encode_segment_header(header))};
    for (const bytes_view piece : items.seal(header.mark, header.position)) contents.push_back(bytes::copy(piece));
    size += segment_header_size + items.size();
    const std::error_code error = create(engine_file_name(header.number), contents);
    if (net::is_disk_full(error)) space_needed_ = size;
    if (error) return error;
    items.clear();
  }
  return {};
}

std::error_code read_saved_engine(net::log_files& folder,
                                  const std::function<std::error_code(const kept_item&)>& take) {
  std::vector<net::log_files::file> files;
  if (const auto error = folder.list(files)) return error;
  std::erase_if(files, [](const auto& each) { return !each.name.starts_with(engine_file_prefix); });
  if (files.empty()) return std::make_error_code(std::errc::no_such_file_or_directory);
  segment_header first;
  std::vector<std::byte> content;
  for (std::uint64_t number = 1;; ++number) {
    const auto file = std::ranges::find(files, engine_file_name(number), &net::log_files::file::name);
    if (file == files.end()) return errc::damaged_data;
    content.resize(static_cast<std::size_t>(file->size));
    std::size_t count = 0;
    if (const auto error = folder.read(file->name, 0, content, count)) return error;
    content.resize(count);
    if (count < segment_header_size || (number == 1 && decode_segment_header(content, first) != segment_fault::none))
      return errc::damaged_data;
    const auto group = group_at(content, segment_header_size, first.mark);
    if (!group || group->position != number) return errc::damaged_data;
    kept_reader items{group->items};
    while (const auto item = items.next()) {
      if (std::holds_alternative<kept_copied>(*item)) return {};
      if (const auto error = take(*item)) return error;
    }
    if (!items.complete()) return errc::damaged_data;
  }
}

}  // namespace artillery::replication
