// The decisions of a resize.
#include <chrono>
#include <string>

#include "catch.hpp"
#include "node/procedures/private_register.hpp"
#include "node/resizing_head.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;

namespace {

void check_resize_ends(const resizing_head& head, std::error_code error, const std::string& reason) {
  REQUIRE(head.out.results.size() == 1);
  INFO(head.out.results.front().resized.reason);
  CHECK(head.out.results.front().error == error);
  CHECK(head.out.results.front().resized.reason.find(reason) != std::string::npos);
  CHECK_FALSE(head.did<action::write_size>());
}

}  // namespace

TEST_CASE("an impossible resize is refused with its reason, and writes nothing", "[node][resize]") {
  resizing_head head{3};
  head.resize(0);
  check_resize_ends(head, errc::invalid_argument, "expected 1 to 7");
  head.resize(3, {.root = 3});
  check_resize_ends(head, errc::invalid_argument, "no root");
  head.resize(4);
  check_resize_ends(head, errc::invalid_argument, "only 3 are available");
  head.resize(1, {.keep = head.ids({1, 2})});
  check_resize_ends(head, errc::invalid_argument, "name fewer nodes");
  head.resize(1, {.keep = head.ids({8})});
  check_resize_ends(head, errc::unknown_member, "cannot keep");

  head.adapt = [](auto, peer_report& answer) { answer.is_durable = false; };
  head.resize(1, {.keep = head.ids({2})});
  check_resize_ends(head, errc::last_copy, "disk");
  head.adapt = [](auto, peer_report& answer) { answer.replicas_min = 2; };
  head.resize(1);
  check_resize_ends(head, errc::invalid_argument, "`replicas_min` is 2");
  head.adapt = [](auto node, peer_report& answer) {
    if (node == 3) answer.runs = peer_report::release::before_0_4;
  };
  head.resize(1);
  check_resize_ends(head, errc::unsupported_version, "older release");

  head.add_member();
  head.adapt = [](auto node, peer_report& answer) { answer.known.genesis += node / 4; };
  head.resize(4);
  check_resize_ends(head, errc::invalid_argument, "chains never merge");
}

TEST_CASE("a lone node does not serve beside a chain that it may have belonged to", "[node][resize]") {
  const auto serves = [](std::size_t chains, std::uint64_t last, const peer_report& other) {
    resizing_head lone{1};
    lone.settings.chains = chains;
    lone.facts.is_private = true;
    lone.facts.self.name = "first";
    lone.facts.replica.last = last;
    lone.add_member();
    lone.facts.members.back().tags = {{"replica", "127.0.0.1:2 0000000000000043 3 2"},
                                      {"chain", "genesis 0000000000000007"}};
    private_register own{detail::random{1}, lone.facts.now};
    const auto update = [&] {
      surveyed_step step{lone.settings, lone.facts, lone.out, lone.survey};
      static_cast<void>(own.update(step, false));
    };
    update();
    node_reply reply{lone.did<action::ask_members>()->reply};
    reply.answers.emplace_back(node_id{0, 2}, encode_peer_report(other).text());
    lone.survey.on_reply(reply);
    update();
    return !own.conflict();
  };
  const peer_report resized_later{.known = {7, {1, 3}}, .view_epoch = std::uint64_t{1} << 50U};
  CHECK(serves(0, 0, {.known = {7, {}}}));
  CHECK_FALSE(serves(0, 5, {.known = {7, {}}, .missing = {"first"}}));
  CHECK_FALSE(serves(0, 0, resized_later));
  CHECK(serves(0, 5, resized_later));
  CHECK_FALSE(serves(2, 5, resized_later));
  CHECK_FALSE(serves(0, 5, {.known = {7, {1, 3}}, .view_epoch = 2}));
}

TEST_CASE("a resize that waits ends with the fate of its size", "[node][resize]") {
  resizing_head head{3};
  head.resize(1, {.timeout = 10s, .wait = true});
  REQUIRE(head.did<action::write_size>());
  const action::write_size write = *head.did<action::write_size>();
  CHECK(write.next == replication::chain_size{1, 1, false, head.ids({1})});
  SECTION("another one came first") {
    head.resizing.on_reply({*write.reply, errc::busy});
    head.round();
    check_resize_ends(head, errc::busy, "came first");
  }
  SECTION("a later one replaces it") {
    head.resizing.on_reply({*write.reply});
    head.facts.replica.size = {2, 3, true};
    head.round();
    check_resize_ends(head, errc::busy, "later resize to 3");
  }
  SECTION("the votes do not move") {
    head.resizing.on_reply({*write.reply});
    head.facts.replica.size = write.next;
    head.round();
    head.facts.now += 10s;
    head.round();
    check_resize_ends(head, errc::timed_out, "3 voters");
  }
}

TEST_CASE("a resize fails if a spare has replaced a node that it must keep", "[node][resize]") {
  resizing_head head{3};
  head.add_member();
  head.resize(3, {.wait = true, .keep = head.ids({3})});
  REQUIRE(head.did<action::write_size>());
  head.resizing.on_reply({*head.did<action::write_size>()->reply});
  head.facts.replica.size = {1, 3, true};
  head.view().replicas.back().id = {{0, 4}, 4};
  head.view().voters = head.view().replicas;
  head.round();
  check_resize_ends(head, errc::outcome_unknown, "must stay");
}

TEST_CASE("a repeated resize keeps the nodes that the first one chose", "[node][resize]") {
  resizing_head head{3, {4, 1, false, resizing_head::ids({2})}};
  head.resize(1);
  REQUIRE(head.did<action::write_size>());
  CHECK(head.did<action::write_size>()->next == head.facts.replica.size);
}

TEST_CASE("a wait does not end while another replica knows a later size", "[node][resize]") {
  resizing_head head{3};
  head.adapt = [](auto, peer_report& answer) { answer.known.size = {1, 1}; };
  head.resizing.begin_wait(7, 10s);
  head.round();
  CHECK(head.out.results.empty());
}

TEST_CASE("a wait does not end while a failed node still has a vote", "[node][resize]") {
  resizing_head head{3};
  head.add_member();
  head.view().replicas.back().id = {{0, 4}, 4};
  head.silent = {3};
  head.resizing.begin_wait(7, 10s);
  head.round();
  CHECK(head.out.results.empty());
  head.view().voters = head.view().replicas;
  head.round();
  check_resize_ends(head, {}, "");
}

TEST_CASE("a resize waits for the replacement of a failed voter, which is a pending change", "[node][resize]") {
  resizing_head head{3, {1, 3, true}};
  head.add_member();
  head.view().replicas.back().id = {{0, 4}, 4};
  head.facts.members[2].state = membership::member_state::failed;
  CHECK_THAT(own_report(node_step{head.settings, head.facts, head.out}).pending, Catch::Contains("the voter"));
  head.resize(3, {.wait = true});
  REQUIRE(head.did<action::write_size>());
  head.resizing.on_reply({*head.did<action::write_size>()->reply});
  head.round();
  CHECK(head.out.results.empty());
  head.view().voters = head.view().replicas;
  head.round();
  check_resize_ends(head, {}, "");
}

TEST_CASE("a resize of many chains succeeds only if the root still has its size", "[node][resize]") {
  resizing_head head{3, {1, 3, true}};
  head.resizing.begin_confirm(7, 10s, 3, {});
  SECTION("it has") {
    head.round();
    check_resize_ends(head, {}, "");
  }
  SECTION("another resize came between the two writes") {
    head.facts.replica.size = {2, 5};
    head.round();
    check_resize_ends(head, errc::busy, "root to 5");
  }
  SECTION("a replica does not answer") {
    head.silent = {3};
    head.round();
    head.facts.now += 10s;
    head.round();
    check_resize_ends(head, errc::outcome_unknown, "retry");
  }
}

TEST_CASE("a shrink spreads the zones, moves the votes first, and happens once", "[node][resize]") {
  resizing_head head{4, {1, 2, false, resizing_head::ids({2})}};
  head.facts.members[3].tags = {{"zone", "other"}};
  head.round();
  CHECK(head.staying == head.ids({2, 4}));
  CHECK_FALSE(head.did<action::send_message>());

  head.hand_over();
  head.round();
  REQUIRE(head.did<action::send_message>());
  CHECK(head.did<action::send_message>()->to == node_id{0, 3});
  head.view().replicas.erase(head.view().replicas.begin() + 2);
  head.round();
  REQUIRE(head.did<action::change_view>());
  CHECK(head.did<action::change_view>()->what == replication::view_change::withdraw(head.view().epoch));

  head.facts.replica.size.is_trimmed = true;
  head.round();
  CHECK_FALSE(head.did<action::change_view>());
}

TEST_CASE("a size that may be outdated shrinks nothing", "[node][resize]") {
  resizing_head head{3, {1, 1}};
  SECTION("a later size is not committed yet") {
    head.facts.replica.has_uncommitted_size = true;
  }
  SECTION("the head was deposed") {
    head.adapt = [](auto, peer_report& answer) { ++answer.epoch; };
  }
  SECTION("a replica does not answer") {
    head.silent = {3};
  }
  SECTION("the node has just restarted") {
    head.facts.replica.role = replication::role::none;
  }
  SECTION("the chain began again with an older copy") {
    head.view().replicas.resize(1);
    head.adapt = [](auto, peer_report& answer) { answer.known.size = {2, 3}; };
  }
  head.round();
  CHECK(head.staying.empty());
}

TEST_CASE("a shrink waits while no remaining replica has a complete log", "[node][resize]") {
  resizing_head head{3, {1, 1, false, resizing_head::ids({1})}};
  head.facts.replica.machine = replication::machine_state::catching_up;
  head.adapt = [](auto node, peer_report& answer) {
    answer.log = node == 3 ? log_copy::complete : log_copy::incomplete;
  };
  head.round();
  CHECK(head.staying.empty());
  CHECK(head.pending.size() == 1);
  head.facts.replica.size = {2, 1};
  head.round();
  CHECK(head.staying == head.ids({3}));
}

TEST_CASE("a chain that begins again gets its size back, but loses no voter by it", "[node][resize]") {
  resizing_head head{3};
  const std::size_t remembered = GENERATE(1U, 5U);
  head.keeper = size_keeper{{head.genesis, {4, remembered, true}}};
  head.round();
  REQUIRE(head.did<action::write_size>());
  CHECK(head.did<action::write_size>()->next == replication::chain_size{4, remembered == 1 ? 3 : remembered, true});

  head.keeper = size_keeper{{head.genesis + 1, {4, remembered}}};
  head.round();
  CHECK_FALSE(head.did<action::write_size>());
}

TEST_CASE("a node that has missed the end of a shrink writes the size back as trimmed", "[node][resize]") {
  resizing_head head{3};
  const std::vector<node_id> kept = head.ids({GENERATE(2U, 8U)});  // node 8 has left since
  head.keeper = size_keeper{{head.genesis, {4, 3, false, kept}}};
  head.round();
  REQUIRE(head.did<action::write_size>());
  CHECK(head.did<action::write_size>()->next.is_trimmed);
}

TEST_CASE("a damaged file of the size counts as none", "[node][resize]") {
  const size_record record{5, {2, 3, true, {{1, 2}}}};
  const std::string content{encode_size_record(record).text()};
  CHECK(decode_size_record(as_bytes(content)) == record);
  for (std::size_t i = 0; i < content.size(); ++i) {
    std::string damaged = content;
    damaged[i] ^= 1;
    CHECK(decode_size_record(as_bytes(damaged)) == size_record{});
    CHECK(decode_size_record(as_bytes(content).first(i)) == size_record{});
  }
}
