#include "replication/storage/io/saved_data.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>

#include "base/entropy.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/storage/backup_codec.hpp"
#include "replication/storage/saved_data.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {
namespace {

using header_bytes = std::array<std::byte, segment_header_size>;

std::error_code read_header_bytes(net::log_files& files, const std::string& name, header_bytes& into) {
  std::size_t count = 0;
  return files.read(name, 0, into, count);
}

}  // namespace

std::error_code save_log(net::log_files& files, std::uint64_t oldest, std::uint64_t newest, const version& committed,
                         engine_saver* objects, std::string& folder) {
  if (newest == 0) return {};
  net::log_files::folder_filler add_objects;
  if (objects != nullptr) {
    // Otherwise each retry would read the engine, and fill the disk again.
    if (const auto free = files.free_space(); free && *free < objects->space_needed())
      return std::make_error_code(std::errc::no_space_on_device);
    add_objects = [&](const auto& create) { return objects->save(committed, create); };
  }
  std::vector<std::string> names;
  for (std::uint64_t number = oldest; number <= newest; ++number) names.push_back(segment_name(number));
  header_bytes own{};
  if (const auto error = read_header_bytes(files, names.front(), own)) return error;
  // A folder that exists stays as it is. The random mark in a header shows whether it has this log, or another one.
  for (unsigned attempt = 1;; ++attempt) {
    folder = aside_name(committed, attempt);
    if (const auto error = files.save_in_folder(names, folder, add_objects)) return error;
    header_bytes saved{};
    const std::error_code error = read_header_bytes(files, folder + "/" + names.front(), saved);
    if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory) return error;
    if (saved == own) return {};
  }
}

std::error_code save_unconfirmed(net::log_files& files, std::uint64_t chain, const kept_unconfirmed& what,
                                 std::string& file) {
  if (what.records.empty()) return {};
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  backup_writer out{{chain, std::chrono::duration_cast<std::chrono::seconds>(now).count(), detail::entropy(), {}}};
  out.add(kept_epoch{what.records.back().epoch});
  out.add(kept_copy{what.base, {}});
  std::uint64_t objects = 0;
  for (const record& each : what.records) {
    out.add(kept_record{in_long_form(each)});
    objects += each.effects.size();
  }
  out.add(kept_copied{});
  out.end(objects);
  std::vector<bytes> pieces;
  while (auto piece = out.take()) pieces.push_back(*std::move(piece));
  std::vector<net::log_files::file> all;
  if (const auto error = files.list(all)) return error;
  // A file that exists may have other records with the same version.
  file = unconfirmed_name(out.last());
  for (unsigned attempt = 2; std::ranges::count(all, file, &net::log_files::file::name) != 0; ++attempt)
    file = unconfirmed_name(out.last(), attempt);
  return files.create_beside(file, pieces);
}

std::string full_path(const std::string& directory, const std::string& name) {
  const std::filesystem::path given = std::filesystem::path{directory} / name;
  std::error_code error;
  const std::filesystem::path full = std::filesystem::absolute(given, error);
  return (error ? given : full).string();
}

saved_paths saved_in(const std::string& directory) {
  saved_paths found;
  std::error_code& error = found.error;
  for (std::filesystem::directory_iterator each{directory, error}, end; !error && each != end; each.increment(error)) {
    const std::string name = each->path().filename().string();
    if (is_aside_name(name)) found.logs.push_back(full_path(directory, name));
    if (is_unconfirmed_name(name)) found.unconfirmed.push_back(full_path(directory, name));
  }
  std::sort(found.logs.begin(), found.logs.end());
  std::sort(found.unconfirmed.begin(), found.unconfirmed.end());
  return found;
}

std::vector<std::string> missing_paths(const std::vector<std::string>& paths) {
  std::vector<std::string> missing;
  for (const std::string& each : paths) {
    std::error_code error;
    if (!std::filesystem::exists(each, error) && !error) missing.push_back(each);
  }
  return missing;
}

}  // namespace artillery::replication
