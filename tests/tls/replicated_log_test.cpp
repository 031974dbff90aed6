#include "node/node_world.hpp"
#include "replication/io/loopback_chain.hpp"
#include "replication/io/running_log.hpp"
#include "tls/ring_keys.hpp"
#include "tls/test_authority.hpp"

namespace log_tests {

TEST_CASE("a replicated log uses the keys of its replica, also for a snapshot", "[tls][replication][log]") {
  loopback_chain chain{2, read_mode::apportioned, tls::keys_of(1)};
  running_log at_tail{chain.io(), chain.at(1), small_log};
  at_tail.submit_until([&] { return at_tail.log->status().first > 20; });
  running_log at_head{chain.io(), chain.at(0), small_log};
  CHECK(at_head.text() == at_tail.text());
  CHECK(at_head.log->status().snapshots_loaded == 1);
}

TEST_CASE("a follower needs a certificate with the role replica", "[tls][node][log]") {
  tls::test_authority authority;
  node_world::world all;
  const auto start = [&](std::size_t expect, const std::string& role) -> artillery::node& {
    node_config config = all.config(expect);
    config.keys = use_certificates(authority.issue("artillery://" + config.cluster + "/" + role), tls::keys_of(1));
    return *all.start(config).node;
  };
  running_log writer{all.context, start(1, "replica"), small_log};
  writer.submit_until([&] { return writer.log->status().first > 1; });
  running_log allowed{all.context, start(0, "replica"), small_log};
  CHECK(allowed.text() == writer.text());
  running_log refused{all.context, start(0, "member"), small_log};
  CHECK(refused.ended.error() == errc::invalid_configuration);
  CHECK_THAT(refused.log->status().problem, Catch::Contains("/replica"));
}

}  // namespace log_tests
