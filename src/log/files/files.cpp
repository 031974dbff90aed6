#include "log/files/files.hpp"

#include <algorithm>

#include "artillery/error.hpp"
#include "log/files/file_format.hpp"
#include "log/files/streamed_files.hpp"

namespace artillery::replication::machines {

void throw_file_error(std::error_code error, const char* action, const std::string& path) {
  if (error) throw std::system_error{error, std::string{"cannot "} + action + ' ' + path};
}

std::vector<std::string> files::names() {
  std::vector<std::string> found;
  check(folder_->list_names(found), "open", {});
  return found;
}

std::uint64_t files::size(const std::string& name) {
  std::uint64_t found = 0;
  check(folder_->size_of(name, found), "examine", name);
  return found;
}

std::size_t files::read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) {
  if (const auto streamed = streams_ == nullptr ? std::nullopt : streams_->read(name, offset, into)) return *streamed;
  std::size_t count = 0;
  check(folder_->read(name, offset, into, count), "read", name);
  return count;
}

void files::append(const std::string& name, bytes_view data) {
  check_writable();
  check(folder_->append(name, data), "write", name);
}

void files::append_sparsely(const std::string& name, bytes_view data) {
  check_writable();
  check(folder_->append_sparsely(name, data), "write", name);
}

void files::truncate(const std::string& name, std::uint64_t length) {
  if (!is_read_only_) check(folder_->truncate(name, length), "cut", name);
}

void files::sync(const std::string& name) {
  if (!is_read_only_) check(folder_->make_durable(name), "sync", name);
}

bool files::try_sync_all(std::span<const std::string> names) {
  const std::error_code error = folder_->make_all_durable(names);
  if (error != std::errc::not_supported) check(error, "sync", {});
  return !error;
}

void files::rename(const std::string& from, const std::string& to) {
  check_writable();
  check(folder_->rename(from, to), "rename", from);
}

void files::remove(const std::string& name) {
  if (!is_read_only_) check(folder_->remove_durably(name), "remove", name);
}

file_facts files::examine(const std::string& name) {
  file_facts found;
  check(folder_->examine(name, found), "examine", name);
  const auto streamed = streams_ == nullptr ? std::nullopt : streams_->size_of(name);
  return streamed ? file_facts{.what = found.what, .size = *streamed, .is_linked = true} : found;  // it takes no space
}

std::uint64_t files::bytes_without_space(const std::string& name, const file_facts& facts) {
  if (facts.is_linked) return facts.size;
  const bool is_large = facts.size >= (std::uint64_t{1} << 20U);  // small files hardly count
  return std::min(facts.size, facts.hole_bytes + (is_large ? folder_->shared_bytes(name) : 0));
}

std::vector<std::string> files::names_in(const std::string& name) {
  std::vector<std::string> found;
  check(folder_->list_folder(name, found), "open", name);
  return found;
}

void files::make_folder(const std::string& name) {
  check_writable();
  check(folder_->make_folder(name), "create", name);
}

void files::unlink(const std::string& name) {
  if (streams_ != nullptr) streams_->remove(name);
  if (!is_read_only_) check(folder_->unlink(name), "remove", name);
}

void files::write_back(const std::string& name, std::uint64_t end) {
  check(folder_->write_back(name, end, unsynced_bytes_max), "write", name);
}

void files::check(std::error_code error, const char* action, const std::string& name) const {
  if (error) throw_file_error(error, action, path_of(name));
}

void files::check_writable() const {
  if (!is_read_only_) return;
  throw job_failure{errc::damaged_data, "the files in " + path_of({}) +
                                            " are damaged or unfinished; nothing was changed. Start their node, or "
                                            "use the directory of another replica"};
}

}  // namespace artillery::replication::machines
