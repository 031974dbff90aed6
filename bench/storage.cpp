// Measures durable chains of agents: writes, restarts, checkpoints, and growth under overwrites. With --peers, it also
// measures etcd, and Valkey or Redis. bench/peers/storage/README.md describes the method.
//
//   ./dev bench storage [--peers] [--only writes,restart,checkpoint,growth] [--rounds N] [--seconds S] [--objects N]
//                       [--overwrites N] [--loads 1x1,64x1] [--no-floors] [--whole-rounds] [--busy N] [--server-time]
//                       [--artillery PROGRAM] [--other PROGRAM]

#include "benchmark.hpp"
#include "disk_trials.hpp"

int main(int count, char** words) {
  using namespace peers::storage;
  const std::vector<named_trial> trials{{"writes", durable_writes},
                                        {"restart", restarts},
                                        {"checkpoint", writes_during_checkpoints},
                                        {.name = "growth", .run = growth, .is_default = false}};
  return run_benchmark("storage", trials, count, words);
}
