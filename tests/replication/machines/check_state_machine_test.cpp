// The check that authors of state machines run.
#include <algorithm>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/check_state_machine.hpp"
#include "base/random.hpp"
#include "catch.hpp"

namespace artillery::replication::machine_check_tests {
namespace {

enum class flaw {
  none,
  in_memory,
  shared_data,
  throws,
  random_result,
  marks_groups,
  one_result,
  counts_calls,
  snapshot_consumes,
  partial_snapshot,
  load_keeps_index,
  load_merges,
  load_never_goes_back,
  load_is_not_stored,
  resumes_early,
  keeps_transaction,
  sync_stores_nothing,
  forgets_sync,
  index_stored_early,
  forgets_history_id,
  random_digest,
  constant_digest
};

struct text_state {
  std::string text;
  std::uint64_t index = 0;
  std::string history;
};

/// Appends each entry to a text, and returns that text.
class flawed_machine final : public state_machine {
public:
  flawed_machine(flaw which, text_state& disk, std::size_t number, bool has_digest)
      : flaw_{which}, disk_{disk}, now_{disk}, number_{number}, has_digest_{has_digest} {}

  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    if (is_in_transaction_) throw std::runtime_error{"locked"};
    if (has(flaw::marks_groups)) now_.text += '|';
    for (const committed_entry& each : entries) {
      if (has(flaw::throws) && each.index == 3) throw std::runtime_error{"bad entry"};
      now_.text += each.data.text();
      results.emplace_back(has(flaw::random_result) ? std::to_string(number_) : now_.text);
    }
    if (has(flaw::one_result)) results.resize(1);
    now_.index = has(flaw::counts_calls) ? now_.index + 1 : entries.back().index;
    if (has(flaw::index_stored_early)) disk_.index = now_.index;
    is_changed_ = true;
  }
  std::uint64_t last_applied() override { return now_.index; }
  void write_snapshot(snapshot_writer& out) override {
    if (has(flaw::resumes_early)) out.resume_applying();
    const std::string fixed = now_.text.substr(has(flaw::partial_snapshot) ? 1 : 0);
    if (has(flaw::snapshot_consumes)) now_.text.clear();
    out.resume_applying();
    is_in_transaction_ = has(flaw::keeps_transaction);
    out.write_text(fixed);
    is_in_transaction_ = false;
  }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override {
    if (has(flaw::load_never_goes_back) && index < now_.index) return;
    if (!has(flaw::load_merges)) now_.text.clear();
    now_.text += in.read_text();
    if (!has(flaw::load_keeps_index)) now_.index = index;
    is_changed_ = !has(flaw::load_is_not_stored);
  }
  bool sync() override {
    if (has(flaw::in_memory)) return false;
    if (is_changed_ && !has(flaw::sync_stores_nothing)) disk_ = now_;
    return !has(flaw::forgets_sync);
  }
  std::optional<std::string> stored_history_id() override { return now_.history; }
  void store_history_id(const std::string& id) override {
    if (!has(flaw::forgets_history_id)) now_.history = id;
  }
  std::optional<std::uint64_t> digest() override {
    if (has(flaw::random_digest)) return number_;
    if (has(flaw::constant_digest)) return 1;
    return has_digest_ ? std::optional{detail::hash_name(now_.text)} : std::nullopt;
  }

private:
  [[nodiscard]] bool has(flaw which) const noexcept { return flaw_ == which; }

  flaw flaw_;
  text_state& disk_;
  text_state now_;
  std::size_t number_;
  bool has_digest_;
  bool is_changed_ = false;
  bool is_in_transaction_ = false;
};

std::vector<std::string> faults_with(flaw which, bool has_digest,
                                     const std::vector<bytes>& entries = {"a", "b", "", "c", "d", "e"}) {
  std::map<std::size_t, text_state> disks;
  const auto open = [&](std::size_t number) {
    return std::make_unique<flawed_machine>(which, disks[which == flaw::shared_data ? 0 : number], number, has_digest);
  };
  return check_state_machine(open, entries);
}

}  // namespace

TEST_CASE("correct machines in memory and on disk pass their check", "[machines]") {
  const bool has_digest = GENERATE(false, true);
  for (const flaw each : {flaw::none, flaw::in_memory}) {
    CHECK(faults_with(each, has_digest) == std::vector<std::string>{});
    CHECK(faults_with(each, has_digest, {"a", "b"}) == std::vector<std::string>{});
  }
}

TEST_CASE("the check of a machine names each fault", "[machines]") {
  const bool has_digest = GENERATE(false, true);
  const std::vector<std::pair<flaw, std::string>> cases{
      {flaw::shared_data, "its own, empty data"},
      {flaw::throws, "at entry 3: bad entry"},
      {flaw::random_result, "the same entries: the result of entry 1 is '1': expected '0'"},
      {flaw::marks_groups, "entries in groups: the result"},
      {flaw::one_result, "1 results for 6 entries"},
      {flaw::counts_calls, "last_applied is 1: expected 6"},
      {flaw::snapshot_consumes, "must not change the state"},
      {flaw::partial_snapshot, "in an empty machine"},
      {flaw::load_keeps_index, "in an empty machine: last_applied is 0"},
      {flaw::load_merges, "in an older machine"},
      {flaw::load_never_goes_back, "in a newer machine"},
      {flaw::load_is_not_stored, "reopened after load_snapshot"},
      {flaw::resumes_early, "resumes applying"},
      {flaw::keeps_transaction, "found the disk full"},
      {flaw::sync_stores_nothing, "sync returned true"},
      {flaw::forgets_sync, "sync returns false"},
      {flaw::index_stored_early, "a reopened machine"},
      {flaw::forgets_history_id, "a history id: stored_history_id is ''"},
      {flaw::random_digest, "the digest at index 0 differs"},
      {flaw::constant_digest, "digest never changes"}};
  for (const auto& each : cases) {
    CAPTURE(each.second);
    const std::vector<std::string> faults = faults_with(each.first, has_digest);
    REQUIRE_FALSE(faults.empty());
    CHECK_THAT(faults.front(), Catch::Contains(each.second));
  }
}

TEST_CASE("the check of a machine needs entries and a machine", "[machines]") {
  CHECK_THAT(faults_with(flaw::none, true, {}).at(0), Catch::Contains("expected at least 2"));
  const auto faults = check_state_machine([](std::size_t) { return nullptr; }, {"a", "b"});
  CHECK_THAT(faults.at(0), Catch::Contains("no machine"));
}

}  // namespace artillery::replication::machine_check_tests
