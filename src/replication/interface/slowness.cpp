#include "replication/interface/slowness.hpp"

namespace artillery::replication {

std::string describe_slowed_writes(std::string_view learner) {
  return "writes are slowed, so that the new replica " + std::string{learner} +
         " can catch up. If that takes too long, check the network and the load of its host, or stop that node";
}

std::string describe_slow_disk(const disk_figures& disk) {
  return (disk.is_stalled ? "hangs or is slow: a sync takes at least " : "is slow: a sync takes ") +
         std::to_string(disk.sync_time / std::chrono::milliseconds{1}) +
         " ms. Stop other programs that use this disk, or replace it";
}

}  // namespace artillery::replication
