// The transfer of a backup between nodes, and the rules for restoring one chain.
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/slots.hpp"
#include "catch.hpp"
#include "chains/backup/restore_checks.hpp"
#include "chains/backup/transfer.hpp"

namespace backup_rules_test {

using namespace artillery;
using namespace artillery::chains;

template <class Event>
struct recorded final : effects<Event> {
  void send(const connection& /*to*/, bytes_view header, std::span<const bytes> body) override {
    std::string& frame = frames.emplace_back(as_text(header));
    for (const bytes& each : body) frame += each.text();
  }
  void open(std::uint64_t number, const endpoint& to) override { opened.push_back(connection::stream(number, to)); }
  void close(std::uint64_t /*number*/) override {}
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void deliver(Event what) override { events.push_back(std::move(what)); }

  std::vector<std::string> frames;
  std::vector<connection> opened;
  std::deque<Event> events;
};

/// A receiver that has sent its request to the last of three replicas.
struct transfer {
  transfer() {
    receiver.expire({}, received);
    receiver.link(received.opened.back(), link_state::up, {}, received);
  }
  void exchange() {
    for (const std::string& each : std::exchange(received.frames, {})) sender.receive(accepted, bytes{each}, {}, sent);
    for (const std::string& each : std::exchange(sent.frames, {}))
      receiver.receive(received.opened.back(), bytes{each}, {}, received);
  }

  backup_receiver receiver{
      7, 42, {endpoint::v4(127, 0, 0, 1, 1), endpoint::v4(127, 0, 0, 1, 2), endpoint::v4(127, 0, 0, 1, 3)}};
  backup_sender sender{{}};
  connection accepted = connection::stream(2);
  recorded<backup_receiver::event> received;
  recorded<backup_sender::event> sent;
};

TEST_CASE("a backup is sent no faster than its receiver stores it, and ends after its last piece") {
  transfer both;
  CHECK(decode_backup_request(as_bytes(both.received.frames.at(0)), 7) == 42);
  CHECK_FALSE(decode_backup_request(as_bytes(both.received.frames.at(0)), 8));
  both.exchange();
  const std::string content = std::string(5 * backup_frame_size_max, 'x') + "end";
  both.sender.send(bytes{content}, {}, both.sent);
  CHECK(both.sent.frames.size() == backup_frames_max);
  CHECK(both.sent.events.back() == backup_sender::event::requested);

  std::string stored;
  for (both.exchange(); !both.received.events.at(0).end; both.exchange()) {
    REQUIRE(both.received.events.size() == 1);
    stored += both.received.events.front().piece.text();
    both.received.events.clear();
    both.receiver.take_next({}, both.received);
    if (std::erase(both.sent.events, backup_sender::event::piece_sent) != 0)
      both.sender.end({.objects = 3, .bytes = content.size()}, {}, both.sent);
  }
  CHECK((stored == content));
  CHECK(both.received.events.front().end->objects == 3);
}

TEST_CASE("a replica that refuses a backup, hangs or is down is passed over") {
  transfer both;
  both.exchange();
  both.sender.end({errc::already_running}, {}, both.sent);
  both.exchange();
  CHECK(both.received.opened.back().peer.port() == 2);
  both.receiver.expire(*both.receiver.next_deadline(), both.received);
  CHECK(both.received.opened.back().peer.port() == 1);
  both.receiver.link(both.received.opened.back(), link_state::down, {}, both.received);
  CHECK(both.received.events.at(0).end->error == errc::not_serving);
}

TEST_CASE("a backup that breaks off is not continued by another replica, and frees its own") {
  transfer both;
  both.exchange();
  both.sender.send(bytes{"header"}, {}, both.sent);
  both.exchange();
  both.receiver.link(both.received.opened.back(), link_state::down, {}, both.received);
  CHECK(both.received.opened.size() == 1);
  CHECK(both.received.events.at(1).end->error == errc::not_serving);
  both.sender.expire(*both.sender.next_deadline(), both.sent);
  CHECK(both.sent.events.back() == backup_sender::event::closed);
}

TEST_CASE("only the certificate of a replica allows a backup") {
  transfer both;
  both.accepted.certified.role = GENERATE(certified_role::member, certified_role::client, certified_role::observer);
  both.exchange();
  CHECK(both.sent.events == std::deque{backup_sender::event::closed});
}

TEST_CASE("a lost chain takes only its own backup, and a doubtful one only with consent") {
  constexpr std::uint64_t epoch = std::uint64_t{1} << 50U;
  restore_checks checks{"shop", 2, 1};
  replication::backup_info backup;
  backup.chain = replication::chain_share{1, 2}.number();
  backup.last = {epoch, 10};
  chains::status known;
  known.chains.resize(2);
  chain_status& lost = known.chains[1];
  lost.view.epoch = epoch + 3;
  REQUIRE_FALSE(checks.check_header(backup));
  REQUIRE_FALSE(checks.check_content(backup, epoch, known));

  SECTION("another number of chains") {
    backup.chain = replication::chain_share{1, 4}.number();
    CHECK_THAT(checks.check_header(backup).explanation, Catch::Contains("shard 1 of 4, not of shard 1 of 2"));
  }
  SECTION("another cluster, whose versions must be lower") {
    backup.cluster = "bank";
    CHECK(checks.check_header(backup).code == errc::wrong_cluster);
    CHECK(checks.check_content(backup, epoch / 2, known).code == errc::wrong_cluster);
    checks.how.allows_other_cluster = true;
    CHECK_FALSE(checks.check_header(backup));
    CHECK_FALSE(checks.check_content(backup, epoch / 2, known));
    CHECK(checks.check_content(backup, epoch + 4, known).code == errc::invalid_argument);
  }
  SECTION("a later copy, or an unknown one") {
    const node_id self{1, 1};
    const node_id holder = GENERATE(node_id{1, 1}, node_id{1, 2});
    known.hosts = {{.id = holder, .is_present = true, .has_answered = true}};
    const auto check_with = [&](replication::version last) {
      return checks.check_copies(backup.last, self, {{holder, {{.chain = 1, .last = last}}}}, known.hosts);
    };
    CHECK(check_with({epoch, 11}).code == errc::stale_epoch);
    CHECK(check_with({epoch + 1, 9}).code == errc::stale_epoch);
    CHECK_FALSE(check_with({epoch, 10}));
    CHECK_FALSE(check_with({epoch - 1, 99}));
    known.hosts.push_back({.id = {1, 3}, .is_present = true, .has_answered = false});
    CHECK(check_with({epoch, 5}).code == errc::stale_epoch);
    checks.how.allows_older_copy = true;
    CHECK_FALSE(check_with({epoch, 11}));
  }
  SECTION("a replica that has returned") {
    lost.copies = 1;
    CHECK(checks.check_content(backup, epoch, known).code == errc::chain_in_use);
  }
  SECTION("no space for the log, its engine or compaction, and the claims of the other chains") {
    constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
    checks.how.size = 100 * mib;
    const auto fits = [&](const artillery::replication::disk_usage& disk, bool has_engine) {
      return checks.check_space(disk, has_engine).code != errc::disk_full;
    };
    for (const bool has_engine : {false, true}) {
      CHECK(fits({.free = 250 * mib}, has_engine));
      CHECK_FALSE(fits({.free = 200 * mib}, has_engine));
      CHECK_FALSE(fits({.free = 250 * mib, .others = {.unwritten = 50 * mib}}, has_engine));
      CHECK_FALSE(fits({.free = 250 * mib, .others = {.largest_copy = 150 * mib}}, has_engine));
      CHECK(fits({.free = 250 * mib, .others = {.largest_copy = 100 * mib}}, has_engine) == !has_engine);
    }
    CHECK(checks.claim(30 * mib, true).unwritten == 170 * mib);
    checks.how.size = UINT64_MAX;
    CHECK_FALSE(fits({.free = 250 * mib}, true));
  }
}

}  // namespace backup_rules_test
