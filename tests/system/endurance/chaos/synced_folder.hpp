#pragma once

#include <string>
#include <vector>

#include "base/random.hpp"

namespace chaos {

/// What a power cut leaves of a file, given what was synced and what was written: one of the two, or for each sector
/// either of them.
[[nodiscard]] std::string after_power_cut(const std::string& synced, const std::string& written,
                                          artillery::detail::random& random);

/// A folder whose synced contents are known, so that a power cut can be simulated.
class synced_folder {
public:
  /// Name of a file in the folder that takes space only, and that a power cut removes.
  static constexpr const char* filler = "full";

  /// `copies` is a folder outside of `folder`, for what was synced. Creates both. Both paths are absolute.
  synced_folder(std::string folder, std::string copies);

  [[nodiscard]] const std::string& path() const noexcept { return folder_; }
  /// Assignments of environment variables for the process that uses the folder.
  [[nodiscard]] std::vector<std::string> environment() const;
  /// Discards what the process, which has ended, had not synced.
  void lose_unsynced(artillery::detail::random& random) const;
  /// Treats everything in the folder as synced. The process must have ended.
  void copy_all() const;
  /// Removes a file or folder in this one for good, so that no power cut brings it back. The process may run.
  void remove(const std::string& path) const;

private:
  std::string folder_;
  std::string copies_;
};

}  // namespace chaos
