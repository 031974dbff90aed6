#pragma once

#include <cstdint>
#include <filesystem>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/replication/disk_state_machine.hpp"
#include "log/apply/database_guard.hpp"
#include "log/files/file_tree.hpp"

namespace artillery::replication::machines {

/// The context of `disk_state_machine::load`. It keeps the load from filling the database's disk: files are linked if
/// copies would not fit, and a load that still needs too much space fails.
class database_load final : public load_context {
public:
  /// `snapshot` is empty if that is a stream, and `target` is empty if the database has no directory.
  database_load(snapshot_reader& in, std::filesystem::path snapshot, std::filesystem::path target,
                const load_rules& rules, progress_hook progress)
      : in_{in},
        snapshot_{std::move(snapshot)},
        target_{std::move(target)},
        rules_{rules},
        progress_{std::move(progress)} {}

  void report_progress() override;
  std::filesystem::path target() override;
  void read_to_file(const std::filesystem::path& file) override { in_.read_to_file(file); }

private:
  enum class method : std::uint8_t { undecided, copies, links };

  bool gives_away(const std::filesystem::path& file) override;
  [[nodiscard]] method choose_method() const;
  [[nodiscard]] bool has_room_for(std::uint64_t size) const;
  [[noreturn]] void fail_for_space() const;

  snapshot_reader& in_;
  const std::filesystem::path snapshot_;
  const std::filesystem::path target_;
  const load_rules& rules_;
  const progress_hook progress_;
  method method_ = method::undecided;
  time_point checks_space_at_{};
};

}  // namespace artillery::replication::machines
