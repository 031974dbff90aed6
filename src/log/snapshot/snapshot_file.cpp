#include "log/snapshot/snapshot_file.hpp"

#include <system_error>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::replication::machines {

namespace {

constexpr std::size_t reference_size_max = 256;

std::vector<std::byte> encode_reference(const stored_snapshot& to) {
  std::vector<std::byte> file = encode_file_header(snapshot_magic, to.info.at, folder_format);
  detail::writer out{file};
  out.put(to.info.size).put(to.info.checksum).put(to.linked_bytes).put_sized(to.root);
  out.put(detail::crc32c(file));
  return file;
}

std::optional<stored_snapshot> decode_reference(const position& at, const bytes& file) {
  detail::reader in{file};
  static_cast<void>(in.take_raw(file_header_size));
  stored_snapshot found{{at, in.take<std::uint64_t>(), in.take<std::uint32_t>(), true}};
  found.linked_bytes = in.take<std::uint64_t>();
  found.root = as_text(in.take_sized(reference_size_max));
  if (file.text() != as_text(encode_reference(found)) || !is_root(found.root) || found.linked_bytes >= found.info.size)
    return std::nullopt;
  return found;
}

}  // namespace

std::optional<snapshot_info> read_snapshot_info(files& folder, const std::string& name) {
  const std::optional<stored_snapshot> found = find_snapshot(folder, name);
  return found ? std::optional{found->info} : std::nullopt;
}

std::optional<stored_snapshot> find_snapshot(files& folder, const std::string& name) {
  try {
    std::uint16_t format = 0;
    const std::optional<position> at = read_file_header(folder, name, snapshot_magic, &format);
    if (at && format == folder_format)
      return decode_reference(*at, read_file_part(folder, name, 0, reference_size_max));
    const std::uint64_t size = read_file_size(folder, name);
    if (!at || size < file_header_size + snapshot_trailer_size) return std::nullopt;
    const bytes trailer = read_file_part(folder, name, size - snapshot_trailer_size, snapshot_trailer_size);
    detail::reader in{trailer};
    if (in.take<std::uint64_t>() != size) return std::nullopt;
    return stored_snapshot{{*at, size, in.take<std::uint32_t>()}, name};
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
    return std::nullopt;
  }
}

bool has_mark(files& folder, const std::string& root, const char* mark) {
  return is_root(root) && folder.examine(root + mark).what == file_facts::kind::file;
}

void set_mark(files& folder, const std::string& root, const char* mark, std::string_view note) {
  folder.append(root + mark, as_bytes(note));
  folder.sync(root + mark);
  folder.sync(root);
}

void write_snapshot_reference(files& folder, const std::string& name, const stored_snapshot& to) {
  folder.append(name, encode_reference(to));
  folder.sync(name);
}

std::string new_root(files& folder, const char* prefix, std::uint64_t index) {
  for (std::uint64_t number = 1;; ++number) {
    std::string name = prefix + std::to_string(index) + '-' + std::to_string(number);
    if (folder.examine(name).what == file_facts::kind::missing) return name;
  }
}

bool is_root(std::string_view name) noexcept {
  const auto has_prefix = [name](std::string_view prefix) {
    return name.starts_with(prefix) && name.find_first_not_of("0123456789-", prefix.size()) == std::string_view::npos;
  };
  return has_prefix(root_prefixes::written) || has_prefix(root_prefixes::received) || has_prefix(root_prefixes::erased);
}

bytes read_snapshot_part(files& folder, const std::string& name, std::uint64_t offset, std::size_t count) {
  try {
    if (bytes part = read_file_part(folder, name, offset, count); part.size() == count) return part;
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
  }
  throw damaged_snapshot(folder, name);
}

job_failure damaged_snapshot(const files& folder, const std::string& name, const std::string& fault) {
  return {errc::damaged_data, "the snapshot " + folder.path_of(name) + " is cut, damaged or missing, and is not used" +
                                  (fault.empty() ? "" : ": " + fault) + ". Check the disk" +
                                  (is_root(name) ? ", and that nothing changes the files of a snapshot" : "") +
                                  ". If no node has a complete state machine, restore a backup"};
}

}  // namespace artillery::replication::machines
