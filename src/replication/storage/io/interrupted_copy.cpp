#include "replication/storage/io/interrupted_copy.hpp"

#include <cstddef>
#include <variant>
#include <vector>

#include "replication/storage/segment.hpp"

namespace artillery::replication {

namespace {

/// Returns the contents of a segment without the parts of copies, and with the same groups. Empty if it has no parts,
/// or is not valid. The items that begin a copy stay, since the next segment may have parts of it, too.
std::vector<bytes> without_parts(bytes_view segment, const segment_header& header) {
  std::vector<bytes> rest{bytes::copy(encode_segment_header(header))};
  bool has_parts = false;
  for (std::size_t at = segment_header_size; at < segment.size();) {
    const auto group = group_at(segment, at, header.mark);
    if (!group) return {};
    log_group kept;
    kept_reader items{group->items};
    while (auto item = items.next()) {
      if (std::holds_alternative<kept_part>(*item))
        has_parts = true;
      else
        kept.add(*item);
    }
    if (!items.complete()) return {};
    if (kept.items() == 0) kept.add(kept_mark{});  // an empty group would end the log
    for (const bytes_view piece : kept.seal(header.mark, group->position)) rest.push_back(bytes::copy(piece));
    at = group->end;
  }
  return has_parts ? rest : std::vector<bytes>{};
}

}  // namespace

/// Evidence (durable): the log that these parts repeat was just read.
void remove_interrupted_copies(net::log_files& files, needed_segments& needed) {
  bool is_after_copy = false;  // all parts from here on belong to interrupted copies
  for (const needed_segments::segment& each : needed.behind_last_copy()) {
    const std::string name = segment_name(each.number);
    std::vector<std::byte> content(segment_header_size);
    std::size_t count = 0;
    segment_header header;
    if (files.read(name, 0, content, count) || decode_segment_header(content, header) != segment_fault::none) return;
    is_after_copy = is_after_copy || header.begins == segment_begin::copy;
    if (!is_after_copy) continue;
    content.resize(static_cast<std::size_t>(each.size));
    if (files.read(name, 0, content, count) || count < content.size()) return;
    const std::vector<bytes> rest = without_parts(content, header);
    if (rest.empty()) continue;
    if (files.create(name, rest)) return;
    std::uint64_t size = 0;
    for (const bytes& piece : rest) size += piece.size();
    needed.resize(each.number, size);
  }
}

}  // namespace artillery::replication
