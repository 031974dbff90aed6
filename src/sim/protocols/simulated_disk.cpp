#include "sim/protocols/simulated_disk.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/codec/crc32c.hpp"

namespace artillery::sim {

// --- one file ---

void simulated_disk::file::write(std::size_t at, bytes_view data) {
  clean = std::min({clean, at, seen.size()});
  if (seen.size() < at) seen.resize(at);
  const std::size_t overwritten = std::min(data.size(), seen.size() - at);
  std::copy_n(data.data(), overwritten, seen.data() + at);
  seen.insert(seen.end(), data.data() + overwritten, data.data() + data.size());
}

void simulated_disk::file::shorten(std::uint64_t size) {
  seen.resize(static_cast<std::size_t>(std::min<std::uint64_t>(seen.size(), size)));
  clean = std::min(clean, seen.size());
  size_min = std::min(size_min, seen.size());
}

void simulated_disk::file::write_back() {
  shorten(seen.size());  // a test may have cut it
  on_disk.resize(clean);
  on_disk.insert(on_disk.end(), seen.data() + clean, seen.data() + seen.size());
  clean = size_min = seen.size();
  has_durable_name = true;
}

void simulated_disk::file::tear(detail::random& random) {
  constexpr std::size_t sector_size = 512;
  const auto draw = [&](std::size_t low, std::size_t high) {
    return static_cast<std::size_t>(random.between(low, high));
  };
  shorten(seen.size());
  if (random.chance(3, 4)) {
    const std::size_t end = random.chance(1, 3) ? seen.size() : draw(std::max(clean, size_min), seen.size());
    // Any part before the end, and any sectors, may keep their old bytes, or be zeroes.
    const std::size_t hole = random.chance(1, 2) ? end : draw(clean, end);
    const std::size_t hole_end = draw(hole, end);
    const std::uint64_t lost_sectors = random.chance(1, 3) ? random.next() : 0;
    on_disk.resize(end);
    for (std::size_t at = clean; at < end; ++at) {
      if ((at < hole || at >= hole_end) && (lost_sectors >> (at / sector_size % 64) & 1U) == 0) on_disk[at] = seen[at];
    }
  }
  seen = on_disk;
  clean = size_min = seen.size();
  has_durable_name = true;
}

// --- faults ---

void simulated_disk::lose_power(detail::random& random) {
  restart();
  for (auto& [name, each] : std::exchange(removed_, {})) {
    if (random.chance(1, 2)) files.emplace(name, std::move(each));
  }
  for (auto each = files.begin(); each != files.end();) {
    const bool stays = each->second.has_durable_name || random.chance(1, 2);
    each->second.tear(random);
    if (!stays && each->second.is_folder)
      std::erase_if(files, [prefix = each->first + '/'](const auto& other) { return other.first.starts_with(prefix); });
    each = stays ? std::next(each) : files.erase(each);
  }
}

void simulated_disk::crash_after(std::uint64_t count) noexcept {
  fail_after(count, std::errc::owner_dead);
  keeps_failing_ = true;
}

void simulated_disk::fail_after(std::uint64_t count, std::errc error) noexcept {
  fails_at_ = operations_ + count;
  keeps_failing_ = false;
  error_ = std::make_error_code(error);
}

void simulated_disk::damage(const std::string& name, std::uint64_t offset) {
  file& damaged = files.at(name);
  const auto bit = static_cast<std::byte>(1U << random_.below(8));
  for (std::vector<std::byte>* each : {&damaged.seen, &damaged.on_disk}) {
    if (offset < each->size()) (*each)[static_cast<std::size_t>(offset)] ^= bit;
  }
}

bool simulated_disk::damage() {
  std::uint64_t offset = random_.below(used() - reserve);
  for (const auto& [name, each] : files) {
    if (offset < each.seen.size()) {
      damage(name, offset);
      return true;
    }
    offset -= each.seen.size();
  }
  return false;
}

std::uint64_t simulated_disk::used() const noexcept {
  std::uint64_t total = reserve;
  for (const auto& each : files) total += each.second.seen.size();
  return total;
}

std::uint64_t simulated_disk::unused() const noexcept {
  return space - std::min(space, used());
}

std::vector<std::string> simulated_disk::names_in(const std::string& folder) const {
  const std::string prefix = folder + '/';
  std::vector<std::string> found;
  for (auto each = files.lower_bound(prefix); each != files.end() && each->first.starts_with(prefix); ++each) {
    if (each->first.find('/', prefix.size()) == std::string::npos) found.push_back(each->first.substr(prefix.size()));
  }
  return found;
}

std::error_code simulated_disk::begin_operation() {
  return has_crashed() || fails_at_ == operations_++ ? error_ : std::error_code{};
}

std::error_code simulated_disk::begin_operation(const std::string& name) {
  const std::error_code error = begin_operation();
  return error || files.contains(name) ? error : std::make_error_code(std::errc::no_such_file_or_directory);
}

std::error_code simulated_disk::change(const std::string& name, const std::function<void()>& effect) {
  if (has_crashed()) return error_;
  const std::error_code error = begin_operation(name);
  if (files.contains(name) && (!error || random_.chance(1, 2))) effect();
  return error;
}

/// Writes what there is space for. Without an offset, it appends.
std::error_code simulated_disk::write_file(const std::string& name, std::optional<std::uint64_t> offset,
                                           bytes_view data) {
  if (has_crashed()) return error_;
  const std::error_code error = write_error ? write_error : begin_operation();
  file& written = files[name];
  const std::uint64_t at = offset.value_or(written.seen.size());
  const std::uint64_t wanted = error ? random_.between(0, data.size()) : data.size();
  const std::uint64_t end = std::clamp<std::uint64_t>(written.seen.size() + unused(), at, at + wanted);
  written.write(static_cast<std::size_t>(at), data.first(static_cast<std::size_t>(end - at)));
  return error || end - at == data.size() ? error : std::make_error_code(std::errc::no_space_on_device);
}

/// Begins an operation that takes so much space, or none.
std::error_code simulated_disk::allocate(std::uint64_t size) {
  const std::error_code error = write_error ? write_error : begin_operation();
  return error || size <= unused() ? error : std::make_error_code(std::errc::no_space_on_device);
}

// --- the calls of any directory ---

std::error_code simulated_log_files::list_names(std::vector<std::string>& into) {
  into.clear();
  for (const auto& each : disk_.files) into.push_back(each.first);
  return disk_.begin_operation();
}

std::error_code simulated_log_files::size_of(const std::string& name, std::uint64_t& size) {
  if (const auto error = disk_.begin_operation(name)) return error;
  size = disk_.files.at(name).seen.size();
  return {};
}

std::error_code simulated_log_files::read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                                          std::size_t& count) {
  count = 0;
  if (const auto error = disk_.read_error ? disk_.read_error : disk_.begin_operation(name)) return error;
  const simulated_disk::file& from = disk_.files.at(name);
  if (auto& left = disk_.reads_before_passing_error; from.is_unreadable || (left && (*left)-- == 0)) {
    left.reset();
    return std::make_error_code(std::errc::io_error);
  }
  if (offset >= from.seen.size()) return {};
  count = std::min(into.size(), from.seen.size() - static_cast<std::size_t>(offset));
  std::copy_n(from.seen.data() + offset, count, into.data());
  disk_.bytes_read_ += count;
  return {};
}

std::error_code simulated_log_files::truncate(const std::string& name, std::uint64_t size) {
  return disk_.change(name, [&] { disk_.files.at(name).shorten(size); });
}

/// After an error, the system treats the bytes as written.
std::error_code simulated_log_files::make_durable(const std::string& name) {
  if (disk_.before_sync) disk_.before_sync();
  ++disk_.syncs;
  const std::error_code error = disk_.fails_to_sync ? disk_.sync_error : disk_.begin_operation(name);
  if (disk_.has_crashed() || !disk_.files.contains(name)) return error;
  simulated_disk::file& synced = disk_.files.at(name);
  if (error) {
    synced.clean = synced.seen.size();
    return error;
  }
  disk_.largest_sync_ = std::max(disk_.largest_sync_, synced.seen.size() - synced.clean);
  const std::size_t slash = name.rfind('/');
  const bool awaits_folder =
      !synced.has_durable_name && slash != std::string::npos && disk_.files.contains(name.substr(0, slash));
  synced.write_back();
  synced.has_durable_name = !awaits_folder;
  if (!synced.is_folder) return {};
  const std::string prefix = name + '/';
  for (const std::string& each : disk_.names_in(name)) disk_.files.at(prefix + each).has_durable_name = true;
  return {};
}

std::error_code simulated_log_files::rename(const std::string& from, const std::string& to) {
  return disk_.change(from, [&] {
    auto moved = disk_.files.extract(from);
    moved.mapped().has_durable_name = true;
    disk_.files[to] = std::move(moved.mapped());
    if (used_ == from) used_ = to;
  });
}

std::error_code simulated_log_files::remove_durably(const std::string& name) {
  if (!disk_.files.contains(name)) return disk_.begin_operation();
  return disk_.change(name, [&] { disk_.files.erase(name); });
}

std::error_code simulated_log_files::examine(const std::string& name, detail::file_facts& into) {
  using kind = detail::file_facts::kind;
  into = {};
  if (const auto found = disk_.files.find(name); found != disk_.files.end()) {
    const simulated_disk::file& about = found->second;
    into = {about.is_folder ? kind::folder : kind::file, about.seen.size(), false, detail::crc32c(about.seen)};
  }
  return disk_.begin_operation();
}

std::error_code simulated_log_files::list_folder(const std::string& name, std::vector<std::string>& into) {
  into = disk_.names_in(name);
  return disk_.begin_operation(name);
}

std::error_code simulated_log_files::make_folder(const std::string& name) {
  const std::error_code error = disk_.allocate(0);
  if (!error) disk_.files[name].is_folder = true;
  return error;
}

std::error_code simulated_log_files::unlink(const std::string& name) {
  return disk_.names_in(name).empty() ? remove_durably(name) : std::make_error_code(std::errc::directory_not_empty);
}

// --- the calls of a write-ahead log ---

std::error_code simulated_log_files::list(std::vector<file>& into) {
  into.clear();
  for (const auto& [name, each] : disk_.files) into.push_back({name, each.seen.size()});
  return disk_.begin_operation();
}

std::error_code simulated_log_files::create(const std::string& name, std::span<const bytes> contents) {
  const std::error_code error = create_beside(name, contents);
  return error ? error : use(name);
}

std::error_code simulated_log_files::create_beside(const std::string& name, std::span<const bytes> contents) {
  simulated_disk::file made;
  for (const bytes& each : contents) made.write(made.seen.size(), each.view());
  if (const auto error = disk_.allocate(made.seen.size())) return error;
  if (disk_.fails_to_sync) return disk_.sync_error;
  ++disk_.syncs;
  made.write_back();
  disk_.files[name] = std::move(made);
  if (disk_.before_sync_of_directory) disk_.before_sync_of_directory(name);
  disk_.removed_.clear();
  return {};
}

std::error_code simulated_log_files::write(std::uint64_t offset, std::span<const bytes_view> pieces) {
  for (const bytes_view piece : pieces) {
    if (const auto error = disk_.write_file(used_, offset, piece)) return error;
    offset += piece.size();
  }
  return {};
}

std::error_code simulated_log_files::remove(const std::string& name) {
  if (!disk_.files.contains(name)) return disk_.begin_operation();
  return disk_.change(name, [&] { disk_.removed_.insert(disk_.files.extract(name)); });
}

std::error_code simulated_log_files::save_in_folder(std::span<const std::string> names, const std::string& folder,
                                                    const folder_filler& add_more) {
  const std::string prefix = folder + '/';
  const auto found = disk_.files.lower_bound(prefix);
  if (found != disk_.files.end() && found->first.starts_with(prefix)) return {};
  if (const auto error = disk_.allocate(disk_.files.at(names.back()).seen.size())) return error;
  const auto create_in_folder = [&](const std::string& name, std::span<const bytes> contents) {
    return create_beside(prefix + name, contents);
  };
  if (const auto error = add_more ? add_more(create_in_folder) : std::error_code{}) {
    static_cast<void>(remove_folder(folder));
    return error;
  }
  for (const std::string& name : names) {
    simulated_disk::file& copy = disk_.files[prefix + name];
    copy.write(0, disk_.files.at(name).seen);
    copy.write_back();
  }
  return {};
}

std::error_code simulated_log_files::remove_folder(const std::string& folder) {
  std::erase_if(disk_.files, [&](const auto& each) { return each.first.starts_with(folder + '/'); });
  return {};
}

std::error_code simulated_log_files::reserve(std::uint64_t size) {
  const std::error_code error = size > disk_.reserve ? disk_.allocate(size - disk_.reserve) : std::error_code{};
  if (!error) disk_.reserve = size;
  return error;
}

}  // namespace artillery::sim
