#pragma once

#include <pthread.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>

#include "artillery/replication/disk_state_machine.hpp"
#include "log/apply/machine_worker.hpp"
#include "log/io/owned_directory.hpp"

namespace artillery::replication::machines {

/// Presents a `disk_state_machine` as a `state_machine` with all optional checks. It opens the database at its first
/// call, and keeps the program's reads out while that is closed.
class disk_adapter final : public state_machine, public database_guard {
public:
  disk_adapter(disk_state_machine& engine, const std::filesystem::path& directory);
  [[nodiscard]] static disk_adapter& of(disk_state_machine& engine) noexcept { return *engine.adapter_; }

  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override;
  std::uint64_t last_applied() override;
  void write_snapshot(snapshot_writer& out) override;
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override;
  bool sync() override;
  std::optional<std::uint64_t> compute_digest(digest_context& context) override;
  std::uint64_t digest_version() override { return engine_.digest_version(); }
  std::optional<std::string> stored_history_id() override;
  void store_history_id(const std::string& id) override;
  bool recover_after_exception() override;
  std::optional<bool> has_unreplicated_data() override;

  [[nodiscard]] position position_to_replace() override;
  [[nodiscard]] bool refuses_snapshots() const noexcept override;
  [[nodiscard]] bool needs_recovery() const noexcept override { return !is_sound_; }

  // --- any thread ---
  [[nodiscard]] std::shared_lock<std::shared_mutex> lock_for_reading() const;
  /// While this is set, reads fail: the log has found the data wrong.
  void set_refused(bool is_refused) noexcept { is_refused_ = is_refused; }
  [[nodiscard]] std::uint64_t index() const noexcept { return index_; }
  [[nodiscard]] const std::filesystem::path& directory() const noexcept { return path_; }

  /// Sets a function that is called between the steps of a load. Its exception leaves the files as a crash would.
  void observe_steps(std::function<void()> step) { step_ = std::move(step); }

private:
  /// Calls of different kinds may overlap.
  enum class call_kind : std::uint8_t { serial, save, digest };
  class exclusive_access;
  class saving;
  class loading;

  template <class Call>
  auto call(call_kind kind, const char* function, const Call& what);
  void open_once();
  void expect_sound();
  void reopen();
  // These two need an `exclusive_access`.
  void open();
  void close();
  void store(std::span<const committed_entry> entries, std::string history, std::vector<bytes>& results);
  void set_hashing(bool is_hashing);
  [[nodiscard]] std::string name() const;

  disk_state_machine& engine_;
  const std::filesystem::path path_;
  std::optional<owned_directory> directory_;  // set by the first `open`, if there is a `path_`
  std::function<void()> step_ = [] {};

  bool needs_close_ = false;
  std::atomic<bool> fails_to_open_{false};
  bool is_known_ = false;  // it was opened once, so the following describe it even if it fails to open now
  std::string history_;
  bool has_marker_ = false;
  bool has_data_ = false;
  std::atomic<std::uint64_t> index_{0};
  std::atomic<bool> is_sound_{false};  // it is open, and no call has failed since

  std::array<std::atomic<pthread_t>, 3> callers_{};  // by `call_kind`
  std::atomic<bool> is_refused_{false};
  mutable std::shared_mutex gate_;
  bool is_readable_ = false;         // guarded by `gate_`
  std::uint64_t readable_from_ = 0;  // likewise; a barrier may have promised this index
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::atomic<bool> is_closing_{false};  // it waits for `gate_`; cleared under `mutex_`
  bool is_hashing_ = false;              // guarded by `mutex_`
};

}  // namespace artillery::replication::machines
