// Which requests a client sends, to which replica and how often: when its view changes, when answers take long, and
// when its settings differ from the chain's.
#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/codec/wire.hpp"
#include "catch.hpp"
#include "replication/client/client_core.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/put_series.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// A client's core, and replicas whose answers the test chooses.
class asked_client final : public client_effects {
public:
  explicit asked_client(const client_config& with = config(), std::uint8_t speaks = stream_version)
      : core_{with, detail::random{1}}, speaks_{speaks} {
    core_.start(now, *this);
    for (std::uint64_t node = 1; node <= 2; ++node) open(node);
    tell_view(1, chain(1, {1, 2}));
  }

  static replica_id name(std::uint64_t node) { return {{1, node}, 1}; }
  static endpoint place(std::uint64_t node) {
    return endpoint::v4(10, 0, 0, 1, static_cast<std::uint16_t>(7000 + node));
  }
  static client_config config() {
    client_config made;
    made.replicas = {place(1), place(2)};
    return made;
  }

  static view chain(std::uint64_t epoch, const std::vector<std::uint64_t>& nodes) {
    view v;
    v.chain = 1;
    v.epoch = epoch;
    v.leases = lease_mode::timed;
    v.lease = 1s;
    for (const std::uint64_t node : nodes) v.replicas.push_back({name(node), place(node)});
    return v;
  }

  void tell_view(std::uint64_t by, const view& told) {
    encode_view(scratch_, told.epoch, told);
    receive(by);
  }
  void write(request_id request) { core_.write(request, replication::write::put("k", "v"), std::nullopt, now, *this); }
  void write_large(request_id request, std::size_t size) {
    core_.write(request, replication::write::put("k", std::string(size, 'x')), std::nullopt, now, *this);
  }
  void read(request_id request) {
    core_.read(request, "k", strong, routing::to(name(1).node), {}, std::nullopt, now, *this);
  }
  void add_third_replica() {
    tell_view(1, chain(2, {1, 2, 3}));
    pass(1ms);
    open(3);
  }
  void read_in_turn(request_id request, duration timeout) {
    core_.read(request, "k", strong, routing::round_robin(), {}, now + timeout, now, *this);
  }
  void watch_in_turn(request_id request) {
    core_.query(request, {.what = query::kind::changes, .after = {1, 1}}, strong, routing::round_robin(), {},
                std::nullopt, now, *this);
  }
  void answer_read(std::uint64_t by, request_id request) {
    encode(scratch_, core_.view().epoch, read_reply{request, reply_status::ok, {}, 0});
    receive(by);
  }
  void answer_read_in(std::uint64_t epoch, request_id request) {
    encode(scratch_, epoch, read_reply{request, reply_status::ok, {}, 0});
    receive(1);
  }
  void refuse_write(request_id request, reply_status status) {
    encode(scratch_, core_.view().epoch, write_reply{request, status, {}});
    receive(1);
  }
  [[nodiscard]] client_core& core() noexcept { return core_; }
  void tell_settings(std::uint64_t by, const peer_settings& told) {
    encode(scratch_, core_.view().epoch, told);
    receive(by);
  }
  void part_comes(std::uint64_t from) { core_.transfer(stream_to(from), transfer::arriving, now, *this); }
  void open_session(std::uint64_t by) {
    encode(scratch_, core_.view().epoch, write_reply{session_request, reply_status::ok, {true, {1, 1}}, 7});
    receive(by);
  }
  void pass(duration length) {
    const time_point until = now + length;
    while (core_.next_deadline() && *core_.next_deadline() <= until) {
      now = std::max(now, *core_.next_deadline());
      core_.expire(now, *this);
      REQUIRE(core_.next_deadline().value_or(time_point::max()) > now);
    }
    now = until;
  }
  /// The requests of this kind that a node received, in order.
  [[nodiscard]] std::vector<write_request> writes_to(std::uint64_t node, write_request::kind what) const {
    std::vector<write_request> all;
    for (const auto& [to, frame] : sent_) {
      const auto request = to == node ? decode_write_request(frame) : std::nullopt;
      if (request && request->what == what) all.push_back(*request);
    }
    return all;
  }
  [[nodiscard]] std::size_t frames_to(std::uint64_t node, frame_kind what) const {
    return static_cast<std::size_t>(std::count_if(sent_.begin(), sent_.end(), [&](const auto& each) {
      const auto header = decode_header(each.second);
      return each.first == node && header && header->kind == what;
    }));
  }
  [[nodiscard]] bool has_connected_to(std::uint64_t node) const {
    return std::any_of(streams_.begin(), streams_.end(), [&](const auto& each) { return each.second == node; });
  }
  [[nodiscard]] std::size_t views_asked_of(std::uint64_t node) const {
    return frames_to(node, frame_kind::view_request);
  }

  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    sent_.emplace_back(node_of(to.number), joined(header, body));
  }
  void open(std::uint64_t number, const endpoint& to) override {
    streams_.emplace_back(number, static_cast<std::uint64_t>(to.port() - 7000));
  }
  void close(std::uint64_t /*number*/) override {}
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void answer(request_id /*request*/, std::error_code /*error*/, const read_result& /*result*/) override {
    ++reads_ended;
  }
  void answer(request_id request, std::error_code error, const write_result& /*result*/) override {
    written.emplace_back(request, error);
  }
  void differs(const settings_difference& what, const endpoint& /*who*/) override { differences.push_back(what); }

  time_point now{1h};
  std::vector<std::pair<request_id, std::error_code>> written;
  std::vector<settings_difference> differences;
  std::size_t reads_ended = 0;

private:
  static bytes joined(bytes_view header, std::span<const bytes> body) {
    std::vector<std::byte> whole{header.begin(), header.end()};
    for (const bytes& part : body) whole.insert(whole.end(), part.view().begin(), part.view().end());
    return bytes::copy(whole);
  }
  [[nodiscard]] std::uint64_t node_of(std::uint64_t stream) const {
    for (const auto& [number, node] : streams_) {
      if (number == stream) return node;
    }
    return 0;
  }
  [[nodiscard]] connection stream_to(std::uint64_t node) const {
    const auto newest =
        std::find_if(streams_.rbegin(), streams_.rend(), [&](const auto& each) { return each.second == node; });
    return connection::stream(newest->first);
  }
  void open(std::uint64_t node) {
    core_.link(stream_to(node), link_state::up, now, *this);
    encode(scratch_, detail::cluster_tag("artillery"), welcome{reply_status::ok, 1, 1, name(node), {}, 0, speaks_});
    receive(node);
  }
  void receive(std::uint64_t from) {
    core_.receive(stream_to(from), joined(scratch_.header, scratch_.body), now, *this);
  }

  client_core core_;
  std::uint8_t speaks_;
  frame scratch_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> streams_;  // number, node
  std::vector<std::pair<std::uint64_t, bytes>> sent_;             // node, frame
};

}  // namespace

TEST_CASE("after a view change, a client repeats a pending session request at the new head", "[replication][client]") {
  using kind = write_request::kind;
  asked_client client;
  client.write(1);
  REQUIRE(client.writes_to(1, kind::open_session).size() == 1);
  client.tell_view(2, asked_client::chain(2, {2}));
  REQUIRE(client.writes_to(2, kind::open_session).size() == 1);
  client.open_session(2);
  CHECK(client.writes_to(2, kind::put).size() == 1);
}

TEST_CASE("after a view change, a client resends an unanswered write to the new head with the same number",
          "[replication][client]") {
  using kind = write_request::kind;
  asked_client client;
  client.write(1);
  client.open_session(1);
  REQUIRE(client.writes_to(1, kind::put).size() == 1);
  client.tell_view(2, asked_client::chain(2, {2}));
  const auto again = client.writes_to(2, kind::put);
  REQUIRE(again.size() == 1);
  CHECK(again.front().number == client.writes_to(1, kind::put).front().number);
  CHECK(again.front().session == 7);
}

TEST_CASE("after a write attempt times out, the client requests the view repeatedly until it receives one",
          "[replication][client]") {
  asked_client client;
  client.write(1);
  client.open_session(1);
  const std::size_t at_first = client.views_asked_of(2);
  client.pass(450ms);
  CHECK(client.views_asked_of(2) == at_first);
  for (int i = 0; i < 6; ++i) {  // no answer to the first attempt, and no newer view
    client.pass(100ms);
    client.tell_view(2, asked_client::chain(1, {1, 2}));
  }
  const std::size_t asked = client.views_asked_of(2);
  CHECK(asked >= at_first + 2);
  client.tell_view(2, asked_client::chain(2, {2, 1}));
  client.pass(300ms);
  CHECK(client.views_asked_of(2) <= asked + 1);
}

TEST_CASE("a write that takes longer than the attempt timeout is not resent while its link is up",
          "[replication][client]") {
  asked_client client;
  client.write(1);
  client.open_session(1);
  for (int i = 0; i < 20; ++i) {
    client.pass(900ms);           // longer than one attempt
    client.tell_settings(1, {});  // shows that the replica is alive, but answers nothing
    client.tell_view(2, asked_client::chain(1, {1, 2}));
  }
  CHECK(client.writes_to(1, write_request::kind::put).size() == 1);
  CHECK(client.views_asked_of(2) > 2);  // another replica may be the head by now
}

TEST_CASE("the view requests of a client do not grow with the number of its slow calls", "[replication][client]") {
  asked_client client;
  client.write(1);
  client.open_session(1);
  const std::size_t at_first = client.views_asked_of(2);
  for (request_id request = 2; request <= 200; ++request) {  // for two seconds
    client.write(request);
    client.pass(10ms);
    for (const std::uint64_t node : {1U, 2U}) client.tell_view(node, asked_client::chain(1, {1, 2}));
  }
  CHECK(client.views_asked_of(2) > at_first);
  CHECK(client.views_asked_of(2) <= at_first + static_cast<std::size_t>(2s / client_config{}.retry_max));
}

TEST_CASE("a replica that refuses many calls is asked for its view once, until it answers", "[replication][client]") {
  asked_client client;
  for (request_id request = 1; request <= 20; ++request) client.write(request);
  client.tell_settings(1, {});
  client.open_session(1);
  const std::size_t at_first = client.views_asked_of(1);
  for (request_id request = 1; request < 20; ++request) client.refuse_write(request, reply_status::not_serving);
  CHECK(client.views_asked_of(1) == at_first + 1);
  client.tell_view(1, asked_client::chain(1, {1, 2}));
  client.refuse_write(20, reply_status::not_serving);
  CHECK(client.views_asked_of(1) == at_first + 2);
}

TEST_CASE("a client limits its writes in flight to the results_per_session_max of the chain", "[replication][client]") {
  asked_client client;
  client.tell_settings(1, {.results_per_session_max = 2});
  client.write(1);
  client.open_session(1);
  for (request_id request = 2; request <= 5; ++request) client.write(request);
  CHECK(client.writes_to(1, write_request::kind::put).size() == 2);
}

TEST_CASE("a series has one put until the client knows how many results the head keeps", "[replication][client]") {
  asked_client client;
  const bool knows = GENERATE(false, true);
  if (knows) client.tell_settings(1, {.results_per_session_max = 8});
  const bytes series = encode_series(std::vector<key_value>(3, {"k", "v"}));
  client.core().execute(1, series, acknowledgement::all, std::nullopt, client.now, client);
  client.open_session(1);
  CHECK(puts_of_series(client.writes_to(1, write_request::kind::plan).at(0).value) == (knows ? 3U : 1U));
}

TEST_CASE("a write that a head of release 0.1 refuses as not serving has an unknown outcome", "[replication][client]") {
  const bool is_older = GENERATE(false, true);  // such a head also refuses the writes that it has passed on
  asked_client client{asked_client::config(), is_older ? std::uint8_t{1} : stream_version};
  client.core().write(1, write::put("k", "v"), client.now + duration{1}, client.now, client);
  client.open_session(1);
  client.refuse_write(1, reply_status::not_serving);
  client.pass(1ms);
  CHECK(client.written.at(0).second == (is_older ? errc::outcome_unknown : errc::timed_out));
}

TEST_CASE("a client that stays with its chain takes no answer to a read from a forced one", "[replication][client]") {
  asked_client client;
  client.core().stay_with_chain(1);
  client.read(1);
  const bool is_forced = GENERATE(false, true);
  client.answer_read_in(is_forced ? 1 + epoch_gap : 2, 1);
  CHECK(client.reads_ended == (is_forced ? 0U : 1U));
}

TEST_CASE("a client rejects a value above the value_size_max of the chain without sending it",
          "[replication][client]") {
  asked_client client;
  client.write_large(1, 2000);  // before the client knows the chain's settings
  client.tell_settings(1, {.takes = {1000, {{1, 2}, 1}}});
  client.open_session(1);
  client.write_large(2, 1001);
  client.write_large(3, 1000);
  using answers = std::vector<std::pair<request_id, std::error_code>>;
  CHECK(client.written == answers{{1, errc::too_large}, {2, errc::too_large}});
  CHECK(client.writes_to(1, write_request::kind::put).size() == 1);
  client.tell_settings(1, {.takes = {1000, {{1, 2}, 1}}});
  const std::size_t own = client_config{}.value_size_max;
  CHECK(client.differences == std::vector<settings_difference>{{"value_size_max", own, 1000}});
}

TEST_CASE("a read is resent only when no more parts of a reply arrive", "[replication][client]") {
  asked_client client;
  client.read(1);
  for (int i = 0; i < 20; ++i) {
    client.part_comes(1);
    client.pass(400ms);
  }
  CHECK(client.frames_to(1, frame_kind::read) == 1);
  client.pass(200ms);
  CHECK(client.frames_to(1, frame_kind::read) == 2);
}

TEST_CASE("a read is not resent while the answers to earlier ones arrive", "[replication][client]") {
  asked_client client;
  for (request_id request = 1; request <= 10; ++request) client.read(request);
  for (request_id request = 1; request <= 9; ++request) {
    client.answer_read(1, request);
    client.pass(400ms);
  }
  CHECK(client.frames_to(1, frame_kind::read) == 10);
  client.pass(200ms);
  CHECK(client.frames_to(1, frame_kind::read) == 11);
}

TEST_CASE("a read that was overtaken by a later one is resent while parts of other replies still arrive",
          "[replication][client]") {
  asked_client client;
  client.read(1);
  client.read(2);
  client.part_comes(1);
  client.answer_read(1, 2);
  for (int i = 0; i < 3; ++i) {
    client.part_comes(1);
    client.pass(400ms);
  }
  CHECK(client.frames_to(1, frame_kind::read) == 3);
}

TEST_CASE("a client that receives a long frame sends a pong every 10 ms", "[replication][client]") {
  asked_client client;
  client.read(1);
  for (int i = 0; i < 100; ++i) {
    client.part_comes(1);
    client.pass(1ms);
  }
  const std::size_t said = client.frames_to(1, frame_kind::pong);
  CHECK(said >= 9);
  CHECK(said <= 11);
}

TEST_CASE("a client reaches the replica of its own process at the local address, not at the published one",
          "[replication][client]") {
  client_config config = asked_client::config();
  config.local_node = asked_client::name(2).node;
  config.local_at = asked_client::place(3);
  const asked_client client{config};
  CHECK(client.has_connected_to(3));
}

// --- the parts of the core ---

namespace {

/// Returns the peers of a chain of the nodes 1, 2 and 3, with open links.
peer_table three_open_peers(asked_client& out) {
  peer_table peers{asked_client::config()};
  (void)peers.adopt(asked_client::chain(1, {1, 2, 3}), asked_client::config());
  for (client_peer& each : peers) {
    peers.connect(each, out.now, out);
    each.link.welcomed();
    each.stream.version = stream_version_with_forwarding;
  }
  return peers;
}

}  // namespace

TEST_CASE("a read that lost its link starts again before the reads that wait", "[replication][client]") {
  request_queue requests;
  requests.add(1, request_queue::kind::read);
  requests.add(2, request_queue::kind::read);
  client_request* const first = requests.start_read(1);
  REQUIRE(first == requests.find(1));
  CHECK(requests.start_read(1) == nullptr);
  requests.requeue(*first);
  CHECK(requests.start_read(1) == first);
}

TEST_CASE("a write that lacks room waits until the write before it has finished", "[replication][client]") {
  request_queue requests;
  requests.start_write(requests.add(1, request_queue::kind::write));
  requests.start_write(requests.add(2, request_queue::kind::write));
  requests.sent(*requests.find(1), 1, 1s, time_point{1h});
  requests.await_room(*requests.find(2));
  CHECK(requests.take_unsent(1) == nullptr);
  requests.remove(*requests.find(1));
  CHECK(requests.take_unsent(1) == requests.find(2));
}

TEST_CASE("the window of a session moves only when its oldest write is settled", "[replication][client]") {
  detail::random jitter{1};
  write_session numbering{detail::backoff_limits{}};
  numbering.begin_opening(1);
  REQUIRE(numbering.on_reply({session_request, reply_status::ok, {true, {1, 1}}, 7}, time_point{1h}, jitter));
  client_request first;
  client_request second;
  numbering.assign(first);
  numbering.assign(second);
  numbering.settle(second);
  client_request series;
  series.puts = 3;
  CHECK_FALSE(numbering.has_room(series, 4));
  CHECK(numbering.has_room(series, 5));
  numbering.settle(first);
  CHECK(numbering.has_room(series, 3));
  numbering.assign(series);
  CHECK_FALSE(numbering.has_room(first, 3));
  CHECK(numbering.has_room(first, 4));
}

TEST_CASE("a new view keeps the links to replicas and contacts, and drops the others", "[replication][client]") {
  asked_client out;
  peer_table peers = three_open_peers(out);
  const auto before = peers.adopt(asked_client::chain(2, {2}), asked_client::config());
  CHECK(peers.find(before[0].link.number()) != nullptr);
  CHECK(peers.find(before[1].link.number()) == peers.head());
  CHECK(peers.find(before[2].link.number()) == nullptr);
}

TEST_CASE("the second attempt of a read avoids the replica of the first", "[replication][client]") {
  asked_client out;
  peer_table peers = three_open_peers(out);
  detail::random jitter{1};
  client_request again;
  again.is_read = true;
  again.attempts = 1;
  again.stream = peers.head()->link.number();
  read_router router;
  for (int i = 0; i < 20; ++i) {
    const client_peer* const to = router.choose(again, peers, jitter, time_point{});
    CHECK((to != nullptr && to != peers.head()));
  }
}

TEST_CASE("without a link to the head, writes go to a relay, and after a refusal to another", "[replication][client]") {
  asked_client out;
  peer_table peers = three_open_peers(out);
  const client_config with = asked_client::config();
  detail::random jitter{1};
  peers.replicas()[0].link.lost(out.now, jitter);
  write_router router;
  CHECK_FALSE(router.choose_relay(peers, with, out.now));
  REQUIRE(router.choose_relay(peers, with, out.now + with.attempt_timeout));
  CHECK(router.target(peers) == &peers.replicas()[1]);
  router.on_refusal(peers.replicas()[1]);
  REQUIRE(router.choose_relay(peers, with, out.now + with.attempt_timeout + with.retry_max));
  CHECK(router.target(peers) == &peers.replicas()[2]);
}

TEST_CASE("the loss of a relay leaves no timer in the past", "[replication][client]") {
  asked_client out;
  peer_table peers = three_open_peers(out);
  const client_config with = asked_client::config();
  detail::random jitter{1};
  peers.replicas()[0].link.lost(out.now, jitter);
  write_router router;
  REQUIRE(router.choose_relay(peers, with, out.now + with.attempt_timeout));
  router.on_lost(peers.replicas()[1].link.number(), out.now + 1min);
  CHECK(router.next_deadline(peers, with) > out.now + 1min);
}

TEST_CASE("a lone node whose epoch has gone back has a new chain, even under its former name",
          "[replication][client]") {
  const client_config with = asked_client::config();
  view lone = asked_client::chain(timed_epoch(0, 0, 0) + epoch_gap, {1});
  lone.leases = lease_mode::endless;
  peer_table peers{with};
  (void)peers.adopt(lone, with);
  const auto is_new = [&](std::uint64_t epoch) {
    return peers.shows_new_chain({reply_status::ok, 1, epoch, asked_client::name(1), {}}, asked_client::place(1), with);
  };
  CHECK_FALSE(is_new(lone.epoch));
  CHECK(is_new(lone.epoch - epoch_gap));
}

TEST_CASE("a watch that moves over two dead links in one step leaves no timer in the past", "[replication][client]") {
  asked_client client;
  client.add_third_replica();
  client.pass(1min);
  client.read_in_turn(1, 100ms);
  client.read_in_turn(2, 100ms);
  client.pass(1ms);
  client.answer_read(1, 1);
  client.part_comes(3);
  client.pass(200ms);  // the probe of replica 2 stays unanswered, but no request waits there any more

  client.watch_in_turn(3);
  REQUIRE(client.frames_to(3, frame_kind::query) == 1);
  client.pass(10s);
  CHECK(client.frames_to(2, frame_kind::query) == 1);
  CHECK(client.frames_to(1, frame_kind::query) == 1);
}
