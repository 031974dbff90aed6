#include "replication/storage/disk_problem.hpp"

#include "artillery/error.hpp"

namespace artillery::replication {

disk_problem describe(log_fault fault, std::string_view place) {
  const std::string file = "the replica's log " + std::string{place};
  const auto damaged = [&file](std::string_view how) {
    const std::string cause = file + std::string{how};
    return disk_problem{errc::damaged_data,
                        cause +
                            "; nothing was changed. If other replicas have the data, move the files log-* of this "
                            "directory away: the replica then copies the data from them. Otherwise restore the "
                            "whole directory as it was last written",
                        cause};
  };
  switch (fault) {
    case log_fault::not_a_log:
      return damaged(" does not begin with \"artillery chain\": it is no log, or was overwritten");
    case log_fault::damaged: return damaged(" is damaged: it was edited, or its disk is failing");
    case log_fault::missing:
      return damaged(" is missing or is an older copy: the files of this directory do not belong together");
    case log_fault::newer_format:
      return {errc::newer_format, file +
                                      " was written by a newer version of artillery; nothing was changed. Start that "
                                      "version, or a newer one, with it"};
    case log_fault::other_chain:
      return {errc::foreign_data, file +
                                      " belongs to another chain; nothing was changed. Give each chain a directory of "
                                      "its own, or correct the chain's number in the configuration"};
    case log_fault::other_node:
      return {errc::foreign_data, file +
                                      " belongs to another node; nothing was changed. Give each node a directory of "
                                      "its own, or correct this node's id"};
  }
  return {errc::damaged_data, file};
}

disk_problem cancelled_reading(const std::string& path) {
  return {std::make_error_code(std::errc::operation_canceled),
          "reading the replica's log in " + path + " was cancelled"};
}

}  // namespace artillery::replication
