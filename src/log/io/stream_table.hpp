#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "log/files/streamed_files.hpp"

namespace artillery::replication::machines {

/// Owns the `streamed_file`s of a database, and keeps their calls apart.
class stream_table final : public streamed_files {
public:
  void add(const std::string& name, std::unique_ptr<streamed_file> content) override;
  [[nodiscard]] std::optional<std::uint64_t> size_of(const std::string& name) override;
  [[nodiscard]] std::optional<std::size_t> read(const std::string& name, std::uint64_t offset,
                                                std::span<std::byte> into) override;
  void remove(const std::string& name) override;
  /// Waits for a running call, and destroys the engine's objects. Their names stay, and reading them fails.
  void end_all() noexcept;

private:
  std::mutex sizes_mutex_;  // is never held during a call of the engine, since the journal's thread takes it
  std::map<std::string, std::uint64_t> sizes_;
  std::mutex calls_mutex_;
  std::map<std::string, std::unique_ptr<streamed_file>> contents_;
};

/// Reads exactly these bytes. Throws `job_failure` with `errc::damaged_data`.
void read_streamed(streamed_file& content, const std::string& name, std::uint64_t offset, std::span<std::byte> into);

}  // namespace artillery::replication::machines
