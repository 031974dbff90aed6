#pragma once

#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/authority_client.hpp"
#include "replication/views/opening.hpp"

namespace artillery::replication {

[[nodiscard]] inline serving_state serving_state_of(const placement& place, const ledger& data,
                                                    time_point lease_until) noexcept {
  return {.epoch = data.may_answer(place) ? place.view().epoch : 0,
          .commit = data.commit(),
          .lease_until = lease_until,
          .drift_ppm = place.view().drift_ppm,
          .strong_here = place.view().reads == read_mode::apportioned || place.is_tail()};
}

/// What a read or a watch is judged by, and how it is answered.
struct read_step : replica_step {
  ledger& data;  ///< only read, but it indexes its dirty objects on demand
  const replication::opening& opening;
  link_table& links;            ///< counts the answers to each client
  authority_client& authority;  ///< has the lease, and is asked if a reader knows a later epoch
  bool has_waited = false;      ///< for a lease; nothing does so twice in a row

  [[nodiscard]] serving_state serving() const noexcept {
    return serving_state_of(place, data, authority.lease().until());
  }
  /// Whether the chain may have gone on without this replica.
  [[nodiscard]] bool is_cut_off() const noexcept;
  /// To be called if there is no lease. Returns whether to wait for the next renewal.
  [[nodiscard]] bool await_lease() const;

  void answer(const asker& who, reply_status status, const stored& found, const extent& counted, bool local) const;
  void answer_query(const asker& who, query_result result) const;
  void refuse(const asker& who, reply_status status) const;
  void refuse_busy(const asker& who) const;
  /// Refuses a read for which the store has failed. A client then asks another replica.
  void fail(const asker& who) const;
};

}  // namespace artillery::replication
