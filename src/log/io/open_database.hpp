#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "log/apply/machine_worker.hpp"
#include "log/io/disk_adapter.hpp"
#include "log/io/owned_directory.hpp"
#include "log/io/stream_table.hpp"

namespace artillery::replication::machines {

/// Presents a `disk_state_machine` to one log, as a `state_machine` with all optional checks. It opens the database at
/// its first call, even if an earlier log has left it open: the program may have changed the files since.
class open_database final : public state_machine, public database_guard {
public:
  explicit open_database(disk_state_machine& engine) noexcept : engine_{engine}, shared_{disk_adapter::of(engine)} {}

  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override;
  std::uint64_t last_applied() override;
  /// Only `save` streams files. This function copies them.
  void write_snapshot(snapshot_writer& out) override;
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override { load(index, in, {}); }
  bool sync() override;
  std::optional<std::uint64_t> compute_digest(digest_context& context) override;
  std::uint64_t digest_version() override { return engine_.digest_version(); }
  std::optional<std::string> stored_history_id() override { return stored().history; }
  void store_history_id(const std::string& id) override;
  bool recover_after_exception() override;
  std::optional<bool> has_unreplicated_data() override { return stored().has_data; }
  void pass_skipped_entry(std::uint64_t index) override;

  [[nodiscard]] position position_to_replace() override;
  [[nodiscard]] bool refuses_snapshots() const noexcept override;
  [[nodiscard]] bool needs_recovery() const noexcept override { return state_ != state::open; }
  [[nodiscard]] std::string directory_id() const override;
  [[nodiscard]] std::string take_warning() override;
  void save(snapshot_writer& out, save_folder& folder) override;
  void load(std::uint64_t index, snapshot_reader& in, const load_rules& rules) override;
  [[nodiscard]] stream_table& streams() noexcept override { return streams_; }

  /// Returns null if the engine has no directory. The first call must not overlap with any other.
  [[nodiscard]] owned_directory* directory();
  /// Returns the engine's estimate, or 0 while the database cannot be read. Any thread may call this.
  [[nodiscard]] std::uint64_t space_for_save() const noexcept;
  /// Sets a function that is called between the steps of a load. Its exception leaves the files as a crash would.
  void observe_steps(std::function<void()> step) { step_ = std::move(step); }

private:
  enum class state : std::uint8_t {
    unopened,
    open,
    needs_reopen,  ///< a call has failed, or a load is replacing the content
    fails_to_open
  };
  /// What the last successful `open` has found, with the writes since. The index is in the `disk_adapter`.
  struct content {
    std::string history;
    bool has_marker = false;
    bool has_data = false;
  };
  using exclusive_access = disk_adapter::exclusive_access;
  using call_kind = disk_adapter::call_kind;
  class saving;

  [[nodiscard]] content& stored();
  void expect_open();
  void reopen();
  void open(const exclusive_access& access);
  void close(const exclusive_access& access);
  /// Makes a call after whose exception the engine must be reopened.
  template <class Call>
  void write(const char* function, const Call& what);
  void store(std::span<const committed_entry> entries, std::uint64_t index, std::string history,
             std::vector<bytes>& results);
  void set_hashing(bool is_hashing);

  disk_state_machine& engine_;
  disk_adapter& shared_;
  std::optional<owned_directory> directory_;
  std::function<void()> step_ = [] {};
  stream_table streams_;

  std::atomic<state> state_{state::unopened};
  std::optional<content> stored_;
  std::uint64_t promised_ = 0;  // a barrier of this log may have passed at this index

  std::mutex mutex_;
  std::condition_variable digest_ended_;
  bool is_hashing_ = false;  // guarded by `mutex_`
};

}  // namespace artillery::replication::machines
