#include "log/snapshot/snapshot_list.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "base/codec/cursor.hpp"

namespace artillery::replication::machines {

namespace {

/// `earlier` is sorted, and begins with the folder itself. It has passed this check, so only the last component is new.
const char* fault_of_name(std::string_view name, std::span<const snapshot_part> earlier) {
  const std::string_view parent = name.substr(0, name.rfind('/'));
  const std::string_view own = name.substr(parent.size() + 1);
  const auto found =
      std::ranges::partition_point(earlier, [&](const snapshot_part& each) { return each.name < parent; });
  const bool has_parent = found != earlier.end() && found->name == parent && found->is_folder;
  if (!has_parent || own.empty() || own == "." || own == ".." || own.find('\0') != std::string_view::npos)
    return "is not inside the snapshot's directory";
  return name <= earlier.back().name ? "is repeated or out of order" : nullptr;
}

}  // namespace

std::vector<std::byte> encode_snapshot_list(const position& at, const snapshot_part& stream,
                                            const std::vector<snapshot_part>& listed) {
  std::vector<std::byte> list = encode_file_header(snapshot_magic, at, folder_format);
  detail::writer out{list};
  out.put(std::uint64_t{0}).put_varint(stream.size).put(stream.checksum);
  for (const snapshot_part& each : listed) {
    out.put_sized(std::string_view{each.name}.substr(std::string_view{part_names::folder}.size() + 1));
    out.put(each.is_folder);
    if (!each.is_folder) out.put_varint(each.size).put(each.checksum);
  }
  out.patch_u32(file_header_size, static_cast<std::uint32_t>(list.size()));
  return list;
}

std::string decode_snapshot_list(bytes_view list, std::uint64_t snapshot_size, std::vector<snapshot_part>& parts) {
  detail::reader in{list.subspan(list_prefix_size)};
  const auto add = [&](std::string name, bool is_folder) {
    snapshot_part next{.name = std::move(name), .is_folder = is_folder, .offset = parts.back().end()};
    if (!is_folder) {
      next.size = in.take_varint();
      next.checksum = in.take<std::uint32_t>();
    }
    if (next.size > snapshot_size - next.offset) in.fail();
    parts.push_back(std::move(next));
  };
  add(part_names::stream, false);
  add(part_names::folder, true);
  while (in.left() > 0 && parts.size() < part_names::count + listed_files_max) {
    const std::string_view given = as_text(in.take_sized(listed_name_size_max));
    if (in.failed()) break;
    std::string name = std::string{part_names::folder}.append("/").append(given);
    if (const char* const fault = fault_of_name(name, std::span{parts}.subspan(part_names::count - 1)))
      return "the name " + quote_file_name(given) + ' ' + fault;
    add(std::move(name), in.take<bool>());
  }
  return in.complete() && parts.back().end() == snapshot_size ? "" : "its list of files is malformed";
}

std::string quote_file_name(std::string_view name) {
  std::string text = "'";
  for (const char each : name) text += static_cast<unsigned char>(each) < ' ' ? '?' : each;
  return text + "'";
}

}  // namespace artillery::replication::machines
