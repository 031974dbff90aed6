#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/protocols/membership_host.hpp"
#include "worlds/maps/map_checks.hpp"

namespace artillery::sim {

/// Members that share maps, each with its own settings and file. All that they report is checked. A process ends as
/// soon as it has left.
class map_cluster final : private membership_observer {
public:
  /// What a machine keeps across a restart.
  enum class keeps : std::uint8_t { file, older_file, id, nothing };
  struct figures {
    std::uint64_t writes = 0;
    std::uint64_t writes_failed = 0;
    std::uint64_t copies = 0;  ///< that the applications have seen
    std::uint64_t incomplete = 0;
    std::uint64_t forgotten = 0;
    std::uint64_t files_restored = 0;
    std::uint64_t map_datagrams = 0;  ///< that have arrived
    std::uint64_t large_frames = 0;   ///< sent, of at least `large_frame_size` bytes
  };
  static constexpr std::size_t large_frame_size = 40'000;

  explicit map_cluster(std::uint64_t seed, const link_faults& faults = {});

  /// Starts a member. Its seeds are the first and the previous one; after a restart, all others.
  host add(membership::config settings = {}, std::uint8_t version = membership::messages_version);
  /// Kills the process if it runs, and starts another one.
  void restart(host which, keeps what);
  // These do nothing unless the process runs.
  void write(host owner, std::vector<membership::map_change> changes, std::optional<duration> ttl = {});
  void leave(host which);
  void forget(host at, host whom);

  /// Saves take up to `delay_max`, and `errors` of 1,000 fail. A save that fails or is interrupted may replace the
  /// file.
  void set_disk_faults(duration delay_max, std::uint32_t errors) noexcept {
    save_delay_max_ = delay_max;
    save_errors_ = errors;
  }
  /// Sets the clock of the processes that start from now on.
  void set_clock_ahead(bool is_ahead) noexcept { clock_lead_ = is_ahead ? map_clock_lead : 0; }
  /// Streams to this host never open.
  void block_streams_to(host which) { machines_[which].accepts_streams = false; }

  /// Runs until all members know each other, and have the newest copies that exist. Otherwise, that is a violation.
  bool converge(duration limit);
  void violate(const std::string& what);

  [[nodiscard]] sim::world& world() noexcept { return world_; }
  /// Returns the hosts whose processes run.
  [[nodiscard]] std::vector<host> members() const;
  [[nodiscard]] const membership::core& core(host which) const { return *machines_[which].core; }
  [[nodiscard]] membership::member_map map_of(host owner, host at) const;
  /// Whether that member supports keys that expire. The others ignore the `ttl` of `write`.
  [[nodiscard]] bool has_expiry(host which) const {
    return machines_[which].who.version >= membership::messages_version_with_expiry;
  }
  /// Returns the sum of a counter over the processes that run.
  [[nodiscard]] std::uint64_t total(std::uint64_t membership::counters::* counter) const;
  [[nodiscard]] const figures& seen() const noexcept { return seen_; }
  [[nodiscard]] const std::vector<std::string>& violations() const noexcept { return violations_; }

private:
  struct saved_map {
    std::vector<std::byte> contents;
    map_model::state state;
  };
  struct machine {
    membership::config settings;
    membership::identity who{};
    std::vector<saved_map> files{};  // all contents of its file, the present one last
    const membership::core* core = nullptr;
    std::unique_ptr<map_checks> checks{};
    bool accepts_streams = true;
  };

  // The number of a process is its host.
  void delivered(host /*at*/, const membership::event& /*event*/, time_point /*now*/) override {}
  void sent_datagram(host at, std::size_t size, time_point now) override;
  void sent_frame(host /*at*/, std::size_t size) override { seen_.large_frames += size >= large_frame_size ? 1 : 0; }
  void heard_datagram(host at, bytes_view datagram, time_point now) override;
  [[nodiscard]] bool lets_stream_pass(const endpoint& to) override;
  void map_changed(host at, const membership::member_map& map, time_point now) override;
  void write_ended(host at, const membership::finished_write& what) override;
  void save_map(host at, const membership::shared_map& map) override;
  void gone(host at, time_point now) override;
  void look_at(host at, const membership::core& running, time_point now) override;

  [[nodiscard]] std::unique_ptr<membership_host> make_process(host which, std::vector<endpoint> seeds);
  [[nodiscard]] map_model::state restore(host which, membership::core& into);
  void call(host which, const membership_host::call& what);
  /// Runs `what` after the delay, unless the present process of that host has ended.
  void later(host which, duration delay, std::function<void()> what);
  [[nodiscard]] bool is_saved(host owner, std::uint64_t version) const;
  [[nodiscard]] bool is_too_late(host at, const membership::member_row& owner) const;
  [[nodiscard]] std::string difference(host at) const;
  void report(host at, const std::string& violation);

  sim::world world_;
  detail::random random_;
  std::deque<machine> machines_;
  map_models models_;
  duration save_delay_max_{};
  std::uint32_t save_errors_ = 0;
  std::uint64_t clock_lead_ = 0;
  std::map<node_id, time_point> first_absent_;  // when any member first regarded that owner as failed or left
  bool was_rolled_back_ = false;
  figures seen_;
  std::vector<std::string> violations_;
};

}  // namespace artillery::sim
