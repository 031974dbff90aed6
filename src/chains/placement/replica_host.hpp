#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/random.hpp"
#include "chains/placement/departure.hpp"
#include "chains/placement/holder_check.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/table_copy.hpp"

namespace artillery::chains {

/// Makes this node's replicas follow the rows `wanted`: starts them, admits others, withdraws and deletes them (M3).
class replica_host {
public:
  /// `stored`: the chains that have a directory at this node.
  replica_host(std::set<std::size_t> stored, detail::random random) : stored_{std::move(stored)}, random_{random} {}

  void update(table_copy& copy, const host_list& hosts, const departure& leave, step& at);
  void on_answers(call_id call, const std::vector<membership::answer>& answers) {
    for (auto& each : replicas_) each.second.holders.on_answers(call, answers);
  }
  /// Ends the replica of this chain without deleting it, and starts none until `resume`.
  void suspend(std::size_t chain, step& at);
  /// Starts a replica with the chain's directory, even if this node is not wanted.
  void resume(std::size_t chain) { suspended_.erase(chain); }
  /// Ends the replicas, and keeps their directories. A later `update` starts them again. A replica with objects only
  /// in memory keeps running. The caller must leave its questions unanswered, as in an outage of the table.
  void halt(step& at);
  /// Starts a replica for each directory that has none, only to read it. It gets no view before `update` takes it over.
  void inspect(const host_list& hosts, step& at);
  /// Notes that a replica has read its directory. Returns whether the table may answer it.
  [[nodiscard]] bool on_question(std::size_t chain);
  [[nodiscard]] bool has_read(std::size_t chain) const { return read_.contains(chain); }
  /// The chains that have a directory, and no replica that follows the table.
  [[nodiscard]] const std::set<std::size_t>& stored() const noexcept { return stored_; }

private:
  struct hosted {
    std::uint64_t epoch = 0;
    time_point epoch_since{};
    std::optional<time_point> retired_at{};
    request_id erases_by_copy_from = 0;  // a copy that was read after the replica has stopped asking to join
    time_point changes_at = time_point::min();
    bool is_erased = false;
    holder_check holders{};
    std::size_t copies = 0;  // of the last `action::set_copies`
    fresh_copy_check fresh_copy{};
  };
  /// One chain, as this node sees it.
  struct situation {
    std::size_t chain = 0;
    const replication::replica_status& here;
    const table_rows& table;
    const wanted_row& wanted;
    const host_list& hosts;
    const departure& leave;
    bool wants_all_copies = true;
    std::size_t copies = 0;
  };

  [[nodiscard]] bool prepare(const host_list& hosts, step& at);
  void close(std::size_t chain, step& at);
  void start(std::size_t chain, const table_rows& table, step& at);
  [[nodiscard]] static bool should_withdraw(const hosted& own, const situation& now, step& at);
  static void tend_replica(hosted& own, const situation& now, step& at);
  static void tend_outsider(hosted& own, const situation& now, table_copy& copy, step& at);
  static void drop_learners(hosted& own, const situation& now, step& at);
  static void admit_wanted(hosted& own, const situation& now, step& at);
  static void set_retired(hosted& own, std::size_t chain, bool retires, step& at);
  static void change_view(hosted& own, std::size_t chain, const replication::view_change& what, step& at);

  std::set<std::size_t> stored_;
  std::set<std::size_t> suspended_;
  detail::random random_;
  std::map<std::size_t, hosted> replicas_;
  endpoint at_;
  std::size_t copies_ = 0;           // of the table; 0: not known
  std::set<std::size_t> inspected_;  // stored chains with a replica
  std::set<std::size_t> closing_;
  std::set<std::size_t> read_;
};

}  // namespace artillery::chains
