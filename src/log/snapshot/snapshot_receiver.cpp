#include "log/snapshot/snapshot_receiver.hpp"

#include <algorithm>
#include <exception>
#include <set>
#include <vector>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "log/snapshot/snapshot_source.hpp"

namespace artillery::replication::machines {

namespace {

constexpr std::size_t progress_record_size = 53;

/// Returns the most bytes that an interruption costs, apart from one piece.
constexpr std::uint64_t sync_interval_of(const snapshot_info& of) noexcept {
  return std::min(of.size / 64, std::uint64_t{64} << 20U);
}

std::vector<std::byte> encode_progress(const partial_snapshot& reached, std::uint32_t checksum) {
  const snapshot_info& of = reached.of;
  std::vector<std::byte> encoded;
  detail::writer out{encoded};
  out.put(of.at.log).put(of.at.epoch).put(of.at.index).put(of.size).put(reached.offset);
  out.put(of.checksum).put(of.has_files).put(checksum);
  out.put(detail::crc32c(encoded));
  return encoded;
}

}  // namespace

void snapshot_receiver::open() {
  now_ = {.root = snapshot_names::receiving};
  check_ = {};
  try {
    if (has_file(folder_, snapshot_names::receiving)) find_sync_point();
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
  }
  if (now_.partial) return;
  folder_.remove(snapshot_names::progress);
  folder_.remove(snapshot_names::receiving);
}

/// Each record is synced, so only the last one can be torn.
void snapshot_receiver::find_sync_point() {
  const std::uint64_t count = read_file_size(folder_, snapshot_names::progress) / progress_record_size;
  for (std::uint64_t number = count; number > 0 && number + 2 > count; --number) {
    const std::uint64_t end = number * progress_record_size;
    const bytes encoded =
        read_file_part(folder_, snapshot_names::progress, end - progress_record_size, progress_record_size);
    detail::reader in{encoded};
    partial_snapshot found;
    snapshot_info& of = found.of;
    for (std::uint64_t* field : {&of.at.log, &of.at.epoch, &of.at.index, &of.size, &found.offset})
      *field = in.take<std::uint64_t>();
    of.checksum = in.take<std::uint32_t>();
    of.has_files = in.take<bool>();
    const auto checksum = in.take<std::uint32_t>();
    if (encoded.text() != as_text(encode_progress(found, checksum)) || found.offset >= of.size) continue;
    if (of.has_files) {
      const std::optional<stored_snapshot> stored = find_snapshot(folder_, snapshot_names::receiving);
      if (!stored || stored->info != of) return;
      now_.root = stored->root;
    }
    synced_ = {found.offset, checksum, end};
    now_.partial = found;
    return;
  }
}

void snapshot_receiver::write(const disk::write_piece& piece, const progress_hook& progress) {
  if (piece.offset != 0 &&
      (now_.partial != partial_snapshot{piece.of, piece.offset} || piece.offset == piece.of.size)) {
    throw job_failure{errc::invalid_argument, "the piece at byte " + std::to_string(piece.offset) +
                                                  " does not continue " + folder_.path_of(snapshot_names::receiving) +
                                                  ". The missing part is fetched again"};
  }
  hole_bytes_ = std::min(piece.hole_bytes, piece.of.size);
  try {
    if (piece.offset == 0)
      begin(piece.of, progress);
    else if (check_.is_complete())
      resume(piece.of);
    add(piece.data, progress);
  } catch (const std::exception&) {
    handle_failure(progress);
    throw;
  }
}

/// What was written since the last sync is written again: after a failed sync, it may never reach the disk.
void snapshot_receiver::handle_failure(const progress_hook& progress) {
  const std::error_code error = current_file_failure().code();
  const bool is_lost =
      error == errc::damaged_data || error == errc::invalid_argument || error == std::errc::no_such_file_or_directory;
  check_ = {};
  if (now_.partial && synced_.offset != 0 && !is_lost && error != std::errc::no_space_on_device) {
    now_.partial->offset = synced_.offset;
    return;
  }
  try {
    erase(progress);
  } catch (const std::exception&) {  // the next snapshot or start removes it
  }
}

/// Evidence (uncommitted): a partly received snapshot never counted as a copy.
void snapshot_receiver::erase(const progress_hook& progress) {
  now_ = {};
  check_ = {};
  folder_.remove(snapshot_names::progress);
  remove_snapshot(folder_, snapshot_names::receiving, progress);
}

void snapshot_receiver::begin(const snapshot_info& of, const progress_hook& progress) {
  erase(progress);
  check_ = snapshot_check{of};
  synced_ = {};
  was_resumed_ = false;
  expect_room();
  now_ = {.root = snapshot_names::receiving, .stamp = 0};
  if (!of.has_files || !check_.fault().empty()) return;
  now_.root = new_root(folder_, root_prefixes::received, of.at.index);
  write_snapshot_reference(folder_, snapshot_names::receiving, {of, now_.root});
  folder_.make_folder(now_.root);
}

/// The earlier bytes are verified again before the load.
void snapshot_receiver::resume(const snapshot_info& of) {
  now_.stamp.reset();
  was_resumed_ = true;
  // A later record, whose sync has failed, must be gone before its bytes are.
  folder_.truncate(snapshot_names::progress, synced_.record_end);
  folder_.sync(snapshot_names::progress);
  check_ = snapshot_check{of};
  try {
    read_snapshot_list(folder_, now_.root, synced_.offset, check_);
  } catch (const job_failure& failed) {
    throw job_failure{errc::invalid_argument, failed.what()};  // `errc::damaged_data` would blame the sender
  }
  if (check_.knows_parts()) check_.seek(synced_.offset, synced_.checksum);
  const snapshot_part& part = check_.parts().at(check_.part_at(synced_.offset));
  if (const std::uint64_t kept = synced_.offset - part.offset; kept != 0) {
    const std::string name = now_.root + part.name;
    const file_facts facts = folder_.examine(name);
    if (facts.size < kept || facts.is_linked)
      throw job_failure{
          errc::invalid_argument,
          quote_file_name(folder_.path_of(name)) + " has changed since it was received. The snapshot is fetched again"};
    folder_.truncate(name, kept);
  }
  expect_room();
}

void snapshot_receiver::add(bytes_view data, const progress_hook& progress) {
  check_.add(data, [&](const snapshot_part& part, std::uint64_t offset, bytes_view next) {
    progress();
    store(part, offset, next);
  });
  if (!check_.fault().empty()) {
    throw job_failure{errc::damaged_data, "the received snapshot " + folder_.path_of(now_.root) +
                                              " is damaged, and is fetched again: " + check_.fault() +
                                              ". Check the disk of its sender"};
  }
  now_.partial = {check_.of(), check_.offset()};
  if (check_.is_complete() || check_.offset() - synced_.offset > sync_interval_of(check_.of())) sync(progress);
  if (check_.is_complete()) check_ = {};  // frees the list
}

void snapshot_receiver::store(const snapshot_part& part, std::uint64_t offset, bytes_view data) {
  const std::string name = now_.root + part.name;
  if (offset == 0 && was_resumed_) remove_tree(folder_, name, {});
  if (part.is_folder) return folder_.make_folder(name);
  // A database may have allocated its zeros in advance, on purpose.
  hole_bytes_ != 0 ? folder_.append_sparsely(name, data) : folder_.append(name, data);
  const std::uint64_t end = offset + data.size();
  // Small files and pieces wait, so that they share writes of the disk.
  if (offset / pass_chunk_size != end / pass_chunk_size) folder_.write_back(name, end);
  if (end != part.size) return;
  if (end > pass_chunk_size) folder_.truncate(name, end);  // see `sync`
  const file_facts facts = folder_.examine(name);
  if (facts.size != part.size)
    throw job_failure{errc::invalid_argument, "another program has changed " + quote_file_name(folder_.path_of(name)) +
                                                  ". The snapshot is fetched again"};
  if (now_.stamp) *now_.stamp += facts.stamp;
}

void snapshot_receiver::sync(const progress_hook& progress) {
  std::set<std::string> parents;
  std::vector<std::string> names;
  for (const snapshot_part& each : std::span{check_.parts()}.subspan(check_.part_at(synced_.offset))) {
    if (each.size != 0 && each.offset >= check_.offset()) break;
    if (each.offset > check_.offset()) break;
    names.push_back(now_.root + each.name);
    if (!each.name.empty() && each.offset >= synced_.offset) parents.insert(each.name.substr(0, each.name.rfind('/')));
  }
  for (const std::string& each : parents) names.push_back(now_.root + each);
  sync_files(folder_, names, progress);
  if (check_.is_complete()) return;
  // XFS allocates ahead, up to the size of the file. That space would count as used and as still needed.
  const snapshot_part& part = check_.parts().at(check_.part_at(check_.offset() - 1));
  if (check_.offset() < part.end() && check_.offset() - part.offset > pass_chunk_size)
    folder_.truncate(now_.root + part.name, check_.offset() - part.offset);
  folder_.append(snapshot_names::progress, encode_progress({check_.of(), check_.offset()}, check_.checksum()));
  folder_.sync(snapshot_names::progress);
  synced_ = {check_.offset(), check_.checksum(), synced_.record_end + progress_record_size};
  expect_room();
}

/// Some space must remain for the journal and the replica. All holes count as still to come, since their places are
/// unknown. That is exact at the start.
void snapshot_receiver::expect_room() {
  const std::uint64_t rest = check_.of().size - check_.offset();
  const std::uint64_t left = rest - std::min(rest, hole_bytes_);
  const std::uint64_t margin = std::min(left / 16, std::uint64_t{256} << 20U);
  const std::optional<std::uint64_t> room = folder_.free_space();
  if (!room || (*room >= left && *room - left >= margin)) return;
  throw job_failure{std::make_error_code(std::errc::no_space_on_device),
                    "too little space for " + folder_.path_of(snapshot_names::receiving) + ": it needs " +
                        std::to_string(left + margin) + " more bytes, but " + std::to_string(*room) +
                        " are free. Free space on that disk (df), or enlarge it. If an outdated database of this node "
                        "takes the space, stop the node and delete that"};
}

}  // namespace artillery::replication::machines
