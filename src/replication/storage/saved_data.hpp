#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"

// Data that a replica saves in its directory, since the chain lacks it: the names, and the alarms about them.

namespace artillery::replication {

/// Returns the name of the folder for a log. `attempt` counts from 1: another log may already have that name.
[[nodiscard]] std::string aside_name(const version& committed, unsigned attempt);
[[nodiscard]] bool is_aside_name(std::string_view name) noexcept;
/// Returns the name of the backup file for unconfirmed records.
[[nodiscard]] std::string unconfirmed_name(const version& last, unsigned attempt = 1);
[[nodiscard]] bool is_unconfirmed_name(std::string_view name) noexcept;

/// Return the texts for operators about the folder or file at `path`.
[[nodiscard]] std::string aside_alarm(const std::string& path);
[[nodiscard]] std::string unconfirmed_warning(const std::string& path);

/// One alarm for each folder with a saved log, and when to check whether these folders still exist.
class aside_alarms {
public:
  static constexpr duration check_every = std::chrono::seconds{2};

  /// Returns whether the alarm is new.
  bool raise(const std::string& path, time_point now);
  [[nodiscard]] std::vector<std::string> texts() const;

  /// Returns nothing while there is no alarm, and while a check runs.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  /// Returns the folders to check now. If there are any, call `end_check` later.
  [[nodiscard]] std::vector<std::string> begin_check(time_point now);
  /// Takes the folders that were not found. Returns those whose alarms have ended.
  [[nodiscard]] std::vector<std::string> end_check(const std::vector<std::string>& gone, time_point now);

private:
  std::set<std::string> folders_;
  time_point check_at_{};
  bool is_checking_ = false;
  bool is_outdated_ = false;  // the running check: a folder was saved since it began
};

}  // namespace artillery::replication
