// Copies between a snapshot and a file of the user's machine.
#include <cstdio>
#include <vector>

#include "artillery/replication/state_machine.hpp"
#include "net/file/durable_file.hpp"
#include "replication/machines/file_format.hpp"
#include "replication/machines/io/system_file.hpp"

namespace artillery::replication {

void snapshot_writer::write_file(const std::string& path) {
  const machines::system_file file{path, O_RDONLY};
  std::vector<std::byte> buffer(machines::file_chunk_size);
  for (std::uint64_t offset = 0;;) {
    const std::size_t count = file.read(offset, buffer);
    if (count == 0) return;
    write({buffer.data(), count});
    offset += count;
  }
}

/// Renames a new file, so that the machine can still open its old one after a crash.
void snapshot_reader::read_to_file(const std::string& path) {
  const std::string fresh = path + ".loading";
  ::unlink(fresh.c_str());
  try {
    const machines::system_file file{fresh, O_WRONLY | O_CREAT | O_EXCL};
    if (struct stat before{}; ::stat(path.c_str(), &before) == 0)
      static_cast<void>(::fchmod(file.handle(), before.st_mode & 0777U));
    std::vector<std::byte> buffer(machines::file_chunk_size);
    for (std::uint64_t offset = 0;;) {
      const std::size_t count = read(buffer);
      if (count == 0) break;
      file.write(offset, {buffer.data(), count});
      offset += count;
      if (offset % machines::unsynced_bytes_max == 0) file.sync();
    }
    file.sync();
    if (::rename(fresh.c_str(), path.c_str()) != 0) machines::throw_file_error(net::last_file_error(), "replace", path);
  } catch (...) {
    ::unlink(fresh.c_str());
    throw;
  }
  machines::throw_file_error(net::sync_file(path), "sync", path);
}

}  // namespace artillery::replication
