// The check that authors of state machines run.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/check_state_machine.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "support/scratch_directory.hpp"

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
  history_id_is_data,
  random_digest,
  constant_digest,
  digest_resumes_early,
  digest_keeps_transaction,
  // of `file_machine`
  links_live_file,
  links_start_file,
  symbolic_link,
  creates_no_folder,
  load_moves,
  load_adds,
  load_links_live_file,
  load_refers_to_folder,
  load_leaves_staging,
  refuses_empty_entry,
  skips_empty_entry,
  denies_old_data,
  omits_old_data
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
    is_changed_ = true;
  }
  std::optional<bool> has_unreplicated_data() override {
    return has(flaw::history_id_is_data) ? std::optional{!now_.history.empty()} : std::nullopt;
  }
  std::optional<std::uint64_t> digest() override {
    if (has(flaw::random_digest)) return number_;
    if (has(flaw::constant_digest)) return 1;
    return has_digest_ ? std::optional{detail::hash_name(now_.text)} : std::nullopt;
  }
  std::optional<std::uint64_t> compute_digest(digest_context& context) override {
    if (has(flaw::in_memory)) return digest();
    if (has(flaw::digest_resumes_early)) context.resume_applying();
    const std::optional<std::uint64_t> fixed = digest();
    context.resume_applying();
    if (is_in_transaction_) throw std::runtime_error{"locked"};
    is_in_transaction_ = has(flaw::digest_keeps_transaction);
    context.report_progress();
    is_in_transaction_ = false;
    return fixed;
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

namespace fs = std::filesystem;

std::string word_in(const fs::path& file) {
  std::string word;
  std::ifstream{file} >> word;
  return word;
}

/// Ships its log: each entry is its own index, and is appended to the file `log`. The file `base` never changes.
class file_machine final : public state_machine {
public:
  file_machine(flaw which, fs::path folder, const char* base) : flaw_{which}, own_{std::move(folder)} {
    if (fs::create_directory(own_)) std::ofstream{own_ / "base"} << base;
    std::ofstream{own_ / "starts", std::ios::app} << '+';
  }

  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    for (const committed_entry& each : entries) {
      results.emplace_back(word_in(own_ / "base"));
      if (each.data.empty() && has(flaw::skips_empty_entry)) continue;
      const std::string next = std::to_string(last_applied() + 1);
      if (each.data.empty() ? has(flaw::refuses_empty_entry) : each.data.text() != next)
        throw std::runtime_error{"not the next batch"};
      std::ofstream{own_ / "log", std::ios::app} << next;
    }
  }
  std::uint64_t last_applied() override { return word_in(own_ / "log").size(); }
  bool sync() override { return true; }
  std::optional<bool> has_unreplicated_data() override {
    return word_in(own_ / "base") == "old" && !has(flaw::denies_old_data);
  }
  void write_snapshot(snapshot_writer& out) override {
    const fs::path to = out.folder();
    if (has(flaw::creates_no_folder)) return;
    fs::create_directories(to / "tables");
    fs::copy(own_ / "base", to / "tables/base", has(flaw::symbolic_link) ? symlink : link);
    fs::copy(own_ / "log", to / "log", has(flaw::links_live_file) ? link : copy);
    fs::copy(own_ / "starts", to / "starts", has(flaw::links_start_file) ? link : copy);
  }
  void load_snapshot(std::uint64_t /*index*/, snapshot_reader& in) override {
    const fs::path from = in.folder();
    if (has(flaw::load_leaves_staging)) fs::copy(from / "log", own_ / "staged");
    fs::remove(own_ / "log");
    fs::copy(from / "log", own_ / "log", has(flaw::load_links_live_file) ? link : copy);
    if (has(flaw::load_moves)) fs::remove(from / "log");
    if (has(flaw::load_adds)) std::ofstream{from / "LOCK"} << 1;
    if (has(flaw::omits_old_data)) return;
    fs::remove(own_ / "base");
    fs::copy(from / "tables/base", own_ / "base", has(flaw::load_refers_to_folder) ? symlink : link);
  }

private:
  static constexpr auto copy = fs::copy_options::none;
  static constexpr auto link = fs::copy_options::create_hard_links;
  static constexpr auto symlink = fs::copy_options::create_symlinks;

  [[nodiscard]] bool has(flaw which) const noexcept { return flaw_ == which; }

  flaw flaw_;
  fs::path own_;
};

/// Returns an empty text if there is no fault.
std::string first_fault_of_files(flaw which, bool adopts = true) {
  const support::scratch_directory scratch;
  const fs::path root = scratch.path();
  const auto opener = [&](const char* base) -> machine_opener {
    return
        [=](std::size_t number) { return std::make_shared<file_machine>(which, root / std::to_string(number), base); };
  };
  const machine_check_options options{.directory = root / "snapshots",
                                      .open_existing = adopts ? opener("old") : nullptr,
                                      .entries_after_adoption = {"2"}};
  fs::create_directories(options.directory);
  const std::vector<std::string> faults = check_state_machine(opener("new"), {"1", "2", "3", "4"}, options);
  CHECK(fs::is_empty(options.directory));
  return faults.empty() ? "" : faults.front();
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
      {flaw::partial_snapshot, "in an empty state machine"},
      {flaw::load_keeps_index, "in an empty state machine: last_applied is 0"},
      {flaw::load_merges, "in an older state machine"},
      {flaw::load_never_goes_back, "in a newer state machine"},
      {flaw::load_is_not_stored, "reopened after load_snapshot"},
      {flaw::resumes_early, "resumes applying"},
      {flaw::keeps_transaction, "found the disk full"},
      {flaw::sync_stores_nothing, "sync returned true"},
      {flaw::forgets_sync, "sync returns false"},
      {flaw::index_stored_early, "a reopened state machine"},
      {flaw::forgets_history_id, "a history id: stored_history_id is ''"},
      {flaw::history_id_is_data, "has_unreplicated_data: it is not false"},
      {flaw::random_digest, "the digest at index 0 differs"},
      {flaw::constant_digest, "digest never changes"}};
  for (const auto& each : cases) {
    CAPTURE(each.second);
    const std::vector<std::string> faults = faults_with(each.first, has_digest);
    REQUIRE_FALSE(faults.empty());
    CHECK_THAT(faults.front(), Catch::Contains(each.second));
  }
}

TEST_CASE("the check of a machine names the faults of a digest that resumes applying", "[machines]") {
  CHECK_THAT(faults_with(flaw::digest_resumes_early, true).at(0),
             Catch::Contains("a digest that resumes applying: the digest at index 1 differs"));
  CHECK_THAT(faults_with(flaw::digest_keeps_transaction, true).at(0), Catch::Contains("digest was cancelled"));
}

TEST_CASE("a machine that ships its log passes the check, and needs to support adoption only on request",
          "[machines]") {
  CHECK(first_fault_of_files(flaw::none) == "");
  CHECK(first_fault_of_files(flaw::refuses_empty_entry, false) == "");
}

TEST_CASE("the check of a machine names each fault of folders and adoption", "[machines]") {
  const std::vector<std::pair<flaw, std::string>> cases{
      {flaw::links_live_file, "'log' has changed. write_snapshot"},
      {flaw::links_start_file, "'starts' has changed. write_snapshot"},
      {flaw::symbolic_link, "'tables/base' is a symbolic link"},
      {flaw::creates_no_folder, "directory is missing"},
      {flaw::load_moves, "'log' is gone. load_snapshot"},
      {flaw::load_adds, "'LOCK' was added"},
      {flaw::load_links_live_file, "'log' has changed. load_snapshot"},
      {flaw::load_refers_to_folder, "directory was deleted"},
      {flaw::load_leaves_staging, "loaded again"},
      {flaw::refuses_empty_entry, "an adopted database: apply throws an exception at entry 1"},
      {flaw::skips_empty_entry, "an adopted database: last_applied is 0: expected 1"},
      {flaw::denies_old_data, "has_unreplicated_data: it is not true"},
      {flaw::omits_old_data, "an adopted database: the result of entry 2 is 'new': expected 'old'"}};
  for (const auto& [which, text] : cases) CHECK_THAT(first_fault_of_files(which), Catch::Contains(text));
}

TEST_CASE("the check of a machine needs entries and a machine", "[machines]") {
  CHECK_THAT(faults_with(flaw::none, true, {}).at(0), Catch::Contains("expected at least 2"));
  const auto faults = check_state_machine([](std::size_t) { return nullptr; }, {"a", "b"});
  CHECK_THAT(faults.at(0), Catch::Contains("no state machine"));
}

}  // namespace artillery::replication::machine_check_tests
