#pragma once

#include <cstddef>
#include <fstream>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "replication/storage/disk_problem.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {

/// Holds back the records of a backup until its objects are written. Beyond one group, they wait in a temporary file.
class record_spool {
public:
  using sink = std::function<disk_problem(const std::vector<kept_item>&)>;

  /// The file loses its name as soon as it is open.
  explicit record_spool(std::string path) : path_{std::move(path)} {}

  [[nodiscard]] disk_problem add(kept_item next);
  /// Passes all records to `take`, in order and in groups that are not empty. Call it once.
  [[nodiscard]] disk_problem drain(const sink& take);

private:
  [[nodiscard]] disk_problem failure() const;

  std::string path_;
  std::fstream file_;
  std::vector<std::size_t> group_sizes_;  // in the file
  std::vector<kept_item> newest_;
  std::size_t weight_ = 0;  // of `newest_`
};

}  // namespace artillery::replication
