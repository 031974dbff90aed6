#include "log/snapshot/snapshot_output.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

snapshot_output::snapshot_output(files& folder, const position& at, std::function<void(std::uint64_t)> expect_room)
    : folder_{folder}, at_{at}, expect_room_{std::move(expect_room)}, buffer_{encode_file_header(snapshot_magic, at)} {
  remove_snapshot(folder_, snapshot_names::writing, {});
  if (expect_room_) expect_room_(0);
}

void snapshot_output::write(bytes_view data) {
  static_assert(unsynced_bytes_max % file_chunk_size == 0);
  while (!data.empty()) {
    const std::size_t count = std::min(data.size(), file_chunk_size - buffer_.size());
    detail::writer{buffer_}.put_raw(data.first(count));
    data = data.subspan(count);
    if (buffer_.size() < file_chunk_size) return;
    folder_.append(stream_, buffer_);
    checksum_ = detail::crc32c(buffer_, checksum_);
    written_ += buffer_.size();
    buffer_.clear();
    if (expect_room_) expect_room_(written_);
    if (written_ % unsynced_bytes_max == 0) folder_.sync(stream_);
  }
}

std::string snapshot_output::folder() {
  if (!has_folder()) {
    root_ = new_root(folder_, root_prefixes::written, at_.index);
    folder_.make_folder(root_);
    stream_ = root_ + part_names::stream;
    if (written_ != 0) folder_.rename(snapshot_names::writing, stream_);
  }
  return folder_.path_of(root_ + part_names::folder);
}

std::string snapshot_output::make_folder() {
  std::string path = folder();
  folder_.make_folder(root_ + part_names::folder);
  return path;
}

void snapshot_output::clear_folder() {
  remove_tree(folder_, root_ + part_names::folder, {});
}

std::string snapshot_output::add_placeholder(const std::string& name) {
  std::string whole = root_ + part_names::folder + '/' + name;
  if (folder_.examine(whole).what != file_facts::kind::missing)
    refuse(whole, "exists already, so it cannot be streamed. Give each file its own name");
  if (!has_mark(folder_, root_, root_marks::streamed)) set_mark(folder_, root_, root_marks::streamed);
  folder_.append(whole, {});
  return whole;
}

void snapshot_output::finish(const progress_hook& progress) {
  const std::uint64_t size = written_ + buffer_.size() + snapshot_trailer_size;
  const std::uint32_t checksum = detail::crc32c(buffer_, checksum_);
  detail::writer{buffer_}.put(size).put(checksum);
  folder_.append(stream_, buffer_);
  folder_.sync(stream_);
  if (has_folder()) finish_folder({part_names::stream, size, detail::crc32c(buffer_, checksum_)}, progress);
}

void snapshot_output::finish_folder(const snapshot_part& stream, const progress_hook& progress) {
  using kind = file_facts::kind;
  const std::string top = root_ + part_names::folder;
  if (folder_.examine(top).what != kind::folder)
    refuse(top, "is not a directory. Create one at the path that snapshot_writer::folder returns");
  stored_snapshot made{{.at = at_, .size = stream.size, .has_files = true}, root_};
  std::vector<snapshot_part> listed;
  constexpr std::size_t unsynced_files_max = 4096;
  std::vector<std::string> unsynced;
  walk_tree(folder_, top, [&](const std::string& name, const file_facts& facts) {
    progress();
    if (facts.what == kind::other) refuse(name, "is a symbolic link or a special file. Use a hard link or a copy");
    if (name.size() > top.size() + 1 + listed_name_size_max)
      refuse(name, "has a name of more than " + std::to_string(listed_name_size_max) + " bytes. Shorten it");
    const bool is_folder = facts.what == kind::folder;
    if (name != top)
      listed.push_back(
          {name.substr(root_.size()), facts.size, is_folder ? 0 : checksum_of(name, facts, progress), is_folder});
    if (listed.size() > listed_files_max)
      refuse(top, "has more than " + std::to_string(listed_files_max) + " files. Use larger files");
    if (!mutant(log_mutation::folder_is_not_synced)) unsynced.push_back(name);
    if (unsynced.size() == unsynced_files_max) sync_files(folder_, std::exchange(unsynced, {}), progress);
    made.info.size += facts.size;
    made.linked_bytes += folder_.bytes_without_space(name, facts);
  });
  sync_files(folder_, unsynced, progress);
  std::ranges::sort(listed, {}, &snapshot_part::name);
  const std::vector<std::byte> list = encode_snapshot_list(at_, stream, listed);
  if (list.size() > list_size_max)
    refuse(top, "needs a list of more than " + std::to_string(list_size_max) + " bytes. Use fewer or shorter names");
  made.info.size += list.size();
  made.info.checksum = detail::crc32c(list);
  if (expect_room_) expect_room_(made.info.size - made.linked_bytes);
  folder_.append(root_ + part_names::list, list);
  folder_.sync(root_ + part_names::list);
  folder_.sync(root_);
  write_snapshot_reference(folder_, snapshot_names::writing, made);
}

std::uint32_t snapshot_output::checksum_of(const std::string& name, const file_facts& facts,
                                           const progress_hook& progress) {
  static_assert(unsynced_bytes_max % pass_chunk_size == 0);
  buffer_.resize(static_cast<std::size_t>(std::min<std::uint64_t>(pass_chunk_size, facts.size)));
  std::uint32_t checksum = 0;
  std::uint64_t offset = 0;
  for (std::size_t count = 1; count != 0 && offset < facts.size; progress()) {
    count = read_file_into(folder_, name, offset, buffer_);
    checksum = detail::crc32c({buffer_.data(), count}, checksum);
    offset += count;
    if (offset % unsynced_bytes_max == 0 || (offset == facts.size && offset >= pass_chunk_size))
      folder_.write_back(name, offset);
  }
  if (const file_facts now = folder_.examine(name);
      offset != facts.size || now.size != facts.size || now.stamp != facts.stamp)
    refuse(name, "has changed after write_snapshot. Link only files that never change, and copy the others");
  return checksum;
}

void snapshot_output::refuse(const std::string& name, const std::string& fault) const {
  throw job_failure{errc::machine_failed, quote_file_name(folder_.path_of(name)) + ' ' + fault};
}

void snapshot_output::discard(const progress_hook& progress) {
  try {
    folder_.remove(snapshot_names::writing);
    if (has_folder()) remove_tree(folder_, root_, progress);
  } catch (const std::exception&) {  // the caller reports the first error
  }
}

}  // namespace artillery::replication::machines
