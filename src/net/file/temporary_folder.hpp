#pragma once

#include <string>
#include <system_error>

#include "net/file/locked_directory.hpp"

namespace artillery::net {

/// A private folder that is deleted with this object. If its process is killed, the next one in the same place deletes
/// it.
class temporary_folder {
public:
  temporary_folder() = default;
  temporary_folder(const temporary_folder&) = delete;
  temporary_folder& operator=(const temporary_folder&) = delete;
  ~temporary_folder();

  [[nodiscard]] std::error_code create(const std::string& parent);
  /// Returns the path for the caller's files. The caller creates that directory.
  [[nodiscard]] std::string path() const;

private:
  locked_directory lock_;
};

}  // namespace artillery::net
