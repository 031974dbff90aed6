#include "replication/interface/io/directories.hpp"

#include <array>
#include <atomic>
#include <filesystem>
#include <memory>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/log_files.hpp"
#include "replication/register/io/voter_directory.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {

node_id owner_of_log(const std::string& path) {
  std::unique_ptr<net::log_files> files;
  std::vector<net::log_files::file> all;
  if (net::open_log_files_to_read(path, files) || files->list(all)) return {};
  for (const net::log_files::file& each : all) {
    std::array<std::byte, segment_header_size> start{};
    std::size_t count = 0;
    if (!segment_number(each.name) || files->read(each.name, 0, start, count)) continue;
    segment_header header;
    if (decode_segment_header(start, header) == segment_fault::none) return header.node;
  }
  return {};
}

bool may_have_writes(const std::string& path) {
  if (std::error_code error; !std::filesystem::exists(path, error) && !error) return false;
  std::unique_ptr<net::log_files> files;
  if (chain_disk::has_set_aside(path) || net::open_log_files_to_read(path, files)) return true;
  memory_store objects;
  replay reads{objects};
  std::atomic<bool> has_write{false};
  log_reader reader{*files, path};
  reader.cancel_on(has_write);
  const auto look = [&](std::uint64_t, std::uint64_t) {
    if (reads.last().seq != 0 || objects.size() != 0) has_write = true;
  };
  return reader.read(reads, look) || has_write;
}

bool has_log_files(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator file{path, error}, end; file != end; file.increment(error)) {
    if (file->path().filename().string().starts_with("log-")) return true;
  }
  return false;
}

bool has_log_set_aside(const std::string& path) {
  return chain_disk::has_set_aside(path);
}

stored_vote read_stored_vote(const std::string& path) {
  std::vector<std::byte> content;
  if (const auto error = net::read_file(path + "/" + voter_file_name, voter_file_size_max, content))
    return {.exists = error != std::errc::no_such_file_or_directory};
  const decoded_voter decoded = decode_voter(content);
  stored_vote found{.exists = true, .is_founded = decoded.state.is_founded()};
  if (decoded.fault == voter_fault::none) found.owner = decoded.state.self.node;
  return found;
}

}  // namespace artillery::replication
