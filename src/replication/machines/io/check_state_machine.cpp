#include "artillery/replication/check_state_machine.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <future>
#include <optional>
#include <set>
#include <span>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "base/random.hpp"
#include "replication/machines/history_id.hpp"

namespace artillery::replication {

namespace {

/// Ends one scenario of the check.
class machine_fault final : public std::runtime_error {
public:
  explicit machine_fault(const std::string& fault, const char* own_remedy = nullptr)
      : runtime_error{fault}, remedy{own_remedy} {}

  const char* remedy;  ///< replaces that of the scenario
};

class sample_writer final : public snapshot_writer {
public:
  void write(bytes_view data) override {
    if (is_full)
      throw std::system_error{std::make_error_code(std::errc::no_space_on_device), "cannot write the snapshot"};
    written += as_text(data);
  }
  void resume_applying() override {
    if (on_resume) std::exchange(on_resume, nullptr)();
  }

  std::string written;
  bool is_full = false;
  std::function<void()> on_resume;
};

class sample_reader final : public snapshot_reader {
public:
  explicit sample_reader(bytes_view data) noexcept : unread_{data} {}

  std::size_t read(std::span<std::byte> into) override {
    const std::size_t count = std::min(into.size(), unread_.size());
    std::copy_n(unread_.begin(), count, into.begin());
    unread_ = unread_.subspan(count);
    return count;
  }

private:
  bytes_view unread_;
};

std::string history_id_sample(std::uint64_t number) {
  return machines::history_id{number, number, number, number}.text();
}

std::string quoted_result(const bytes& result) {
  constexpr std::size_t shown_max = 60;
  std::string text{"'"};
  for (const char each : result.text().substr(0, shown_max)) text += each >= ' ' && each <= '~' ? each : '?';
  return text + (result.size() > shown_max ? "...'" : "'");
}

/// The first machine gets the entries one by one. All others must repeat its results and digests.
class machine_check {
public:
  machine_check(const machine_opener& opener, const std::vector<bytes>& entries, std::uint64_t seed)
      : opener_{opener}, entries_{entries}, end_{entries.size()}, random_{seed} {}

  std::vector<std::string> run() {
    // A scenario is left out if it would only repeat the fault of an earlier one.
    const bool applies =
        passes("a new machine", "Report a bad entry in its result, and keep the index of each entry",
               [&] { apply_all(1); }) &&
        passes("a second machine with the same entries",
               "Results and digests must not depend on the time, on chance, or on addresses", [&] { apply_all(1); }) &&
        passes("entries in groups", "The outcome must not depend on how entries are grouped", [&] {
          for (const std::size_t group : {end_, std::size_t{2}, draw(2, end_)}) apply_all(group);
        });
    if (!applies) return faults_;
    if (digests_.front() && std::equal(digests_.begin() + 1, digests_.end(), digests_.begin()))
      faults_.emplace_back("digest never changes. Hash the whole state, and give entries that change it");
    const bool reopens = passes("a reopened machine", "Store the state with its index, and read both at the start",
                                [&] { check_reopening(); });
    check_snapshots(reopens);
    return faults_;
  }

private:
  struct subject {
    std::shared_ptr<state_machine> machine;
    std::size_t number = 0;
    std::size_t index = 0;
  };
  struct sample {
    std::size_t index = 0;
    std::string data;
  };

  void check_snapshots(bool reopens) {
    const bool loads = passes("a machine that writes snapshots", "write_snapshot must not change the state",
                              [&] { take_samples(); }) &&
                       passes("a snapshot in an empty machine", "A snapshot must hold the whole state", [&] {
                         for (const sample& each : samples_) load_and_finish(each, 0);
                       });
    if (!loads) return;
    const char* const replace = "load_snapshot must replace the whole state, and the index";
    const bool replaces = passes("a snapshot in an older machine", replace, [&] {
      for (const sample& each : samples_) load_and_finish(each, draw(1, std::max<std::size_t>(each.index - 1, 1)));
    });
    if (replaces) {
      passes("a snapshot in a newer machine", replace, [&] {
        for (const sample& each : samples_) load_and_finish(each, end_);
      });
    }
    if (reopens) {
      passes("a machine that is reopened after load_snapshot", "Store the loaded state with its index", [&] {
        subject loaded = open_at(0);
        load(loaded, samples_.front());
        reopen(loaded);
        advance(loaded, end_, end_);
      });
    }
    if (reopens)
      passes("a history id", "Store it with the data, and leave it out of digests and snapshots",
             [&] { check_history_id(); });
    passes("a snapshot that resumes applying",
           "Call resume_applying only when later entries cannot change the snapshot", [&] { check_resuming(); });
    passes("a machine whose snapshot found the disk full", "End transactions also if the writer throws",
           [&] { check_full_disk(); });
  }

  void apply_all(std::size_t group) {
    subject each = open_at(0);
    advance(each, end_, group);
  }

  void check_reopening() {
    subject each = open_at(0);
    for (const std::size_t index : {std::size_t{0}, draw(1, end_ - 1), end_}) {
      advance(each, index, end_);
      reopen(each);
    }
    // Without a sync, it may lose entries, but its state must match its index.
    each = open_at(draw(1, end_ - 1));
    open(each);
    each.index = static_cast<std::size_t>(std::min<std::uint64_t>(each.index, each.machine->last_applied()));
    compare(each);
    advance(each, end_, end_);
  }

  void check_history_id() {
    subject each = open_at(1);
    if (!each.machine->stored_history_id()) return;
    const auto expect = [&](const std::string& id) {
      if (const std::string found = each.machine->stored_history_id().value_or("nothing"); found != id)
        throw machine_fault{"stored_history_id is '" + found + "': expected '" + id + "'"};
    };
    expect("");
    const std::string longest = history_id_sample(UINT64_MAX);
    each.machine->store_history_id(history_id_sample(1));
    advance(each, end_, end_);
    each.machine->store_history_id(longest);
    const sample snapshot = snapshot_of(each);
    reopen(each);
    expect(each.index == 0 ? "" : longest);
    each = open_at(0);
    load(each, snapshot);
    expect("");
  }

  void take_samples() {
    subject source = open_at(0);
    for (const std::size_t index : std::set<std::size_t>{1, draw(1, end_), end_ / 2, end_ - 1, end_}) {
      advance(source, index, end_);
      samples_.push_back(snapshot_of(source));
    }
  }

  void check_resuming() {
    subject source = open_at(1);
    std::future<void> applying;  // its destructor waits
    sample_writer out;
    out.on_resume = [&] {
      applying = std::async(std::launch::async, [&] {
        advance(source, end_, end_);
        static_cast<void>(source.machine->sync());
      });
      // The machine may still hold a lock that `apply` needs. That is no fault.
      static_cast<void>(applying.wait_for(std::chrono::seconds{2}));
    };
    source.machine->write_snapshot(out);
    if (!applying.valid()) return;
    applying.get();
    compare(source);
    load_and_finish({1, out.written}, 0);
  }

  void check_full_disk() {
    subject source = open_at(end_ / 2);
    sample_writer out;
    out.is_full = true;
    try {
      source.machine->write_snapshot(out);
    } catch (...) {  // the log accepts any exception, or none
    }
    advance(source, end_ - 1, end_);
    load_and_finish(snapshot_of(source), 0);
    advance(source, end_, end_);
  }

  // --- the steps of the scenarios ---

  bool passes(const std::string& scenario, const char* remedy, const std::function<void()>& steps) {
    std::string fault;
    try {
      steps();
      return true;
    } catch (const machine_fault& found) {
      fault = found.what();
      if (found.remedy != nullptr) remedy = found.remedy;
    } catch (const std::exception& error) {
      fault = std::string{"it throws an exception: "} + error.what();
    } catch (...) {
      fault = "it throws an exception of an unknown type";
    }
    faults_.push_back(scenario + ": " + fault + ". " + remedy);
    return false;
  }

  std::size_t draw(std::size_t low, std::size_t high) { return static_cast<std::size_t>(random_.between(low, high)); }

  void open(subject& each) const {
    each.machine.reset();
    each.machine = opener_(each.number);
    if (!each.machine) throw machine_fault{"the opener returns no machine", "Return one for each number"};
    static_cast<void>(each.machine->sync());  // as the log does at its start
  }

  subject open_at(std::size_t index) {
    subject fresh{nullptr, opened_++, 0};
    open(fresh);
    if (fresh.machine->last_applied() != 0)
      throw machine_fault{"last_applied is not 0 at first", "The opener must give each number its own, empty data"};
    compare(fresh);
    advance(fresh, index, end_);
    return fresh;
  }

  void reopen(subject& each) {
    const bool is_durable = each.machine->sync();
    compare(each);
    open(each);
    const std::uint64_t kept = each.machine->last_applied();
    if (!is_durable && kept != 0)
      throw machine_fault{"it has kept its state, but sync returns false", "Let sync make it durable, and return true"};
    if (is_durable && kept < each.index) {
      throw machine_fault{"sync returned true at entry " + std::to_string(each.index) + ", but last_applied is now " +
                          std::to_string(kept)};
    }
    if (!is_durable) each.index = 0;
    compare(each);
  }

  void advance(subject& each, std::size_t to, std::size_t group) {
    while (each.index < to) {
      std::vector<committed_entry> next;
      // Copies let a sanitizer find views that outlive their entry.
      for (std::size_t i = each.index; i < to && next.size() < group; ++i)
        next.push_back({i + 1, bytes::copy(entries_[i])});
      for (const bytes& result : results_of(each, next)) {
        if (each.index == results_.size()) results_.push_back(bytes::copy(result));
        if (const bytes& expected = results_[each.index++]; result != expected) {
          throw machine_fault{"the result of entry " + std::to_string(each.index) + " is " + quoted_result(result) +
                              ": expected " + quoted_result(expected)};
        }
      }
      compare(each);
    }
  }

  static std::vector<bytes> results_of(const subject& each, const std::vector<committed_entry>& next) {
    std::vector<bytes> results;
    try {
      each.machine->apply(next, results);
    } catch (const std::exception& error) {
      const std::uint64_t index = next[std::min(results.size(), next.size() - 1)].index;
      throw machine_fault{"apply throws an exception at entry " + std::to_string(index) + ": " + error.what()};
    }
    if (results.size() == next.size()) return results;
    throw machine_fault{
        "apply adds " + std::to_string(results.size()) + " results for " + std::to_string(next.size()) + " entries",
        "Add one for each, even if it is empty"};
  }

  void compare(const subject& each) {
    if (const std::uint64_t reported = each.machine->last_applied(); reported != each.index)
      throw machine_fault{"last_applied is " + std::to_string(reported) + ": expected " + std::to_string(each.index)};
    const std::optional<std::uint64_t> digest = each.machine->digest();
    if (each.index == digests_.size()) digests_.push_back(digest);
    if (digest && digests_[each.index] && digest != digests_[each.index])
      throw machine_fault{"the digest at index " + std::to_string(each.index) +
                          " differs from that of the first machine"};
  }

  sample snapshot_of(const subject& source) {
    sample_writer out;
    source.machine->write_snapshot(out);
    compare(source);
    return {source.index, std::move(out.written)};
  }

  void load(subject& target, const sample& snapshot) {
    sample_reader in{as_bytes(snapshot.data)};
    target.machine->load_snapshot(snapshot.index, in);
    static_cast<void>(target.machine->sync());
    target.index = snapshot.index;
    compare(target);
  }

  void load_and_finish(const sample& snapshot, std::size_t target_index) {
    subject target = open_at(target_index);
    load(target, snapshot);
    advance(target, end_, end_);
  }

  const machine_opener& opener_;
  const std::vector<bytes>& entries_;
  std::size_t end_;
  detail::random random_;
  std::size_t opened_ = 0;
  std::vector<bytes> results_;
  std::vector<std::optional<std::uint64_t>> digests_;  // by index, from 0 on
  std::vector<sample> samples_;
  std::vector<std::string> faults_;
};

}  // namespace

std::vector<std::string> check_state_machine(const machine_opener& open, const std::vector<bytes>& entries,
                                             std::uint64_t seed) {
  if (entries.size() < 2) return {"the check got " + std::to_string(entries.size()) + " entries: expected at least 2"};
  return machine_check{open, entries, seed}.run();
}

}  // namespace artillery::replication
