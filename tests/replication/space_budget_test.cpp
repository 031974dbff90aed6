#include "replication/chain/space_budget.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "log/snapshot/snapshot_limit.hpp"
#include "replication/chain/disk_space.hpp"

namespace artillery::replication {
namespace {

/// One file system of 150 units with the replicas of several chains, which take steps in random order. They decide with
/// the production code. A replica sees the budget only when it measures, or when the budget has news.
class budgeted_disk {
public:
  static constexpr std::uint64_t unit = 1024;
  enum class load : std::uint8_t { none, adds, overwrites };
  enum class mutation : std::uint8_t { none, ignores_others, ignores_engine };

  /// With an odd seed, the replicas have engines.
  explicit budgeted_disk(std::uint64_t seed, mutation mutant = mutation::none)
      : random_{seed}, mutant_{mutant}, has_engines_{seed % 2 == 1}, replicas_(1 + seed / 2 % 6) {
    for (std::size_t i = 0; i < replicas_.size(); ++i) measure(i);
  }

  void run(load writes, int steps) {
    for (int i = 0; i < steps; ++i) step(random_.below(replicas_.size()), writes);
  }
  [[nodiscard]] bool fills() {
    for (int i = 0; i < 200 && full() != replicas_.size(); ++i) run(load::adds, 50);
    return full() == replicas_.size();
  }
  [[nodiscard]] bool takes_writes_again() {
    const auto has_room = [](const replica& each) { return each.space.room() != 0; };
    for (int i = 0; i < 50 && !std::ranges::all_of(replicas_, has_room); ++i) run(load::none, 50);
    return std::ranges::all_of(replicas_, has_room);
  }
  void erase_a_fifth() {
    for (std::size_t i = 0; i < replicas_.size(); ++i) {
      replicas_[i].data -= replicas_[i].data / 5;
      replicas_[i].space.note_record(true);
      measure(i);
    }
  }
  [[nodiscard]] std::uint64_t data() const {
    std::uint64_t sum = 0;
    for (const replica& each : replicas_) sum += each.data;
    return sum;
  }

  std::uint64_t size = 150 * unit;
  bool has_overflowed = false;
  bool was_full = false;

private:
  struct replica {
    disk_space space;
    std::uint64_t data = 0;
    std::uint64_t log = 0;
    std::uint64_t copy = 0;
    std::optional<std::uint64_t> copied;  // of the copy in progress
    std::uint64_t replaced = 0;           // what that copy frees
    engine_usage engine;
    std::uint64_t compacts_to = 0;
    std::uint64_t compacts_from = 0;
    bool has_news = false;
  };

  [[nodiscard]] std::size_t full() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(replicas_, [](const replica& each) { return each.space.is_full(); }));
  }

  void step(std::size_t index, load writes) {
    replica& own = replicas_[index];
    now_ += std::chrono::milliseconds{2};
    if (std::exchange(own.has_news, false)) has_engines_ ? measure(index) : decide(index);
    const bool takes_write = writes != load::none && own.space.room() != 0;
    if (takes_write) {
      const std::uint64_t weight = 1 + random_.below(unit);
      own.log += weight;
      if (writes == load::adds) own.data += weight;
      if (has_engines_) own.engine.unwritten += weight;
      own.space.note_record(false);
    }
    if (own.engine.is_compacting) compact(own);
    const bool copies = own.copied.has_value();
    if (copies) has_engines_ ? sync(own) : copy(own);
    const bool polls = own.space.is_tight() && random_.below(50) == 0;
    if (own.space.take_measurement(now_) || takes_write || copies || polls) measure(index);
  }

  void copy(replica& own) {
    const std::uint64_t piece = std::min(4 * unit, excess_of(own.data, *own.copied));
    *own.copied += piece;
    own.log += piece;
    own.space.copy_grows(piece);
    note_use();
    if (*own.copied >= own.data) end_copy(own);
  }
  void sync(replica& own) {
    own.engine.files += std::exchange(own.engine.unwritten, 0);
    note_use();
    own.engine.is_compacting = own.engine.is_compacting || own.space.reclaims_engine() || random_.below(4) == 0;
    end_copy(own);
  }
  static void end_copy(replica& own) {
    own.log -= own.replaced;
    own.copy = *std::exchange(own.copied, std::nullopt);
    own.space.copy_ends(true);
  }
  /// The engines share one thread for this, as those of RocksDB do.
  void compact(replica& own) {
    if (own.engine.copied == 0) {
      if (std::ranges::any_of(replicas_, [](const replica& each) { return each.engine.copied != 0; })) return;
      own.compacts_from = own.engine.files;
      own.compacts_to = std::min(own.engine.files, own.data);
    }
    own.engine.copied = std::min(own.engine.copied + 4 * unit, own.compacts_to);
    note_use();
    if (own.engine.copied < own.compacts_to) return;
    own.engine.files -= own.compacts_from - std::exchange(own.engine.copied, 0);
    own.engine.is_compacting = false;
  }

  std::uint64_t note_use() {
    std::uint64_t used = 0;
    for (const replica& each : replicas_) used += each.log + each.engine.files + each.engine.copied;
    has_overflowed = has_overflowed || used > size;
    return used;
  }
  void measure(std::size_t index) {
    const replica& own = replicas_[index];
    budget_.measured(
        index, {.log = own.log, .copy = own.copy, .free = excess_of(size, note_use()), .unit = unit, .taken_at = now_});
    decide(index);
  }
  void decide(std::size_t index) {
    replica& own = replicas_[index];
    disk_usage usage = budget_.usage_of(index);
    if (mutant_ == mutation::ignores_others) usage.others = {};
    if (has_engines_ && mutant_ != mutation::ignores_engine) {
      usage.engine = own.engine;
      usage.engine.objects = usage.engine.copy = own.data + 1;
      usage.engine.garbage = excess_of(own.engine.files + own.engine.unwritten, own.data);
    }
    own.space.measured(usage);
    if (own.copied && !own.space.copy_fits()) {
      own.copied.reset();
      own.space.copy_ends(false);
    }
    own.space.update({has_engines_ ? 0 : own.data}, now_);
    was_full = was_full || own.space.is_full();
    if (own.space.wants_copy()) {
      own.space.copy_begins();
      own.copied = 0;
      own.replaced = own.log;
    }
    budget_.claim(index, own.space.claim());
    if (!budget_.take_news()) return;
    for (replica& each : replicas_) each.has_news = true;
  }

  detail::random random_;
  mutation mutant_;
  bool has_engines_;
  std::vector<replica> replicas_;
  space_budget budget_;
  time_point now_{};
};

bool survives_being_full(budgeted_disk disk) {
  for (int round = 0; round < 3; ++round) {
    if (!disk.fills() || disk.data() < disk.size * 2 / 5) return false;
    if (round == 1) {
      disk.size += 20 * budgeted_disk::unit;
    } else {
      disk.erase_a_fifth();
    }
    if (!disk.takes_writes_again()) return false;
  }
  return !disk.has_overflowed;
}

constexpr std::uint64_t budget_seeds = 24;

}  // namespace

TEST_CASE("chains that fill one disk take writes again after erasures or with more space", "[replication][space]") {
  for (std::uint64_t seed = 0; seed < budget_seeds; ++seed) {
    CAPTURE(seed);
    CHECK(survives_being_full(budgeted_disk{seed}));
  }
}

TEST_CASE("a replica that ignores other chains or its engine overruns the disk", "[replication][space]") {
  const auto mutant = GENERATE(budgeted_disk::mutation::ignores_others, budgeted_disk::mutation::ignores_engine);
  std::uint64_t seed = 0;
  while (seed < budget_seeds && survives_being_full(budgeted_disk{seed, mutant})) ++seed;
  CHECK(seed < budget_seeds);
}

TEST_CASE("overwriting a third of a shared disk never makes it full", "[replication][space]") {
  for (std::uint64_t seed = 0; seed < budget_seeds; ++seed) {
    CAPTURE(seed);
    budgeted_disk disk{seed};
    while (disk.data() < disk.size / 3 && !disk.was_full) disk.run(budgeted_disk::load::adds, 1);
    disk.run(budgeted_disk::load::overwrites, 1500);
    CHECK_FALSE(disk.was_full);
    CHECK_FALSE(disk.has_overflowed);
  }
}

TEST_CASE("of two copies that begin at once, the later one yields", "[replication][space]") {
  space_budget budget;
  budget.claim(2, {.copy = 50, .copied = 10, .is_copying = true});
  budget.claim(1, {.copy = 30, .is_copying = true});
  CHECK(budget.usage_of(2).others.ahead == 0);
  CHECK(budget.usage_of(1).others.ahead == 40);
  CHECK(budget.take_news());
  CHECK_FALSE(budget.take_news());
  budget.close(2);
  CHECK(budget.take_news());
  CHECK(budget.usage_of(1).others.ahead == 0);
}

TEST_CASE("of two learners on a disk with room for one, the later one yields", "[replication][space]") {
  constexpr std::uint64_t data = 400;
  space_budget budget;
  const auto suits = [&budget](space_budget::account who) {
    budget.measured(who, {.free = 1200, .unit = 1});
    disk_space space;
    space.measured(budget.usage_of(who));
    return space.suits_new_copy(data);
  };
  CHECK(suits(1));
  budget.claim(2, {.incoming = data});
  CHECK_FALSE(suits(1));
  budget.claim(1, {.incoming = data});
  CHECK_FALSE(suits(1));
  CHECK(suits(2));
  budget.claim(2, {});
  CHECK(suits(1));
}

TEST_CASE("the root writes on a disk that is full for the data chains", "[replication][space]") {
  const bool is_root = GENERATE(false, true);
  disk_space space;
  space.measured(
      {.free = 40, .unit = 1, .others = {.count = 2, .used = 80, .largest_copy = 40}, .has_priority = is_root});
  for (const int second : {0, 1}) space.update({0}, time_point{std::chrono::seconds{second}});
  CHECK(space.is_full() == !is_root);
}

TEST_CASE("a node with a full engine may return when the chain's data has shrunk", "[replication][space]") {
  disk_space space;
  space.measured({.free = 75, .unit = 1, .engine = {.objects = 140, .files = 70, .copy = 70}});
  space.update({0}, {});
  CHECK_FALSE(space.suits(140));
  CHECK(space.suits(100));
}

TEST_CASE("a snapshot for another node leaves room, and is not repeated until there is more", "[replication][space]") {
  machines::snapshot_limit limit;
  const auto largest = [&limit](std::uint64_t free, bool replaces_journal) {
    std::uint64_t size = 0;
    while (limit.admits(size, replaces_journal, {.free = free - size, .unit = 1, .others = {.largest_copy = 20}}))
      ++size;
    return size;
  };
  CHECK(largest(160, false) == 110);
  for (std::uint32_t i = 0; i < machines::snapshot_limit::refusals_max; ++i) CHECK(largest(160, false) == 0);
  CHECK(largest(160, false) == 110);  // the state may have shrunk
  CHECK(largest(320, false) == 240);
  CHECK(largest(320, true) == 310);
}

}  // namespace artillery::replication
