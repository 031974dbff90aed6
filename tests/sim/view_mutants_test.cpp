// Mutants of mutant.hpp that cause harm only in one order of events, which few seeds draw, if any. Each test runs this
// order step by step, with and without the mutant. In most of them "1" is overwritten by "2", and a replica still
// returns "1".
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "catch.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/simulated_healing_chain.hpp"
#include "sim/planting.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::mutation;

namespace {

using delay = simulated_healing_chain::delay;
constexpr duration at_once{};

/// Whether this proposes a view with more replicas.
bool promotes(const simulated_healing_chain::question& asked, const replication::view& now) {
  const auto* cas = std::get_if<replication::authority_cas>(&asked);
  return cas != nullptr && cas->next.replicas.size() > now.replicas.size();
}

bool has_lease(simulated_healing_chain& chain, std::size_t node) {
  return chain.replica(node).published().lease_until > chain.world.local_time(chain.host(node));
}

bool follows(simulated_healing_chain& chain, std::size_t node, std::uint64_t epoch) {
  return chain.world.run_until([&] { return chain.replica(node).core().in_force().epoch >= epoch; }, 5s);
}

/// The chain is 0, 1, and 2 joins. The tail 1 freezes for this, and loses contact with the authority. Replica 2 commits
/// and shows the writes that 1 receives meanwhile. Then 2 is dropped, and 1 is the tail again in the next view that it
/// receives. Returns what 1 reads while the gate for 2 lasts, or after it.
std::string read_at_a_tail_that_was_frozen() {
  simulated_healing_chain chain{{.length = 2, .spares = 1, .wanted = 3, .runs_for = 0s}};
  bool is_frozen = false;
  bool one_hears = true;
  bool two_hears = true;
  chain.on_question = [&](std::size_t node, const auto& asked) -> delay {
    if ((node == 1 && !one_hears) || (node == 2 && !two_hears)) return std::nullopt;
    if (promotes(asked, chain.newest())) {
      is_frozen = true;
      one_hears = false;  // nor does it receive the result of this proposal
      two_hears = false;
    }
    return at_once;
  };
  chain.on_answer = [&](std::size_t node, const auto&) -> delay {
    const bool hears = node == 0 || (node == 1 ? one_hears : two_hears);
    return hears ? delay{at_once} : std::nullopt;
  };
  chain.put("k", "1");
  REQUIRE(chain.world.run_until([&] { return is_frozen; }, 5s));
  const std::uint64_t last = chain.replica(0).core().log().last_seq() + 1;
  (void)chain.begin_put("k", "2");
  REQUIRE(chain.world.run_until([&] { return chain.replica(2).core().log().last_seq() == last; }, 5s));
  REQUIRE(chain.order() == std::vector<std::size_t>{0, 1, 2});
  REQUIRE(chain.replica(1).core().opening().is_frozen());
  two_hears = true;
  REQUIRE(chain.world.run_until([&] { return chain.replica(2).core().status().commit == last; }, 5s));
  REQUIRE(chain.world.run_until([&] { return has_lease(chain, 2); }, 5s));
  REQUIRE(chain.read_within("k", 2) == "2");
  REQUIRE(chain.replica(1).core().status().commit == last - 1);

  two_hears = false;
  chain.world.isolate(chain.host(2));
  const std::uint64_t epoch = chain.newest().epoch;
  REQUIRE(follows(chain, 0, epoch));
  chain.say_failed(0, 2);
  REQUIRE(chain.world.run_until([&] { return chain.newest().epoch == epoch + 1; }, 5s));
  REQUIRE(chain.order() == std::vector<std::size_t>{0, 1});
  one_hears = true;
  REQUIRE(follows(chain, 1, epoch + 1));
  return chain.read("k", 1);
}

/// The chain is 0, 1, 2, and 3 joins. The head is cut off and dropped, and 3 is promoted before the head's lease ends.
/// Returns what the old head reads after the chain with 3 has acknowledged another write.
std::optional<std::string> read_behind_an_append() {
  simulated_healing_chain chain{{.length = 3, .spares = 1, .wanted = 4, .lease = 1s, .runs_for = 0s}};
  bool is_cut_off = false;
  chain.on_question = [&](std::size_t node, const auto& asked) -> delay {
    if (node == 0 && is_cut_off) return std::nullopt;
    if (is_cut_off || !promotes(asked, chain.newest())) return at_once;
    is_cut_off = true;
    return std::nullopt;  // this proposal is lost, and another replica's is chosen
  };
  chain.put("k", "1");
  REQUIRE(chain.world.run_until([&] { return is_cut_off; }, 5s));
  // The tail has answered the write, so the head may not know of its commit yet.
  REQUIRE(chain.world.run_until([&] { return chain.replica(0).core().log().empty(); }, 5s));
  chain.world.isolate(chain.host(0));
  chain.say_failed(1, 0);
  REQUIRE(chain.world.run_until([&] { return chain.order() == std::vector<std::size_t>{1, 2, 3}; }, 5s));
  REQUIRE(has_lease(chain, 0));
  REQUIRE(follows(chain, 1, chain.newest().epoch));
  REQUIRE(follows(chain, 3, chain.newest().epoch));
  REQUIRE(chain.read("k", 1) == "1");  // so that the client learns of the new head
  chain.put("k", "2");
  return chain.read_within("k", 0);
}

/// The chain is 0, 1, and no replica has held a lease for a while. The tail asks the voters to confirm this, and drops
/// the head. In between, an earlier request of the head is answered, which gives it a lease. Returns what the head
/// reads after 1 has acknowledged another write.
std::optional<std::string> read_behind_an_early_end() {
  simulated_healing_chain chain{{.length = 2, .authority_timeout = 60ms}};
  bool are_cut_off = true;
  bool has_asked = false;
  bool one_proposes = false;
  chain.put("k", "1");
  const std::uint64_t epoch = chain.newest().epoch;
  chain.on_answer = [&](std::size_t node, const auto& told) -> delay {
    // This answer arrives after the result of the proposal.
    return node == 1 && std::holds_alternative<replication::authority_quieted>(told) ? 30ms : at_once;
  };
  chain.on_question = [&](std::size_t node, const auto& asked) -> delay {
    if (node == 0 && has_asked) return std::nullopt;
    if (node == 1 && std::holds_alternative<replication::authority_cas>(asked)) return 15ms;
    // A read would end the proposal.
    if (node == 1 && std::holds_alternative<replication::authority_read>(asked)) return std::nullopt;
    if (are_cut_off) return std::nullopt;
    if (node != 0 || !std::holds_alternative<replication::authority_renew>(asked)) {
      return one_proposes ? delay{at_once} : std::nullopt;
    }
    has_asked = true;
    return 8ms;
  };
  chain.world.run_for(1s);
  are_cut_off = false;
  REQUIRE(chain.world.run_until([&] { return has_asked; }, 1s));
  chain.world.isolate(chain.host(0));
  one_proposes = true;
  chain.say_failed(1, 0);
  REQUIRE(follows(chain, 1, epoch + 1));
  REQUIRE(has_lease(chain, 0));
  REQUIRE(chain.read("k", 1) == "1");
  chain.put("k", "2");
  return chain.read_within("k", 0);
}

/// The chain is 0, 1, 2. The head is cut off and dropped, and the tail 2 learns of this later than 1. Returns what the
/// old head reads after 1 has acknowledged another write.
std::optional<std::string> read_before_the_tail_hears() {
  simulated_healing_chain chain{{.length = 3, .authority_timeout = 60ms}};
  chain.put("k", "1");
  chain.world.run_for(5ms);  // until the object is clean at the head
  const std::uint64_t epoch = chain.newest().epoch;
  chain.on_question = [](std::size_t node, const auto&) -> delay { return node == 0 ? std::nullopt : delay{at_once}; };
  chain.on_answer = [](std::size_t node, const auto&) -> delay { return node == 2 ? 30ms : at_once; };
  chain.world.isolate(chain.host(0));
  chain.say_failed(1, 0);
  REQUIRE(follows(chain, 1, epoch + 1));
  REQUIRE(chain.replica(2).core().in_force().epoch == epoch);
  REQUIRE(chain.read("k", 1) == "1");
  REQUIRE(has_lease(chain, 0));
  chain.put("k", "2");
  return chain.read_within("k", 0);
}

/// The chain is 0. It appends 1, but never learns that this view was chosen. Then the voters are lost, and a new chain
/// is forced at 0. Replica 1 still has a lease of the lost chain. Returns what it reads after 0 has acknowledged
/// another write.
std::optional<std::string> read_beside_a_forced_chain() {
  simulated_healing_chain chain{{.length = 1, .spares = 1, .wanted = 2, .lease = 1s, .runs_for = 0s}};
  bool zero_hears = true;
  bool one_hears = true;
  chain.on_question = [&](std::size_t node, const auto& asked) -> delay {
    if (node == 0 && promotes(asked, chain.newest())) zero_hears = false;
    return node == 0 || one_hears ? delay{at_once} : std::nullopt;
  };
  chain.on_answer = [&](std::size_t node, const auto&) -> delay {
    return node == 0 && !zero_hears ? std::nullopt : delay{at_once};
  };
  chain.put("k", "1");
  REQUIRE(chain.world.run_until([&] { return chain.order() == std::vector<std::size_t>{0, 1}; }, 5s));
  REQUIRE(chain.replica(0).core().in_force().replicas.size() == 1);
  REQUIRE(follows(chain, 1, chain.newest().epoch));
  REQUIRE(chain.world.run_until([&] { return has_lease(chain, 1); }, 5s));
  one_hears = false;
  chain.world.isolate(chain.host(1));
  chain.force(0);
  zero_hears = true;
  REQUIRE(follows(chain, 0, chain.newest().epoch));
  REQUIRE(chain.read("k", 0) == "1");
  chain.put("k", "2");
  return chain.read_within("k", 1);
}

/// The chain is 0, 1, with disks. The head's disk stalls during a write, and the tail fails. Returns whether the head
/// opens, so that it shows a write that only the lost disk has.
bool opens_before_its_disk() {
  simulated_healing_chain chain{{.length = 2, .sync_takes_max = 2ms}};
  chain.put("k", "1");
  chain.hold_back(0, true);
  (void)chain.begin_put("k", "2");
  chain.world.run_for(50ms);
  chain.crash(1);
  REQUIRE(chain.world.run_until([&] { return chain.order() == std::vector<std::size_t>{0}; }, 5s));
  chain.world.run_for(2s);
  return chain.has_opened(0);
}

/// The chain is 0, 1, with disks. The tail's disk stalls during `writes`, and also after the tail has restarted. The
/// tail finds some of the writes, which may not be durable. Returns whether it is in the chain again nevertheless.
bool is_appended_with_what_it_read(int writes, std::uint64_t disks) {
  simulated_healing_chain chain{{.length = 2, .sync_takes_max = 2ms, .disks_seed = disks}};
  chain.put("k", "1");
  chain.hold_back(1, true);
  for (int i = 0; i < writes; ++i) (void)chain.begin_put("k", "2");
  chain.world.run_for(50ms);
  chain.crash(1);
  chain.restart(1);
  chain.world.run_for(5s);
  return chain.order().size() == 2;
}

/// Number of runs in which it is. How many writes it finds is random, and it receives those that it lacks.
int times_appended_with_what_it_read() {
  int times = 0;
  for (std::uint64_t disks = 0; disks < 8; ++disks) {
    for (int writes = 1; writes <= 3; ++writes) times += is_appended_with_what_it_read(writes, disks) ? 1 : 0;
  }
  return times;
}

/// The chain is 0, 1, 2. It does not wait for disks, since 2 has none. The disk of 0 stalls during a write, and all
/// replicas fail. Returns whether 0 restarts the chain without this write.
bool restarts_without_a_write() {
  simulated_healing_chain chain{{.length = 3, .sync_takes_max = 2ms, .adapt = [](std::size_t node, auto&, auto& how) {
                                   how.is_older = node == 2;
                                 }}};
  chain.put("k", "1");
  chain.world.run_for(1s);
  chain.hold_back(0, true);
  chain.put("k", "2");
  for (const std::size_t each : {0U, 1U, 2U}) chain.crash(each);
  chain.disk(0).hold_back(false);
  chain.restart(0);
  chain.world.run_for(5s);
  return chain.has_opened(0);
}

/// The chain is 0, 1, 2, with disks. The disk of 1 stalls during `writes`, so that 1 restarts without some of them, cut
/// off from the others. The tail has them, and drops the head. Returns whether 1 then leads the tail.
bool leads_who_holds_more(int writes) {
  simulated_healing_chain chain{{.length = 3, .sync_takes_max = 2ms}};
  chain.put("k", "1");
  const std::uint64_t epoch = chain.newest().epoch;
  chain.hold_back(1, true);
  for (int i = 0; i < writes; ++i) (void)chain.begin_put("k", "2", 100ms);
  chain.world.run_for(50ms);
  chain.crash(1);
  chain.world.isolate(chain.host(1));
  chain.hold_back(1, false);
  chain.restart(1);
  chain.say_failed(2, 0);
  REQUIRE(chain.world.run_until([&] { return chain.newest().epoch > epoch; }, 5s));
  REQUIRE(chain.order() == std::vector<std::size_t>{1, 2});
  chain.world.heal();
  const auto leads = [&] {
    const auto& middle = chain.replica(1).core();
    return middle.status().role == replication::role::head &&
           middle.log().last_seq() < chain.replica(2).core().log().last_seq();
  };
  return chain.world.run_until(leads, 1s);
}

/// Number of runs in which it does. How many writes 1 lacks is random.
int times_it_leads_who_holds_more() {
  int times = 0;
  for (int writes = 1; writes <= 8; ++writes) times += leads_who_holds_more(writes) ? 1 : 0;
  return times;
}

}  // namespace

TEST_CASE("mutant: a new tail that opens before its disk has synced exposes writes that a power failure can lose",
          "[sim][views][mutants]") {
  CHECK_FALSE(opens_before_its_disk());
  const planting mistake{mutation::opens_with_held};
  CHECK(opens_before_its_disk());
}

TEST_CASE("mutant: a replica that restarts a chain that did not wait for its disk loses an acknowledged write",
          "[sim][views][mutants]") {
  CHECK_FALSE(restarts_without_a_write());
  const planting mistake{mutation::counts_any_disk};
  CHECK(restarts_without_a_write());
}

TEST_CASE("mutant: a restarted replica rejoins the chain with writes that its disk has not synced",
          "[sim][views][mutants]") {
  CHECK(times_appended_with_what_it_read() == 0);
  const planting mistake{mutation::trusts_what_it_read};
  CHECK(times_appended_with_what_it_read() > 0);
}

TEST_CASE("mutant: a restarted replica that follows a later view becomes head with fewer writes than the tail",
          "[sim][views][mutants]") {
  CHECK(times_it_leads_who_holds_more() == 0);
  const planting mistake{mutation::restarted_takes_part};
  CHECK(times_it_leads_who_holds_more() > 0);
}

TEST_CASE("mutant: a tail that was frozen for an append answers too early, and a read returns a stale value",
          "[sim][views][mutants]") {
  CHECK(read_at_a_tail_that_was_frozen() == "2");
  const planting mistake{mutation::right_kept_while_frozen};
  CHECK(read_at_a_tail_that_was_frozen() == "1");
}

TEST_CASE("mutant: a forced chain that ignores unknown leases lets a replica of the old chain return a stale value",
          "[sim][views][mutants]") {
  CHECK(read_beside_a_forced_chain() == std::nullopt);
  const planting mistake{mutation::forced_knows_all_readers};
  CHECK(read_beside_a_forced_chain() == "1");
}

TEST_CASE("mutant: an appended tail that does not wait for old leases lets the former head return a stale value",
          "[sim][views][mutants]") {
  CHECK(read_behind_an_append() == std::nullopt);
  const planting mistake{mutation::append_without_gate};
  CHECK(read_behind_an_append() == "1");
}

TEST_CASE("mutant: lease reports from before a view was chosen let the former head return a stale value",
          "[sim][views][mutants]") {
  CHECK(read_behind_an_early_end() == std::nullopt);
  const planting mistake{mutation::early_before_adoption};
  CHECK(read_behind_an_early_end() == "1");
}

TEST_CASE("mutant: a tail that accepts records of a newer epoch than its own lets the former head read a stale value",
          "[sim][views][mutants]") {
  CHECK(read_before_the_tail_hears() == std::nullopt);
  const planting mistake{mutation::takes_other_epochs};
  CHECK(read_before_the_tail_hears() == "1");
}
