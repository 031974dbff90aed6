// Calls between the nodes of a chain.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>

#include "base/codec/wire.hpp"
#include "catch.hpp"
#include "replication/chain_with_window.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// Passes a frame to the first replica, as if a peer with this certificate had sent it.
void pass_from_caller(chain_with_window& chain, std::uint64_t stream, const certified_peer& by, const frame& sent) {
  connection from = connection::stream(1000 + 2 * stream);
  from.certified = by;
  chain.at_replica(0, [=](auto& p, time_point now, auto& out) { p.receive(from, bytes::copy(sent.header), now, out); });
  chain.world.run_for(1ms);
}

bool accepts_caller(chain_with_window& chain, std::uint64_t stream, const certified_peer& by = {}) {
  const std::uint64_t refused = chain.replica(0).core().counters().refused_epoch;
  frame first;
  encode(first, artillery::detail::cluster_tag("artillery"), hello{.chain = 1, .from = {chain.node(5), 1}});
  pass_from_caller(chain, stream, by, first);
  return chain.replica(0).core().counters().refused_epoch == refused;
}

}  // namespace

TEST_CASE("calls between a replica and a spare outlive a view, and end in any order", "[replication][calls]") {
  chain_with_window chain{{.length = 3, .spares = 1, .wanted = 2}};
  chain.set_log(0, true);
  chain.set_log(3, true);
  const request_id first = chain.begin_call(0, 3, "first");
  const request_id second = chain.begin_call(0, 3, "second");
  const request_id back = chain.begin_call(3, 0, "back");
  chain.reply(3, "second", "2");
  CHECK(chain.answer_to(second) == "2");
  chain.crash(1);
  REQUIRE(chain.becomes({0, 2}));
  chain.reply(3, "first", "1");
  chain.reply(0, "back", "");
  CHECK(chain.answer_to(first) == "1");
  CHECK_FALSE(chain.error_of(back));
}

TEST_CASE("a call without progress fails, and its late answer ends no other call", "[replication][calls]") {
  chain_with_window chain{{.length = 2}};
  chain.set_log(1, true);
  CHECK(chain.error_of(chain.begin_call(0, 1, "slow")) == errc::timed_out);
  const request_id next = chain.begin_call(0, 1, "next");
  chain.await_request("next");
  chain.reply(1, "slow", "late");
  chain.reply(1, "next", "right");
  CHECK(chain.answer_to(next) == "right");
}

TEST_CASE("a long answer may take its time, and delays no other call", "[replication][calls]") {
  chain_with_window chain{{.length = 1, .spares = 1}};
  chain.world.set_faults({.stream_bytes_per_ms = 3000, .stream_frames_take_time = true});
  chain.set_log(0, true);
  const bytes large = std::string(std::size_t{25} << 20U, 'x');
  const time_point began = chain.world.now();
  const request_id slow = chain.begin_call(1, 0, "long");
  chain.reply(0, "long", large);
  const request_id quick = chain.begin_call(1, 0, "short");
  chain.reply(0, "short", "s");
  CHECK(chain.answer_to(quick) == "s");
  CHECK(chain.world.now() < began + 1s);
  CHECK((chain.answer_to(slow) == large));
  CHECK(chain.world.now() > began + node_call_timeout);
}

TEST_CASE("a call says why the other node does not answer", "[replication][calls]") {
  chain_with_window chain{{.adapt = [](std::size_t i, auto&, auto& driving) { driving.is_older = i == 2; }}};
  CHECK(chain.error_of(chain.begin_call(0, 2, "old")) == errc::unsupported_version);
  CHECK(chain.error_of(chain.begin_call(0, 1, "early")) == errc::not_running);
  CHECK(chain.replica(2).core().counters().malformed == 0);
  chain.set_log(1, true);
  const request_id open = chain.begin_call(0, 1, "open");
  chain.await_request("open");
  SECTION("its log stops") {
    chain.set_log(1, false);
    CHECK(chain.error_of(open) == errc::not_running);
  }
  SECTION("it crashes") {
    chain.crash(1);
    CHECK(chain.error_of(open) == std::errc::connection_reset);
    CHECK(chain.error_of(chain.begin_call(0, 1, "late")) == std::errc::connection_refused);
  }
}

TEST_CASE("calls use one stream until it has been idle for long", "[replication][calls]") {
  chain_with_window chain{{.length = 2}};
  chain.world.set_faults({.delay_min = 1ms, .delay_mean = 0ms});
  const auto connects = [&] {
    const time_point began = chain.world.now();
    REQUIRE(chain.error_of(chain.begin_call(0, 1, "x")) == errc::not_running);
    return chain.world.now() > began + 3ms;
  };
  CHECK(connects());
  chain.world.run_for(9s);
  CHECK_FALSE(connects());
  chain.world.run_for(11s);
  CHECK(connects());
}

TEST_CASE("a caller needs the certificate of a replica", "[replication][calls]") {
  chain_with_window chain{{.length = 1}};
  CHECK_FALSE(accepts_caller(chain, 1, {certified_role::client}));
  CHECK_FALSE(accepts_caller(chain, 2, {certified_role::replica, chain.node(6)}));
  CHECK(accepts_caller(chain, 3, {certified_role::replica, chain.node(5)}));
}

TEST_CASE("callers have places beside the clients, and lose them by silence or bad frames", "[replication][calls]") {
  chain_with_window chain{{.length = 1, .adapt = [](std::size_t, auto& config, auto&) { config.clients_max = 2; }}};
  chain.append({"both clients are connected"});
  for (std::uint64_t i = 0; i < incoming_calls::reserved_streams; ++i) REQUIRE(accepts_caller(chain, i));
  CHECK_FALSE(accepts_caller(chain, 100));
  SECTION("silence") {
    chain.world.run_for(61s);
  }
  SECTION("a damaged payload") {
    frame sent;
    encode(sent, 2, call_message{.payload = "x"});
    sent.header.back() = std::byte{'y'};
    pass_from_caller(chain, 0, {}, sent);
    CHECK(chain.replica(0).core().counters().malformed == 1);
  }
  CHECK(accepts_caller(chain, 101));
}
