#pragma once

#include <string>

#include "net/file/log_files.hpp"
#include "replication/storage/log_batch.hpp"

// Reads records from a log while its replica appends to it and compacts it. The calls block, and change no file.

namespace artillery::replication {

/// Reads the next batch from a few megabytes of the log. A new search also reads the first group of each segment.
[[nodiscard]] log_batch read_live_log(net::log_files& files, const log_request& asked);
/// The same for the directory at `path`, which this process has locked.
[[nodiscard]] log_batch read_live_log(const std::string& path, const log_request& asked);

/// Returns the message for a batch with a gap.
[[nodiscard]] std::string explain_gap(const log_batch& found, const std::string& path);

}  // namespace artillery::replication
