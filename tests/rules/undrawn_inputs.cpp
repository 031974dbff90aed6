#include "rules/core_inputs.hpp"

// The only list of the inputs that no world calls. The change that lets a world call one deletes its entry.

namespace rules {

const std::vector<undrawn_input>& undrawn_inputs() {
  static const std::vector<undrawn_input> list{
      {"src/chains/core.hpp: swap_replica", "a driver sequences it, in the restore of one shard"},
      {"src/replication/register/register_core.hpp: *",
       "no driver calls it: it is a part of `quorum_core`, which the worlds run"},
      {"src/replication/core.hpp: move_alone",
       "only a replica without an authority takes it, and the only world without one checks a fixed view"},
      {"src/discovery/mdns/mdns_core.hpp: *",
       "it needs multicast: a seeded test in tests/discovery/mdns_core_test.cpp draws all its inputs"},
      {"src/etcd/core.hpp: *",
       "the worlds have an ideal table instead: a seeded test in tests/etcd/core_test.cpp draws all its inputs"},
  };
  return list;
}

}  // namespace rules
