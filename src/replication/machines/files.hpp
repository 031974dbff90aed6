#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"

namespace artillery::replication::machines {

/// The folder of a node's log, real or simulated. Functions block, and throw `std::system_error`. Several threads may
/// call them, but never change a file that another one uses.
class files {
public:
  virtual ~files() = default;

  [[nodiscard]] virtual std::vector<std::string> names() = 0;
  [[nodiscard]] virtual std::uint64_t size(const std::string& name) = 0;
  /// Returns fewer bytes only at the end of the file.
  [[nodiscard]] virtual std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) = 0;
  /// Creates the file if necessary. After an error, a part may be written.
  virtual void append(const std::string& name, bytes_view data) = 0;
  virtual void truncate(const std::string& name, std::uint64_t size) = 0;
  /// Makes the file and its name durable.
  virtual void sync(const std::string& name) = 0;
  // These two are atomic and durable. After an error, they may have taken effect. `remove` accepts a missing file.
  virtual void rename(const std::string& from, const std::string& to) = 0;
  virtual void remove(const std::string& name) = 0;
  /// Returns the file's path, for messages.
  [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;

protected:
  files() = default;
  files(const files&) = default;
  files& operator=(const files&) = default;
};

}  // namespace artillery::replication::machines
