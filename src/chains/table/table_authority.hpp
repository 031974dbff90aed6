#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// A request of one of this node's replicas to its authority.
struct replica_question {
  call_id call = 0;
  std::size_t chain = 0;
  replication::replica_id who;
  replication::authority_question what;
};

/// The authority of all replicas of a node. One read of the node's stamp renews all their leases (M2).
/// If the stamp has changed, the node reads it again together with its views. By default, it reads every 100 ms, at the
/// tick at which its replicas ask.
class table_authority {
public:
  void ask(replica_question next, step& at);
  /// Reads for the questions that wait. Without any, it reads the stamp once in each `interval`.
  void flush(duration interval, step& at);
  /// `rows` is null after an error. The guard must have accepted them.
  void on_read(request_id request, const table_rows* rows, step& at);
  void on_written(request_id request, bool is_applied, step& at);
  /// Ends all questions without an answer, and forgets the views.
  void reset(step& at);
  /// For the explorer. It leaves out the times.
  void hash(detail::state_hash& into) const;

private:
  struct batch {
    std::vector<replica_question> questions;
    bool reads_views = false;
  };

  [[nodiscard]] const view_row* confirmed_by_stamp(const replica_question& asked) const noexcept;
  void send(batch next, step& at);
  void decide(const replica_question& asked, const view_row& newest, step& at);
  void swap_view(const replica_question& asked, const view_row& before, step& at);

  std::vector<replica_question> waiting_;
  time_point sends_at_{};
  time_point sent_at_ = time_point::min();
  std::map<request_id, batch> reads_;
  std::map<request_id, replica_question> writes_;

  // Read together. While the stamp stays, these are the newest views.
  replication::version stamp_;
  std::map<std::size_t, view_row> views_;  // only those with a replica at this node
};

}  // namespace artillery::chains
