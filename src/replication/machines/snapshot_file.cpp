#include "replication/machines/snapshot_file.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::replication::machines {

std::optional<snapshot_info> read_snapshot_info(files& folder, const std::string& name) {
  try {
    const std::optional<position> at = read_file_header(folder, name, snapshot_magic);
    const std::uint64_t size = read_file_size(folder, name);
    if (!at || size < file_header_size + snapshot_trailer_size) return std::nullopt;
    const bytes trailer = read_file_part(folder, name, size - snapshot_trailer_size, snapshot_trailer_size);
    detail::reader in{trailer};
    if (in.take<std::uint64_t>() != size) return std::nullopt;
    return snapshot_info{*at, size, in.take<std::uint32_t>()};
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
    return std::nullopt;
  }
}

bytes read_snapshot_part(files& folder, const std::string& name, std::uint64_t offset, std::size_t count) {
  try {
    if (bytes part = read_file_part(folder, name, offset, count); part.size() == count) return part;
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
  }
  throw damaged_snapshot(folder, name);
}

job_failure damaged_snapshot(const files& folder, const std::string& name) {
  return {errc::damaged_data, "the snapshot " + folder.path_of(name) +
                                  " is cut, damaged or missing, and is not used. Check the disk. If no node has a "
                                  "complete machine, restore a backup"};
}

void discard_snapshot(files& folder, const std::string& name) {
  try {
    folder.remove(name);
  } catch (const std::system_error&) {
  }
}

void snapshot_check::add(bytes_view data) noexcept {
  const std::uint64_t covered = of.size - std::min<std::uint64_t>(of.size, offset + snapshot_trailer_size);
  checksum =
      detail::crc32c(data.first(static_cast<std::size_t>(std::min<std::uint64_t>(data.size(), covered))), checksum);
  offset += data.size();
}

snapshot_output::snapshot_output(files& folder, const position& at, std::function<void(std::uint64_t)> expect_room)
    : folder_{folder}, expect_room_{std::move(expect_room)}, buffer_{encode_file_header(snapshot_magic, at)} {
  folder_.remove(snapshot_names::writing);
  if (expect_room_) expect_room_(0);
}

void snapshot_output::write(bytes_view data) {
  static_assert(unsynced_bytes_max % file_chunk_size == 0);
  while (!data.empty()) {
    const std::size_t count = std::min(data.size(), file_chunk_size - buffer_.size());
    detail::writer{buffer_}.put_raw(data.first(count));
    data = data.subspan(count);
    if (buffer_.size() < file_chunk_size) return;
    folder_.append(snapshot_names::writing, buffer_);
    checksum_ = detail::crc32c(buffer_, checksum_);
    written_ += buffer_.size();
    buffer_.clear();
    if (expect_room_) expect_room_(written_);
    if (written_ % unsynced_bytes_max == 0) folder_.sync(snapshot_names::writing);
  }
}

void snapshot_output::finish() {
  const std::uint64_t size = written_ + buffer_.size() + snapshot_trailer_size;
  checksum_ = detail::crc32c(buffer_, checksum_);
  detail::writer{buffer_}.put(size).put(checksum_);
  folder_.append(snapshot_names::writing, buffer_);
  folder_.sync(snapshot_names::writing);
}

}  // namespace artillery::replication::machines
