#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chains/routing/merged_scan.hpp"
#include "worlds/chains/chains_process.hpp"

namespace artillery::sim {

/// Users whose calls concern several chains. One scans all objects, page by page at any nodes (M4). Another one sends
/// writes to the wrong chain (M1).
class routed_users {
public:
  routed_users(const chains_site& site, detail::random random);

  /// Checks that each replica has only objects of its own slots.
  void check_stores() const;
  [[nodiscard]] std::uint64_t pages() const noexcept { return pages_; }
  [[nodiscard]] std::uint64_t refusals() const noexcept { return refusals_; }

private:
  void tick();
  void write_astray(machine& at);
  void ask_page(machine& at);
  void ask_chains(machine& at, time_point asked_at);
  void take_answers(machine& at, std::vector<replication::query_result> answers, time_point asked_at);
  void take_page(const replication::objects_result& page, time_point asked_at);

  const chains_site& site_;
  detail::random random_;
  replication::query scan_;
  std::optional<chains::merged_scan> page_;
  std::vector<std::uint64_t> epochs_;    ///< of the last answer of each chain
  std::optional<std::string> last_key_;  ///< that the scan has returned
  std::uint64_t attempt_ = 0;            ///< only the answers to the last one count
  std::uint64_t pages_ = 0;
  std::uint64_t refusals_ = 0;
};

}  // namespace artillery::sim
