#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "artillery/error.hpp"
#include "replication/machines/file_format.hpp"
#include "replication/machines/files.hpp"

namespace artillery::replication::machines {

/// Lets a `disk_worker` read the folder of a stopped node. Leftovers and torn ends stay, and repairs fail.
class read_only_files final : public files {
public:
  explicit read_only_files(files& folder) noexcept : folder_{folder} {}

  std::vector<std::string> names() override { return folder_.names(); }
  std::uint64_t size(const std::string& name) override { return folder_.size(name); }
  std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) override {
    return folder_.read(name, offset, into);
  }
  std::string path_of(const std::string& name) const override { return folder_.path_of(name); }

  void truncate(const std::string& /*name*/, std::uint64_t /*length*/) override {}
  void sync(const std::string& /*name*/) override {}
  void remove(const std::string& /*name*/) override {}
  void append(const std::string& /*name*/, bytes_view /*data*/) override { refuse(); }
  void rename(const std::string& /*from*/, const std::string& /*to*/) override { refuse(); }

private:
  [[noreturn]] void refuse() const {
    throw job_failure{errc::damaged_data, "the files in " + folder_.path_of({}) +
                                              " are damaged or unfinished; nothing was changed. Start their node, or "
                                              "use the directory of another replica"};
  }

  files& folder_;
};

}  // namespace artillery::replication::machines
