#pragma once

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "log/apply/database_guard.hpp"
#include "log/files/file_tree.hpp"
#include "log/io/stream_table.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication::machines {

/// The folder of any `snapshot_writer`, for the checks and the backups that run without a log. It copies streamed
/// files.
class copying_folder final : public save_folder {
public:
  explicit copying_folder(snapshot_writer& out) noexcept : out_{out} {}

  std::string create() override {
    path_ = out_.folder();
    std::filesystem::create_directory(path_);
    return path_;
  }
  void clear() override { std::filesystem::remove_all(path_); }
  void add(const std::string& name, std::unique_ptr<streamed_file> content) override {
    out_.resume_applying();  // as under a log, so that a check finds a file that later entries change
    const std::filesystem::path path = path_ / name;
    const net::open_file copy{::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    if (copy.handle() < 0) throw_file_error(net::last_file_error(), "create", path);
    std::vector<std::byte> buffer(pass_chunk_size);
    for (std::uint64_t offset = 0, size = content->size(); offset < size;) {  // `write_at` advances
      buffer.resize(static_cast<std::size_t>(std::min<std::uint64_t>(buffer.size(), size - offset)));
      read_streamed(*content, name, offset, buffer);
      throw_file_error(net::write_at(copy.handle(), offset, std::array{bytes_view{buffer}}), "write", path);
      out_.report_progress();
    }
  }

private:
  snapshot_writer& out_;
  std::filesystem::path path_;
};

}  // namespace artillery::replication::machines
