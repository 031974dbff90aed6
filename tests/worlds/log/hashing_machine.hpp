#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "artillery/replication/state_machine.hpp"
#include "worlds/nodes/machine.hpp"

namespace artillery::sim {

/// The state machine of a simulated node. The result of an entry is the hash of the state after it.
class hashing_machine final : public replication::state_machine {
public:
  explicit hashing_machine(machine& on) noexcept : on_{on}, state_{on.directory.entries.written} {}

  [[nodiscard]] const hashed_state& state() const noexcept { return state_; }
  /// Leaves what an interrupted `load_snapshot` may leave: the index without the data.
  void load_half(std::uint64_t index) noexcept {
    store({index, 0});
    on_.directory.entries.synced = on_.directory.entries.written;
  }

  void apply(std::span<const replication::committed_entry> entries, std::vector<bytes>& results) override {
    for (const replication::committed_entry& each : entries) {
      if (on_.ailments.throws || on_.ailments.throws_at == each.index) {
        state_.hash = 0;  // only its disk is still sound
        throw std::runtime_error{"simulated fault"};
      }
      store(state_.after(each));
      results.emplace_back(std::to_string(state_.hash));
    }
  }
  std::uint64_t last_applied() override { return state_.index; }
  void write_snapshot(replication::snapshot_writer& out) override {
    out.write_text(std::to_string(state_.hash));
    if (on_.log.resumes_applying) out.resume_applying();
    throw_if_ill();
    out.write_text(std::string(500, ' '));  // for several pieces
  }
  void load_snapshot(std::uint64_t index, replication::snapshot_reader& in) override {
    load_half(index);
    throw_if_ill();
    store({index, std::stoull(in.read_text())});
  }
  bool sync() override {
    throw_if_ill();
    on_.directory.entries.synced = on_.directory.entries.written;
    return on_.log.kind == log_kind::on_disk;
  }
  std::optional<std::uint64_t> digest() override { return on_.ailments.has_other_digest ? ~state_.hash : state_.hash; }

private:
  void throw_if_ill() const {
    if (on_.ailments.throws) throw std::runtime_error{"simulated fault"};
  }
  void store(const hashed_state& next) noexcept {
    state_ = next;
    if (on_.log.kind == log_kind::on_disk) on_.directory.entries.written = next;
  }

  machine& on_;
  hashed_state state_;
};

}  // namespace artillery::sim
