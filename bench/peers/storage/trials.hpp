#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "comparison.hpp"
#include "servers.hpp"

namespace peers::storage {

struct settings {
  bool with_peers = false;
  std::vector<std::string> only;  ///< groups; empty: those that take a few minutes together
  std::size_t rounds = 5;
  artillery::duration length = std::chrono::seconds{1};  ///< of one measurement
  std::size_t objects = 1'000'000;                       ///< that a restart loads
  std::size_t overwrites = 10'000'000;
  std::size_t busy = 0;  ///< threads that compete for the processors
};

/// The measurements of README.md.
class trials {
public:
  [[nodiscard]] static std::vector<std::string> groups();

  trials(settings wanted, place at);

  /// Runs the wanted groups. Reports progress on standard error.
  void run();
  [[nodiscard]] const std::vector<comparison>& results() const noexcept { return results_; }

private:
  void writes();
  void restart();
  void copies();
  void growth();

  [[nodiscard]] place place_for(const std::string& group) const;

  settings wanted_;
  place at_;
  std::vector<comparison> results_;
};

}  // namespace peers::storage
