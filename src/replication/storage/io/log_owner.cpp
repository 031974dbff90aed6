#include "replication/storage/io/log_owner.hpp"

#include <array>
#include <memory>
#include <vector>

#include "net/file/log_files.hpp"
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

}  // namespace artillery::replication
