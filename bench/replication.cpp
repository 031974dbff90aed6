// Measures in-memory chains of agents. With --peers, it also measures etcd, and Valkey or Redis.
// bench/peers/replication/README.md describes the method.
//
//   ./dev bench replication [--peers] [--only TRIAL,…] [--rounds N] [--seconds S] [--objects N] [--share PERCENT]
//                           [--loads 1x1,64x1] [--no-floors] [--whole-rounds] [--busy N] [--server-time]
//                           [--artillery PROGRAM] [--other PROGRAM]
//
// Trials: reads, deep-reads, spread, writes, deep-writes, one-key, large, memory, transactions, watches, expiry,
// polling, threads, capacity, routing, contention.

#include "benchmark.hpp"
#include "trials.hpp"

int main(int count, char** words) {
  using namespace peers::storage;
  const std::vector<named_trial> trials{{"reads", strong_reads},
                                        {"deep-reads", pipelined_reads},
                                        {"spread", reads_at_all_replicas},
                                        {"writes", replicated_writes},
                                        {"deep-writes", pipelined_writes},
                                        {"one-key", writes_of_one_key},
                                        {"large", large_writes},
                                        {"memory", memory_per_object},
                                        {"transactions", transactions},
                                        {"watches", watches},
                                        {"expiry", expiry},
                                        {"polling", busy_polling},
                                        {"threads", two_threads},
                                        {"capacity", read_capacity},
                                        {"routing", read_routing},
                                        {"contention", reads_during_writes}};
  return run_benchmark("replication", trials, count, words);
}
