#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "crowd.hpp"
#include "patience.hpp"
#include "state_trials.hpp"

namespace peers {

/// The keys that one write sets to new random values.
struct write_shape {
  const char* prefix = "";
  std::size_t keys = 0;
  std::size_t value_size = 0;
};

/// Processes of one library that share maps.
class state_cluster {
public:
  static constexpr std::size_t newcomers_max = 5;

  /// Starts the members, and waits until each has the `initial` state of all.
  state_cluster(library of, std::size_t members, const write_shape& initial, const process_site& site);

  /// Returns the event by which members report this write.
  std::string write(std::size_t member, const write_shape& shape);
  /// Returns when the last member reported that event; nothing until all have.
  [[nodiscard]] std::optional<artillery::time_point> last_arrival(const std::string& event) const;
  /// Whether every member lists all others, and has all writes.
  [[nodiscard]] bool has_converged() const;
  /// Starts another process. Returns the time from its join until it has all writes of the first members.
  artillery::duration add_newcomer();

  /// Reads reports for that time, or until `done` returns true.
  void wait(artillery::duration limit, const std::function<bool()>& done = {});
  /// Waits until `done` returns true. Throws after a minute.
  void require(const std::string& what, const std::function<bool()>& done);

  [[nodiscard]] std::size_t members() const noexcept { return members_; }
  [[nodiscard]] const crowd& processes() const noexcept { return crowd_; }

private:
  peer& start_next();
  [[nodiscard]] std::string newest_event(std::size_t member) const;
  [[nodiscard]] std::optional<artillery::time_point> complete_since(const peer& reader) const;

  crowd crowd_;
  patience<crowd> patience_;
  std::size_t members_;
  write_shape initial_;
  std::vector<std::uint64_t> versions_;  // of each process that was started
};

}  // namespace peers
