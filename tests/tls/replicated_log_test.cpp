#include "replication/io/loopback_chain.hpp"
#include "replication/io/running_log.hpp"
#include "tls/ring_keys.hpp"

namespace log_tests {

TEST_CASE("a replicated log uses the keys of its replica, also for a snapshot", "[tls][replication][log]") {
  loopback_chain chain{2, read_mode::apportioned, tls::keys_of(1)};
  running_log at_tail{chain.io(), chain.at(1), small_log};
  at_tail.submit_until([&] { return at_tail.log->status().first > 20; });
  running_log at_head{chain.io(), chain.at(0), small_log};
  CHECK(at_head.text() == at_tail.text());
  CHECK(at_head.log->status().snapshots_loaded == 1);
}

}  // namespace log_tests
