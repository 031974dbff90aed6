#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/replication/state_machine.hpp"
#include "worlds/log/state_folder.hpp"
#include "worlds/nodes/machine.hpp"

namespace artillery::sim {

/// The state machine of a simulated node. The result of an entry is the hash of the state after it.
class hashing_machine final : public replication::state_machine {
public:
  explicit hashing_machine(machine& on) : on_{on}, state_{on.directory.entries.written} {
    if (on.log.adopts && on.log.kind == log_kind::in_memory) state_ = on.log.imported;
    if (!on.log.stores_history) state_.history.clear();
    sound_ = state_;
  }

  [[nodiscard]] const hashed_state& state() const noexcept { return state_; }
  /// Leaves what an interrupted `load_snapshot` may leave: the index without the data.
  void load_half(std::uint64_t index) {
    if (on_.log.is_database) return;
    store({index, 0});
    on_.directory.entries.synced = on_.directory.entries.written;
  }

  void apply(std::span<const replication::committed_entry> entries, std::vector<bytes>& results) override {
    if (on_.log.commits_groups) check_transaction(entries);
    for (const replication::committed_entry& each : entries) {
      const bool is_poison = on_.ailments.throws_at == each.index && !each.data.empty();
      if (is_poison && on_.ailments.dies) files_at_death_.emplace(on_.directory.entries.files);
      if (on_.ailments.throws || on_.ailments.lacks_space || is_poison) {
        state_.hash = 0;  // only its disk is still sound
        throw_if_ill();
        throw std::runtime_error{"simulated fault"};
      }
      if (on_.ailments.diverges) state_.flaw = on_.index + 1;
      store(state_.after(each));
      results.emplace_back(std::to_string(state_.hash));
    }
  }
  std::uint64_t last_applied() override { return state_.index; }
  void write_snapshot(replication::snapshot_writer& out) override {
    out.write_text(std::to_string(state_.hash) + ' ' + std::to_string(state_.flaw));
    if (on_.log.uses_folder)
      write_state_folder(on_.directory.entries.files, out.folder(), std::to_string(state_.index));
    if (on_.log.resumes_applying) out.resume_applying();
    fail_snapshot_if_ill();
    out.write_text(std::string(on_.log.snapshot_padding, ' '));
  }
  void load_snapshot(std::uint64_t index, replication::snapshot_reader& in) override {
    load_half(index);
    throw_if_ill();
    const std::string text = in.read_text();
    // A bad folder leaves a wrong state, which the checks find.
    if (!in.folder().empty() && !has_state_folder(on_.directory.entries.files, in.folder(), std::to_string(index)))
      return;
    store({index, std::stoull(text), std::stoull(text.substr(text.find(' ')))});
  }
  bool sync() override {
    throw_if_ill();
    on_.directory.entries.synced = on_.directory.entries.written;
    return on_.log.kind == log_kind::on_disk;
  }
  std::optional<std::uint64_t> digest() override {
    if (!on_.log.has_digest) return std::nullopt;
    return detail::mix64(state_.hash + state_.flaw) + digest_version();
  }
  std::optional<std::uint64_t> compute_digest(replication::digest_context& context) override {
    if (on_.log.resumes_digests) context.resume_applying();
    return digest();
  }
  std::uint64_t digest_version() override { return on_.log.digest_version; }
  std::optional<std::string> stored_history_id() override {
    return on_.log.stores_history ? std::optional{state_.history} : std::nullopt;
  }
  void store_history_id(const std::string& id) override { store({state_.index, state_.hash, state_.flaw, id}); }
  std::optional<bool> has_unreplicated_data() override {
    return on_.log.reports_data ? std::optional{state_.hash != hashed_state{}.hash} : std::nullopt;
  }
  bool recover_after_exception() override {
    ++recoveries_;
    if (on_.log.recovery == recovery_kind::none && !on_.log.is_database) return false;
    throw_if_ill();
    const bool goes_back = on_.log.recovery == recovery_kind::last_sync && on_.has_directory();
    store(goes_back ? on_.directory.entries.synced : sound_);
    return true;
  }
  [[nodiscard]] std::uint64_t recoveries() const noexcept { return recoveries_; }
  /// Set if a call has ended the process: the log's files at that moment. The exception only leaves the call.
  [[nodiscard]] const std::optional<simulated_files>& files_at_death() const noexcept { return files_at_death_; }

private:
  friend class hashing_database;

  static void check_transaction(std::span<const replication::committed_entry> entries) {
    const auto changes_schema = [](const auto& each) { return each.data.text().ends_with(schema_change); };
    if (entries.empty() || std::ranges::none_of(entries.subspan(1), changes_schema)) return;
    throw std::runtime_error{"a change of the schema must begin its transaction"};
  }
  void throw_if_ill() const {
    if (on_.ailments.lacks_space) throw std::system_error{std::make_error_code(std::errc::no_space_on_device)};
    if (on_.ailments.throws) throw std::runtime_error{"simulated fault"};
  }
  void fail_snapshot_if_ill() {
    throw_if_ill();
    if (!on_.ailments.dies_in_snapshot) return;
    files_at_death_.emplace(on_.directory.entries.files);
    throw std::runtime_error{"simulated death"};
  }
  void store(const hashed_state& next) {
    sound_ = state_ = next;
    if (on_.log.kind == log_kind::on_disk) on_.directory.entries.written = next;
  }

  machine& on_;
  std::optional<simulated_files> files_at_death_;
  hashed_state state_;
  hashed_state sound_;  // before the entry that has failed
  std::uint64_t recoveries_ = 0;
};

}  // namespace artillery::sim
