// What a quorum_authority decides: foundings with a time, changes of the voters, and forces.
#include "artillery/error.hpp"
#include "catch.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/opening.hpp"
#include "small_quorum.hpp"

namespace artillery::replication {
namespace {

constexpr std::uint64_t noon = std::uint64_t{1'800'000'000} * 1'000'000;
constexpr std::uint64_t minute = 60'000'000;

bool is_about(std::uint64_t epoch, std::uint64_t time) {
  return epoch >> epoch_drawn_bits == time >> epoch_drawn_bits;
}

/// A chain of three voters that has chosen its second view. Process 3 is a spare.
struct served_quorum : small_quorum {
  served_quorum() : small_quorum{4}, known{step(0, found(0, noon).first)} {}

  void stop_all_but(std::size_t left) {
    for (const std::size_t each : {0U, 1U, 2U}) {
      if (each != left) stop(each);
    }
  }
  /// Does what a driver does after a call of a force.
  force_ended end_of_force(std::size_t i, std::error_code disk_error = {}) {
    pass(std::chrono::seconds{4});
    if (const auto exchange = take<vote_exchange>(i)) {
      CHECK(exchange->former == at(i).disk);
      if (!disk_error) at(i).disk = exchange->next;
      core(i).exchanged(disk_error, exchange->former.is_founded() ? "kept" : "", now, at(i));
    }
    return wait<force_ended>(i);
  }
  force_ended force_copy(std::size_t i, const surviving_copy& copy, std::uint64_t time_of_day = noon + minute) {
    core(i).force_from_copy(9, copy, time_of_day, now, at(i));
    return end_of_force(i);
  }
  static view only_settings(std::uint64_t stored_epoch) {
    view basis = first_view(chain, {});
    basis.epoch = stored_epoch;
    return basis;
  }

  view known;
};

TEST_CASE_METHOD(served_quorum, "a restarted voter finds out that all others have lost their votes",
                 "[replication][register]") {
  lose_disk(1);
  lose_disk(2);
  for (const std::size_t each : {0U, 1U, 2U}) start(each);
  core(0).ask(replica(0).id, authority_read{5}, now, at(0));
  pass(std::chrono::seconds{4});
  CHECK(core(0).status().lost.size() == 2);
}

// --- the founding ---

TEST_CASE("a chain that is founded with a time begins at that time, and has served from its second view on",
          "[replication][register][epoch]") {
  small_quorum all;
  const founding_ended begun = all.found(0, noon);
  REQUIRE_FALSE(begun.error);
  CHECK(is_about(begun.first.epoch, noon));
  CHECK(begins_empty_chain(begun.first));
  CHECK(all.core(1).status().voted_genesis == all.core(0).status().genesis);
  CHECK_FALSE(all.core(1).status().has_served);
  CHECK_FALSE(begins_empty_chain(all.step(0, begun.first)));
  CHECK(all.core(1).status().has_served);
}

TEST_CASE("a later founder recognises the chain, whichever of the two had a time", "[replication][register][epoch]") {
  using time = std::optional<std::uint64_t>;
  small_quorum all;
  const view begun = all.found(0, GENERATE(time{}, time{noon})).first;
  if (GENERATE(false, true)) all.step(0, begun);
  CHECK(all.found(1, GENERATE(time{}, time{noon + minute})).first == begun);
  view other = small_quorum::first();
  other.replicas.pop_back();
  CHECK(all.found(2, noon, other).error == errc::genesis_mismatch);
}

TEST_CASE("a later founder recognises a chain whose steps have changed the time in its epoch",
          "[replication][register][epoch]") {
  small_quorum all;
  const view begun = all.found(0, noon).first;
  for (const std::size_t each : {0U, 1U, 2U}) {
    all.at(each).disk.value.epoch += 3 * epoch_drawn_mask;
    all.start(each);
  }
  CHECK(all.found(1, noon).first == begun);
}

TEST_CASE("founders with different times at the same moment found one chain", "[replication][register][epoch]") {
  small_quorum all;
  for (const std::size_t each : {0U, 1U, 2U})
    REQUIRE_FALSE(all.core(each).found(small_quorum::first(), noon + each * minute, all.now, all.at(each)));
  // Each founder's datagrams reach only itself for a while, once it knows the others.
  const int rounds = GENERATE(0, 1, 2, 3);
  for (int i = 0; i < rounds; ++i) all.deliver_round();
  for (const std::size_t each : {0U, 1U, 2U})
    std::erase_if(all.at(each).outbox, [&](const auto& sent) { return sent.first != small_quorum::place(each); });
  const founding_ended begun = all.wait<founding_ended>(0);
  REQUIRE_FALSE(begun.error);
  CHECK(all.wait<founding_ended>(1).first == begun.first);
  CHECK(all.wait<founding_ended>(2).first == begun.first);
}

TEST_CASE("a founding that was interrupted is completed with its first time", "[replication][register][epoch]") {
  small_quorum all;
  REQUIRE_FALSE(all.core(2).found(small_quorum::first(), noon, all.now, all.at(2)));
  while (!all.at(0).disk.is_founded()) REQUIRE(all.deliver_round());
  all.stop(2);
  all.start(2);
  REQUIRE_FALSE(all.at(1).disk.is_founded());
  const founding_ended begun = all.found(1, noon + minute);
  REQUIRE_FALSE(begun.error);
  CHECK(is_about(begun.first.epoch, noon));
}

TEST_CASE("a chain that is founded with a backup begins at its time, and not as an empty one",
          "[replication][register][epoch]") {
  small_quorum all;
  view wanted = small_quorum::first();
  wanted.epoch = first_epoch_of(generation_of(noon) + 1, 0);
  const view begun = all.found(0, noon, wanted).first;
  CHECK(is_about(begun.epoch, noon));
  CHECK_FALSE(begins_empty_chain(begun));
  CHECK(all.found(1, noon, wanted).first == begun);
  CHECK(all.found(2, noon).error == errc::genesis_mismatch);
}

// --- the voters ---

TEST_CASE("a restarted process asks the voters in its file, and ignores the voters of another chain",
          "[replication][register]") {
  served_quorum all;
  all.start(1);
  all.core(1).change_voters(small_quorum::addresses({3}), all.now, all.at(1));
  CHECK(all.wait<quorum_notice>(1).level == log_level::warning);
  all.step(1, all.known);
}

TEST_CASE("questions to the former voters fail when a spare turns to others", "[replication][register]") {
  served_quorum all;
  all.core(3).use_voters(small_quorum::addresses({3}), all.now, all.at(3));
  all.core(3).ask({}, authority_read{5}, all.now, all.at(3));
  all.core(3).change_voters(small_quorum::addresses({0, 1, 2}), all.now, all.at(3));
  const auto failed = all.wait<question_failed>(3);
  CHECK(failed.id == 5);
  CHECK(failed.error == errc::outcome_unknown);
  all.step(3, all.known);
}

TEST_CASE("a founder whose vote was used before it knew the voters learns them from the chain",
          "[replication][register]") {
  small_quorum all;
  all.start(1);
  const view known = all.step(0, all.found(0, noon).first);
  REQUIRE(all.core(1).voters().empty());
  all.core(1).follow_voters(small_quorum::addresses({0, 1, 2}), all.now, all.at(1));
  all.step(1, known);
}

TEST_CASE("a voter is replaced by a spare that answers, one change at a time", "[replication][register]") {
  served_quorum all;
  const auto change = voter_change::replace(small_quorum::node(2), small_quorum::addresses({3}).front());
  all.stop(3);
  all.core(0).change_voter(1, change, all.now, all.at(0));
  CHECK(all.wait<voter_change_ended>(0).error == errc::timed_out);
  all.start(3);
  all.core(0).change_voter(2, change, all.now, all.at(0));
  all.core(0).change_voter(3, change, all.now, all.at(0));
  CHECK(all.wait<voter_change_ended>(0).error == errc::already_running);
  const auto ended = all.wait<voter_change_ended>(0);
  CHECK(ended.id == 2);
  REQUIRE_FALSE(ended.error);
  CHECK(ended.now.voters.back().id.node == small_quorum::node(3));
  CHECK(all.core(3).status().has_served);
  CHECK_FALSE(all.take<authority_answer>(0));  // the procedure's questions are not the caller's
}

TEST_CASE("a voter that has moved still asks itself after a long wait for the others", "[replication][register]") {
  served_quorum all;
  const auto change = voter_change::replace(small_quorum::node(2), small_quorum::addresses({3}).front());
  all.core(0).change_voter(1, change, all.now, all.at(0));
  REQUIRE_FALSE(all.wait<voter_change_ended>(0).error);
  for (std::size_t i = 0; i < 4; ++i) all.stop(i);
  all.at(0).port = 7500;
  all.start(0);
  all.core(0).locate_voters({{small_quorum::node(0), small_quorum::place(0).with_port(7500)}});
  for (question_id id = 2; id < 12; ++id) {
    all.core(0).ask({}, authority_read{id}, all.now, all.at(0));
    all.pass(std::chrono::seconds{1});
  }
  REQUIRE_FALSE(all.take<authority_answer>(0));
  all.start(1);
  all.core(0).ask({}, authority_read{12}, all.now, all.at(0));
  CHECK(std::holds_alternative<authority_view>(all.wait<authority_answer>(0)));
}

TEST_CASE("the votes go to any next list, but only from the planned one", "[replication][register]") {
  served_quorum all;
  const auto fresh = [](std::size_t node) { return member{{small_quorum::node(node), 0}, small_quorum::place(node)}; };
  const auto hand_over = [&](const voter_hand_over& what) {
    all.core(0).change_voter(1, what, all.now, all.at(0));
    return all.wait<voter_change_ended>(0);
  };
  const std::vector<member> first = all.known.voters;
  CHECK(hand_over({first, {}}).error == errc::invalid_argument);
  CHECK(hand_over({first, {fresh(3), fresh(3)}}).error == errc::invalid_argument);
  voter_hand_over outdated{first, {fresh(3)}};
  outdated.epoch = all.known.epoch - 1;
  CHECK(hand_over(outdated).error == errc::stale_epoch);
  const std::vector<member> single = hand_over({first, {fresh(3)}}).now.voters;
  REQUIRE(single.size() == 1);
  CHECK(hand_over({first, {fresh(1)}}).error == errc::stale_epoch);
  const std::vector<member> three = hand_over({single, {fresh(0), fresh(1), fresh(2)}}).now.voters;
  REQUIRE(three.size() == 3);
  all.stop(1);
  CHECK(hand_over({three, {three[0], three[1], fresh(3)}, 3}).error == errc::timed_out);
  CHECK_FALSE(hand_over({three, {three[0], three[1], fresh(3)}, 2}).error);
}

// --- forces ---

TEST_CASE("a forced chain begins at the time of its node, or above the known epochs if that is behind",
          "[replication][register][force][epoch]") {
  served_quorum all;
  all.stop_all_but(2);
  const std::uint64_t clock = GENERATE(noon + minute, noon - minute);
  all.core(2).force(9, all.known, small_quorum::replica(2).id, small_quorum::place(2), clock, all.now, all.at(2));
  const force_ended forced = all.end_of_force(2);
  REQUIRE_FALSE(forced.error);
  CHECK(forced.id == 9);
  const view& first = forced.begun.first;
  CHECK(first.epoch >= all.known.epoch + epoch_gap);
  CHECK(is_about(first.epoch, clock + 3'000'000) == (clock > noon));  // the voters were asked for three seconds
  CHECK(all.core(2).status().has_served);
  all.step(2, first);
}

TEST_CASE("a voter with a vote of the lost chain does not take a forced chain with the same voters for its own",
          "[replication][register][force]") {
  served_quorum all;
  const voter_state lost_vote = all.at(0).disk;
  all.stop_all_but(2);
  all.core(2).force(9, all.known, small_quorum::replica(2).id, small_quorum::place(2), noon, all.now, all.at(2));
  const std::vector<member> alone = all.end_of_force(2).begun.first.voters;
  std::vector<member> three;
  for (const std::size_t each : {0U, 1U}) {
    all.lose_disk(each);
    all.start(each);
    three.push_back({{small_quorum::node(each), 0}, small_quorum::place(each)});
  }
  three.push_back(alone.at(0));
  all.core(2).change_voter(1, voter_hand_over{alone, three}, all.now, all.at(2));
  REQUIRE_FALSE(all.wait<voter_change_ended>(2).error);

  all.stop(0);
  all.at(0).disk = lost_vote;
  all.start(0);
  all.core(0).ask({}, authority_read{5}, all.now, all.at(0));
  all.pass(std::chrono::seconds{4});
  CHECK(all.core(0).status().genesis == 0);
}

TEST_CASE("a node with a vote of the lost chain does not follow the later voters of a forced one",
          "[replication][register][force]") {
  small_quorum all{4};
  all.start(0);  // it knows no voters
  const view first = all.found(2, noon).first;
  all.stop(1);
  auto away = std::exchange(all.at(0).core, std::nullopt);
  all.core(2).force(9, first, small_quorum::replica(2).id, small_quorum::place(2), noon, all.now, all.at(2));
  all.at(2).disk = all.wait<vote_exchange>(2).next;
  all.core(2).exchanged({}, "", all.now, all.at(2));
  const std::vector<member> alone = all.wait<force_ended>(2).begun.first.voters;
  const member next{{small_quorum::node(3), 0}, small_quorum::place(3)};
  all.core(2).change_voter(1, voter_hand_over{alone, {next}}, all.now, all.at(2));
  REQUIRE_FALSE(all.wait<voter_change_ended>(2).error);

  SECTION("it has restarted with a vote that holds only the first view") {
    all.start(0);
    all.core(0).follow_voters(small_quorum::addresses({3}), all.now, all.at(0));
  }
  SECTION("its vote was first used after its start") {
    all.at(0).core = std::move(away);
    all.core(0).use_voters(small_quorum::addresses({3}), all.now, all.at(0));
  }
  all.core(0).ask({}, authority_read{5}, all.now, all.at(0));
  all.pass(std::chrono::seconds{4});
  CHECK_FALSE(all.take<authority_answer>(0));
  CHECK(all.core(0).status().genesis == 0);
}

TEST_CASE("a spare forgets the lost chain even if the forced one has the voters that it began with",
          "[replication][register][force]") {
  served_quorum all;
  all.core(3).use_voters(small_quorum::addresses({0, 1, 2}), all.now, all.at(3));
  all.step(3, all.known);
  REQUIRE(all.core(3).status().genesis != 0);
  all.core(3).change_voters(small_quorum::addresses({0, 1, 2}), all.now, all.at(3));
  CHECK(all.core(3).status().genesis == 0);
}

TEST_CASE("a force waits for a vote that is being written, unless the disk hangs", "[replication][register][force]") {
  const bool hangs = GENERATE(false, true);
  served_quorum all;
  all.stop_all_but(2);
  all.at(2).disk_hangs = true;
  all.start(2);  // it writes its vote anew
  all.core(2).force(9, all.known, small_quorum::replica(2).id, small_quorum::place(2), noon, all.now, all.at(2));
  all.pass(std::chrono::seconds{4});
  all.at(2).disk_hangs = hangs;
  CHECK(all.end_of_force(2).error == (hangs ? make_error_code(errc::busy) : std::error_code{}));
}

TEST_CASE("a force from any copy is refused while a majority answers, even if the node never used the voters",
          "[replication][register][force]") {
  served_quorum all;
  all.stop(0);
  const std::size_t at = GENERATE(2U, 3U);
  const voter_state before = all.at(at).disk;
  CHECK(all.force_copy(at, {all.known, small_quorum::replica(at), true, small_quorum::place(at)}).error ==
        errc::has_quorum);
  CHECK(all.at(at).disk.genesis == before.genesis);
}

TEST_CASE("a copy that was removed from the chain begins another one at its present address",
          "[replication][register][force]") {
  served_quorum all;
  view without = all.known;
  without.replicas.pop_back();
  without.readers.pop_back();
  without.kept_out = {small_quorum::node(2), small_quorum::node(8)};
  without = all.step(0, without);
  all.stop_all_but(2);
  all.core(2).force(9, without, small_quorum::replica(2).id, small_quorum::place(2), noon, all.now, all.at(2));
  CHECK(all.end_of_force(2).error == errc::stale_epoch);

  const member moved{{small_quorum::node(2), 77}, endpoint::v4(10, 9, 9, 9, 1)};
  const bool is_passive = GENERATE(false, true);
  const force_ended forced = all.force_copy(2, {without, moved, is_passive, small_quorum::place(2)});
  REQUIRE_FALSE(forced.error);
  const view& first = forced.begun.first;
  CHECK(first.replicas == std::vector{moved});
  CHECK(first.readers ==
        std::vector{small_quorum::replica(0).id, small_quorum::replica(1).id, moved.id, unknown_reader});
  CHECK(first.kept_out == std::vector{small_quorum::node(8)});
  CHECK(first.storage == (is_passive ? storage_mode::disk : storage_mode::syncing));
  CHECK(forced.begun.kept == "kept");
}

TEST_CASE("a node that has no vote and knows no voters begins a chain above the epoch that it has stored",
          "[replication][register][force]") {
  served_quorum all;
  const std::uint64_t stored = noon + 10 * minute;
  const force_ended forced =
      all.force_copy(3, {served_quorum::only_settings(stored), small_quorum::replica(3), true, small_quorum::place(3)});
  REQUIRE_FALSE(forced.error);
  CHECK(forced.begun.first.epoch >= stored + epoch_gap);
  CHECK(has_gate(forced.begun.first));
  CHECK(forced.begun.kept.empty());
  all.start(3);
  all.step(3, forced.begun.first);
}

TEST_CASE("the epoch and the lease of a remaining voter count for a force from an old copy",
          "[replication][register][force]") {
  served_quorum all;
  all.stop_all_but(2);
  const std::size_t at = GENERATE(2U, 3U);  // that voter's own node, or another
  all.core(at).use_voters(small_quorum::addresses({0, 1, 2}), all.now, all.at(at));
  view basis = served_quorum::only_settings(4);
  basis.lease = std::chrono::milliseconds{1};
  const force_ended forced = all.force_copy(at, {basis, small_quorum::replica(at), true, small_quorum::place(at)}, 0);
  REQUIRE_FALSE(forced.error);
  CHECK(forced.begun.first.epoch >= all.known.epoch + epoch_gap);
  CHECK(forced.begun.first.lease == all.known.lease);
}

TEST_CASE("a force from a copy of another chain, or without an address, changes nothing",
          "[replication][register][force]") {
  served_quorum all;
  all.stop_all_but(2);
  surviving_copy copy{all.known, small_quorum::replica(2), true, small_quorum::place(2)};
  SECTION("another chain") {
    ++copy.basis.chain;
  }
  SECTION("no address of the replica") {
    copy.survivor.at = {};
  }
  SECTION("no address of the voter") {
    copy.voter_at = {};
  }
  CHECK(all.force_copy(2, copy).error == errc::invalid_argument);
  CHECK(all.at(2).disk.value == all.known);
}

TEST_CASE("a voter is silent while its file is exchanged, and continues if that fails",
          "[replication][register][force]") {
  served_quorum all;
  all.stop_all_but(2);
  all.core(2).force_from_copy(9, {all.known, small_quorum::replica(2), false, small_quorum::place(2)}, noon, all.now,
                              all.at(2));
  all.pass(std::chrono::seconds{4});
  all.start(0);
  all.core(0).ask({}, authority_read{5}, all.now, all.at(0));
  CHECK(all.wait<question_failed>(0).error == errc::timed_out);
  CHECK(all.end_of_force(2, std::make_error_code(std::errc::io_error)).error == std::errc::io_error);
  all.step(0, all.known);
}

}  // namespace
}  // namespace artillery::replication
