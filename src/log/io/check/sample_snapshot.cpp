#include "log/io/check/sample_snapshot.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "base/random.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication::machines {

namespace {

std::uint64_t hash_of_sample_file(const std::string& path) {
  const net::open_file file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (file.handle() < 0) throw std::system_error{net::last_file_error(), "cannot open " + path};
  std::vector<std::byte> buffer(std::size_t{1} << 16U);
  std::uint64_t hash = 0;
  std::size_t count = 0;
  for (std::uint64_t offset = 0;; offset += count) {
    if (const std::error_code error = net::read_at(file.handle(), offset, buffer, count))
      throw std::system_error{error, "cannot read " + path};
    if (count == 0) return hash;
    hash = detail::mix64(hash ^ detail::hash_name(as_text({buffer.data(), count})));
  }
}

}  // namespace

watched_folder::watched_folder(const std::string& parent) {
  const std::string place = parent.empty() ? std::filesystem::temp_directory_path().string() : parent;
  root_ = place + "/artillery-check-XXXXXX";
  if (::mkdtemp(root_.data()) != nullptr) return;
  const std::error_code error = net::last_file_error();
  throw machine_fault{"the check cannot create a directory in " + place + ": " + error.message(),
                      "Set machine_check_options::directory to a writable directory"};
}

watched_folder::~watched_folder() {
  std::error_code ignored;
  std::filesystem::remove_all(root_, ignored);
}

std::map<std::string, std::uint64_t> watched_folder::hash_files() const {
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(path())))
    throw machine_fault{"the snapshot's directory is missing, or is no directory",
                        "Create it in write_snapshot, and never move it or make it a link"};
  std::map<std::string, std::uint64_t> hashes;
  for (const auto& each : std::filesystem::recursive_directory_iterator{path()}) {
    const std::string name = each.path().lexically_relative(path()).string();
    if (std::filesystem::is_directory(each.symlink_status())) continue;
    if (!std::filesystem::is_regular_file(each.symlink_status()))
      throw machine_fault{"the snapshot's file '" + name + "' is a symbolic link or a special file",
                          "Use a hard link or a copy"};
    hashes[name] = hash_of_sample_file(each.path().string());
  }
  return hashes;
}

void watched_folder::seal(const char* remedy) {
  hashes_ = hash_files();
  remedy_ = remedy;
}

void watched_folder::expect_unchanged() const {
  std::map<std::string, std::uint64_t> now = hash_files();
  for (const auto& [name, hash] : hashes_) {
    const auto found = now.extract(name);
    if (!found || found.mapped() != hash)
      throw machine_fault{"the snapshot's file '" + name + (found ? "' has changed" : "' is gone"), remedy_};
  }
  if (!now.empty()) throw machine_fault{"the file '" + now.begin()->first + "' was added to the snapshot", remedy_};
}

std::shared_ptr<watched_folder> watched_folder::copy() const {
  expect_unchanged();
  auto received = std::make_shared<watched_folder>(std::filesystem::path{root_}.parent_path().string());
  std::filesystem::copy(path(), received->path(), std::filesystem::copy_options::recursive);
  received->seal(
      "load_snapshot must leave the directory as it is: link the files that never change, and copy the others");
  return received;
}

void sample_writer::expect_space() const {
  if (is_full)
    throw std::system_error{std::make_error_code(std::errc::no_space_on_device), "cannot write the snapshot"};
}

void sample_writer::write(bytes_view data) {
  expect_space();
  written_.data += as_text(data);
}

std::string sample_writer::folder() {
  expect_space();
  if (!written_.folder) written_.folder = std::make_shared<watched_folder>(directory_);
  return written_.folder->path();
}

sample_snapshot sample_writer::finish() {
  if (written_.folder) written_.folder->seal("write_snapshot may link only files that never change: copy the others");
  return std::move(written_);
}

std::size_t sample_reader::read(std::span<std::byte> into) {
  const std::size_t count = std::min(into.size(), unread_.size());
  std::copy_n(unread_.begin(), count, into.begin());
  unread_ = unread_.subspan(count);
  return count;
}

}  // namespace artillery::replication::machines
