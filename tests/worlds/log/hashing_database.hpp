#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "artillery/replication/disk_state_machine.hpp"
#include "worlds/log/hashing_machine.hpp"
#include "worlds/log/log_checks.hpp"

namespace artillery::sim {

/// The state of a `hashing_machine` as a `disk_state_machine`, so that the production adapter runs in the simulator.
/// Its snapshots take space on the simulated disk, unless it streams them. It checks what the log promises an engine.
class hashing_database final : public replication::disk_state_machine {
public:
  hashing_database(hashing_machine& content, machine& on, log_checks& checks)
      : content_{content}, on_{on}, checks_{checks} {}

  opened open() override;
  void close() override;
  void apply(std::span<const replication::committed_entry> entries, std::string_view marker,
             std::vector<bytes>& results) override;
  void sync() override { static_cast<void>(content_.sync()); }
  void save(const std::filesystem::path& snapshot, replication::save_context& context) override;
  void load(const std::filesystem::path& snapshot, replication::load_context& context) override;
  std::optional<std::uint64_t> digest(replication::digest_context& context) override {
    return content_.compute_digest(context);
  }
  std::uint64_t digest_version() override { return content_.digest_version(); }
  [[nodiscard]] bool commits_each_entry() const override { return on_.log.commits_each_entry; }

private:
  class frozen_state;

  hashing_machine& content_;
  machine& on_;
  log_checks& checks_;
  bool has_failed_ = false;  // in a call since it was opened
  std::uint64_t streams_ = 0;
};

}  // namespace artillery::sim
