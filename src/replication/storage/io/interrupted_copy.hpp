#pragma once

#include "net/file/log_files.hpp"
#include "replication/storage/needed_segments.hpp"

namespace artillery::replication {

/// Removes the parts of interrupted copies from a log, since no process continues such a copy. Otherwise, a process
/// that ends during each copy would fill its disk. Call it after the log was read, and before it is written.
///
/// Readers skip these parts, so the log means the same without them. One file is replaced after another. The newest
/// segment stays as it is until the next start. An error is ignored: the log only stays larger.
void remove_interrupted_copies(net::log_files& files, needed_segments& needed);

}  // namespace artillery::replication
