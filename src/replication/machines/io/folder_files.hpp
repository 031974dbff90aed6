#pragma once

#include <memory>
#include <string>

#include "replication/machines/files.hpp"

// Real files. These functions do not touch the disk: the first use does, and reports the errors.

namespace artillery::replication::machines {

/// Returns the folder of the log in a replica's directory.
[[nodiscard]] inline std::string machine_folder_in(const std::string& directory) {
  return directory + "/machine";
}

/// Returns the files of a folder, which the first use creates. The caller keeps other processes out of it.
[[nodiscard]] std::unique_ptr<files> folder_files(std::string path);

/// Returns files for a node without a directory. They are never synced, and end with the object or the process. All
/// share one unnamed file in `parent`. The default is $TMPDIR, or else /var/tmp or /tmp.
[[nodiscard]] std::unique_ptr<files> temporary_files(std::string parent = {});

}  // namespace artillery::replication::machines
