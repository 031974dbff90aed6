#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "artillery/replication/disk_state_machine.hpp"
#include "log/files/streamed_files.hpp"
#include "replication/log_format/batch.hpp"

namespace artillery::replication::machines {

/// The folder into which a `disk_state_machine` saves. All functions throw.
class save_folder {
public:
  /// Returns its path.
  [[nodiscard]] virtual std::string create() = 0;
  /// Removes what a failed `save` has left.
  virtual void clear() = 0;
  virtual void add(const std::string& name, std::unique_ptr<streamed_file> content) = 0;

protected:
  save_folder() = default;
  save_folder(const save_folder&) = default;
  save_folder& operator=(const save_folder&) = default;
  ~save_folder() = default;
};

/// How a snapshot replaces a database.
struct load_rules {
  /// L7: false if the present database may be of another history. It is then set aside, or else refused.
  bool is_former_identified = true;
  /// Called before the database gets a link to a file of the snapshot that it will change, with the `directory_id` that
  /// it will have then. Empty: it must get no such link.
  std::function<void(const std::string&)> before_taking{};
};

/// What the log can ask a `disk_state_machine` beyond the functions of `state_machine`.
class database_guard {
public:
  /// The index of a database that does not open.
  static constexpr std::uint64_t unknown_index = UINT64_MAX;

  /// Returns the position in the database's marker; all 0 if it is empty. Throws if no snapshot may replace the
  /// database. A load is atomic, so a marker is never the remains of one.
  [[nodiscard]] virtual position position_to_replace() = 0;
  /// Whether `position_to_replace` would throw, since the database does not open.
  [[nodiscard]] virtual bool refuses_snapshots() const noexcept = 0;
  /// Whether an error has left the database closed.
  [[nodiscard]] virtual bool needs_recovery() const noexcept = 0;
  /// Returns a text that changes when a load swaps the database's directory.
  [[nodiscard]] virtual std::string directory_id() const { return {}; }
  /// Returns what the operator should know about the calls since the last one, or an empty text.
  [[nodiscard]] virtual std::string take_warning() { return {}; }

  /// Takes the place of `write_snapshot`.
  virtual void save(snapshot_writer& out, save_folder& folder) = 0;
  /// Takes the place of `load_snapshot`.
  virtual void load(std::uint64_t index, snapshot_reader& in, const load_rules& rules) = 0;
  [[nodiscard]] virtual streamed_files& streams() noexcept = 0;

protected:
  database_guard() = default;
  database_guard(const database_guard&) = default;
  database_guard& operator=(const database_guard&) = default;
  ~database_guard() = default;
};

}  // namespace artillery::replication::machines
