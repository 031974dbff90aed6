#include "sim/protocols/simulated_files.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace artillery::sim {

std::vector<std::string> simulated_files::names() {
  if (!begin_operation(".")) fail(".");
  std::vector<std::string> found;
  for (const auto& each : files_) found.push_back(each.first);
  return found;
}

std::uint64_t simulated_files::size(const std::string& name) {
  if (!begin_operation(name)) fail(name);
  return find(name).cached.size();
}

std::size_t simulated_files::read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) {
  if (!begin_operation(name)) fail(name);
  if (find(name).is_unreadable) throw std::system_error{std::make_error_code(std::errc::io_error), name};
  const bytes_view all = as_bytes(find(name).cached);
  if (offset >= all.size()) return 0;
  const std::size_t count = std::min(into.size(), all.size() - static_cast<std::size_t>(offset));
  std::copy_n(all.data() + offset, count, into.data());
  bytes_read_ += count;
  return count;
}

void simulated_files::append(const std::string& name, bytes_view data) {
  const bool succeeds = begin_operation(name);
  std::uint64_t count = succeeds ? data.size() : random_.between(0, data.size());
  if (capacity_) count = std::min(count, *capacity_ - std::min(*capacity_, used()));
  files_[name].cached += as_text(data.first(static_cast<std::size_t>(count)));
  if (!succeeds) fail(name);
  if (count < data.size())
    throw std::system_error{std::make_error_code(std::errc::no_space_on_device), "cannot write " + name};
}

void simulated_files::truncate(const std::string& name, std::uint64_t length) {
  const bool succeeds = begin_operation(name);
  if (succeeds || random_.chance(1, 2)) {
    contents& file = find(name);
    file.cached.resize(std::min(file.cached.size(), static_cast<std::size_t>(length)));
    file.clean = std::min(file.clean, file.cached.size());
  }
  if (!succeeds) fail(name);
}

void simulated_files::sync(const std::string& name) {
  const bool succeeds = begin_operation(name);
  contents& file = find(name);
  if (!succeeds) {
    if (!keeps_failing_) file.clean = file.cached.size();
    fail(name);
  }
  largest_sync_ = std::max(largest_sync_, file.cached.size() - file.clean);
  file.durable.resize(file.clean);
  file.durable.append(file.cached, file.clean);
  file.clean = file.cached.size();
  file.has_durable_name = true;
}

void simulated_files::rename(const std::string& from, const std::string& to) {
  const bool succeeds = begin_operation(from);
  if (succeeds || random_.chance(1, 2)) {
    contents moved = std::move(find(from));
    moved.has_durable_name = true;
    files_.erase(from);
    files_[to] = std::move(moved);
  }
  if (!succeeds) fail(from);
}

void simulated_files::remove(const std::string& name) {
  const bool succeeds = begin_operation(name);
  if (succeeds || random_.chance(1, 2)) files_.erase(name);
  if (!succeeds) fail(name);
}

void simulated_files::power_cut() {
  restart();
  for (auto each = files_.begin(); each != files_.end();) {
    const bool stays = each->second.has_durable_name || random_.chance(1, 2);
    tear(each->second);
    each = stays ? std::next(each) : files_.erase(each);
  }
}

void simulated_files::tear(contents& file) {
  const auto draw = [this](std::size_t low, std::size_t high) {
    return static_cast<std::size_t>(random_.between(low, high));
  };
  if (random_.chance(3, 4)) {
    const std::size_t end = random_.chance(1, 3) ? file.cached.size() : draw(file.clean, file.cached.size());
    // A part before the end may keep its old bytes, or be zeroes.
    const std::size_t hole = random_.chance(1, 2) ? end : draw(file.clean, end);
    const std::size_t hole_end = draw(hole, end);
    file.durable.resize(end);
    std::copy(file.cached.data() + file.clean, file.cached.data() + hole, file.durable.data() + file.clean);
    std::copy(file.cached.data() + hole_end, file.cached.data() + end, file.durable.data() + hole_end);
  }
  file.cached = file.durable;
  file.clean = file.cached.size();
  file.has_durable_name = true;
}

void simulated_files::crash_after(std::uint64_t count) noexcept {
  fail_after(count, std::errc::owner_dead);
  keeps_failing_ = true;
}

void simulated_files::fail_after(std::uint64_t count, std::errc error) noexcept {
  fails_at_ = operations_ + count;
  keeps_failing_ = false;
  error_ = error;
}

void simulated_files::damage(const std::string& name, std::uint64_t offset) {
  contents& file = find(name);
  const int bit = 1 << random_.below(8);
  const auto at = static_cast<std::size_t>(offset);
  for (std::string* each : {&file.cached, &file.durable}) {
    if (at < each->size()) (*each)[at] = static_cast<char>((*each)[at] ^ bit);
  }
}

bool simulated_files::damage() {
  std::uint64_t offset = random_.below(used());
  for (const auto& [name, file] : files_) {
    if (offset < file.cached.size()) {
      damage(name, offset);
      return true;
    }
    offset -= file.cached.size();
  }
  return false;
}

std::uint64_t simulated_files::used() const noexcept {
  std::uint64_t total = 0;
  for (const auto& each : files_) total += each.second.cached.size();
  return total;
}

/// Returns false if this is the operation that fails. Throws after a crash.
bool simulated_files::begin_operation(const std::string& name) {
  if (keeps_failing_ && has_failed()) fail(name);
  return fails_at_ != operations_++;
}

void simulated_files::fail(const std::string& name) const {
  throw std::system_error{std::make_error_code(error_), "cannot use " + name};
}

simulated_files::contents& simulated_files::find(const std::string& name) {
  const auto found = files_.find(name);
  if (found == files_.end())
    throw std::system_error{std::make_error_code(std::errc::no_such_file_or_directory), "cannot open " + name};
  return found->second;
}

}  // namespace artillery::sim
