#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/replication/state_machine.hpp"
#include "log/apply/database_guard.hpp"
#include "log/files/file_format.hpp"
#include "log/files/files.hpp"
#include "log/files/trace_file.hpp"
#include "log/jobs.hpp"
#include "log/snapshot/snapshot_file.hpp"

namespace artillery::replication::machines {

/// Turns any exception into `errc::machine_failed`, with the original one nested in it.
template <class Call>
auto call_machine(const char* function, const Call& call) {
  try {
    return call();
  } catch (const job_failure&) {
    throw;  // of an `open_database`
  } catch (const std::exception& error) {
    std::throw_with_nested(
        job_failure{errc::machine_failed, std::string{function} + " threw an exception: " + error.what()});
  } catch (...) {
    throw job_failure{errc::machine_failed, std::string{function} + " threw an exception of an unknown type"};
  }
}

/// The whole stream of a `disk_state_machine`'s snapshot. An older version of the program, which loads streams, would
/// take an empty one for an empty state.
inline constexpr std::string_view stream_of_database = "This snapshot of a disk_state_machine has only a directory.\n";

/// Calls the user's machine. A `write_snapshot` and a `digest` may each run on one thread while another one runs other
/// jobs.
class machine_worker {
public:
  machine_worker(state_machine& machine, files& folder, database_guard* guard = nullptr) noexcept
      : machine_{machine}, folder_{folder}, guard_{guard} {
    folder.set_streams(guard == nullptr ? nullptr : &guard->streams());
  }

  /// Blocks. All errors are in the result. Calls `resume_applying` at most once, if the machine does so, or has filled
  /// a snapshot's folder.
  [[nodiscard]] machine_result run(const machine_job& job, const std::function<void()>& resume_applying = {},
                                   const std::function<void()>& report_progress = {});
  /// Makes `digest_context::report_progress` throw in the running digest. Any thread may call this.
  void cancel_digest() noexcept { is_digest_cancelled_ = true; }
  /// From now on, each read or write of a snapshot throws. Any thread may call this.
  void stop() noexcept { is_stopped_ = true; }
  /// Sets a function that gets the size of a snapshot at its start and as it grows. It throws to stop the snapshot.
  void limit_snapshots(std::function<void(std::uint64_t)> expect_room) { expect_room_ = std::move(expect_room); }
  /// The machine fills a snapshot's folder by itself. `begin` is called before that, and returns a function for each
  /// report of progress, which throws to stop the snapshot.
  void watch_folders(std::function<std::function<void()>()> begin) { watch_folder_ = std::move(begin); }

private:
  void sync(machine_result& result);
  [[nodiscard]] std::optional<history_id> stored_history();
  void digest(machine_result& result, const std::function<void()>& resume_applying,
              const std::function<void()>& report_progress);
  void store_history(const history_id& id);
  void apply(const machine_job& job, machine_result& result);
  void pass_entries(const machine_job& job, machine_result& result);
  [[nodiscard]] bool has_taken(const stored_snapshot& stored);
  void verify_snapshot(const stored_snapshot& stored, const machine_job& job,
                       const std::function<void()>& report_progress);
  void replace_state(const stored_snapshot& stored, const load_rules& rules, machine_result& result,
                     const std::function<void()>& report_progress);
  void load_snapshot(const machine_job& job, machine_result& result, const std::function<void()>& report_progress);
  void write_snapshot(const position& at, const std::function<void()>& resume_applying,
                      const std::function<void()>& report_progress);

  state_machine& machine_;
  files& folder_;
  database_guard* guard_;
  trace_file trace_{folder_};
  std::function<void(std::uint64_t)> expect_room_;
  std::function<std::function<void()>()> watch_folder_;
  std::atomic<bool> is_stopped_{false};
  std::atomic<bool> is_digest_cancelled_{false};
};

}  // namespace artillery::replication::machines
