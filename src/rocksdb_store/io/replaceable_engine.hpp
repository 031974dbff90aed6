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
[[nodiscard]] std::shared_ptr<engine> make_replaceable(std::string path, engine_opener open,
                                                       engine_opener open_to_read = {});

}  // namespace artillery::replication
