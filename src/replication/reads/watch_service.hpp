#pragma once

#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

#include "replication/chain/branch_history.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/model/change_history.hpp"
#include "replication/model/waiting_watches.hpp"
#include "replication/reads/later_epochs.hpp"
#include "replication/reads/read_step.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// Watches, and the history of changes that they read. A client asks for the changes after its position. The replica
/// pushes them until the query's window is used up, and the client asks again. So a replica keeps nothing for a slow
/// client, and any replica can answer the next query.
class watch_service {
public:
  void begin(waiting_read read, const branch_history& branches, const read_step& step);
  void note_committed(const record& next, const replica_step& step);
  /// Sends new changes, and answers the watches that are due.
  void flush(const branch_history& branches, const read_step& step);
  /// Serves the watches that have waited for a lease.
  void end_lease_wait(const branch_history& branches, const read_step& step);
  void begin_epoch(bool was_replica, const ledger& data);
  /// The changes up to `seq` are not known.
  void restart_history(std::uint64_t seq);
  /// The authority has answered this request with the epoch in force.
  void none_chosen(question_id asked) { later_epochs_.none_chosen(asked); }
  void wake_all(std::uint64_t commit) { watches_.wake_all(commit); }
  void cancel(own_requests which);
  void forget(std::uint64_t stream);

  [[nodiscard]] bool empty() const noexcept { return watches_.empty(); }
  [[nodiscard]] std::optional<time_point> next_deadline() const { return watches_.next_deadline(); }
  void describe(replica_status& into) const;

private:
  [[nodiscard]] std::error_code objection_to(const version& position, std::uint64_t seq, const branch_history& branches,
                                             const read_step& step) const;
  void serve(open_watch watch, bool may_wait, const branch_history& branches, const read_step& step);
  void push_changes(const read_step& step);

  change_history history_;
  waiting_watches watches_;
  std::vector<open_watch> unleased_;  // only a head with a lease may fail a watch for good
  later_epochs later_epochs_;
};

}  // namespace artillery::replication
