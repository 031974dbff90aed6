#include "log/io/database_load.hpp"

#include <chrono>
#include <stdexcept>
#include <string>
#include <system_error>

#include "log/files/file_format.hpp"
#include "log/io/file_copy.hpp"
#include "log/io/owned_directory.hpp"
#include "log/snapshot/snapshot_limit.hpp"

namespace artillery::replication::machines {

void database_load::report_progress() {
  progress_();
  if (target_.empty() || method_ == method::links || clock::now() < checks_space_at_) return;
  // A disk that others have filled does not stop a load that takes no space.
  if (!has_room_for(0) && space_of_directory(target_, linked_files::are_free) >= pass_chunk_size) fail_for_space();
  checks_space_at_ = clock::now() + std::chrono::milliseconds{1};
}

std::filesystem::path database_load::target() {
  if (target_.empty()) throw std::logic_error{"target needs a directory: pass it to disk_state_machine's constructor"};
  return target_;
}

/// Only the database in a directory changes its files after the load, and not before.
bool database_load::gives_away(const std::filesystem::path& file) {
  if (!rules_.before_taking || target_.empty() || snapshot_.empty() ||
      !file.native().starts_with((snapshot_ / "").native()))
    return false;
  if (method_ == method::undecided) {
    const method chosen = choose_method();
    if (chosen == method::links) rules_.before_taking(id_of_directory(target_));
    method_ = chosen;
  }
  return method_ == method::links;
}

database_load::method database_load::choose_method() const {
  const std::uint64_t needed = excess_of(space_of_directory(snapshot_), space_of_directory(target_));
  const bool fits = has_room_for(needed);
  if (fits && needed <= std::filesystem::space(target_).available / 2) return method::copies;
  if (!are_on_different_mounts(snapshot_, target_)) return method::links;
  if (!fits) fail_for_space();
  return method::copies;
}

/// Half of the margin stays for the chain's log, which may be on the same disk.
bool database_load::has_room_for(std::uint64_t size) const {
  const std::filesystem::space_info disk = std::filesystem::space(target_);
  return disk.capacity == 0 || disk.available >= size + machine_margin(disk.capacity) / 2;
}

void database_load::fail_for_space() const {
  throw job_failure{std::make_error_code(std::errc::no_space_on_device),
                    "the disk of " + target_.parent_path().string() +
                        " has too little space for the new database beside the old one. Free space there (df), or "
                        "stop this node, delete its outdated database, and start it again"};
}

}  // namespace artillery::replication::machines
