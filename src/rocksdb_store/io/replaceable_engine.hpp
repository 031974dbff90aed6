#pragma once

#include <functional>
#include <memory>
#include <string>

#include "artillery/replication/engine.hpp"

namespace artillery::replication {

using engine_opener = std::function<std::shared_ptr<engine>()>;

/// Adds `engine::set_files_aside` to the database that `open` opens in `path`. RocksDB cannot clear a damaged database,
/// so it is closed, moved, and created anew. If `open` throws `errc::damaged_data`, each call throws that until
/// `set_files_aside`. While the disk is too full for `open`, the result of `open_to_read` answers reads.
///
/// `may_have_lost_tables` says whether `open` would delete tables with later batches. Only the replica's log shows
/// whether they are needed. So no file changes before the first write, and a `clear` instead of it sets them aside.
[[nodiscard]] std::shared_ptr<engine> make_replaceable(std::string path, engine_opener open,
                                                       const engine_opener& open_to_read = {},
                                                       const std::function<bool()>& may_have_lost_tables = {});

}  // namespace artillery::replication
