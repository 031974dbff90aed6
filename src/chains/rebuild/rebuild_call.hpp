#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "chains/rebuild/rebuild_plan.hpp"

namespace artillery::chains {

/// One call of `async_rebuild` (docs/internals/sharding.md, "Rebuilding the table"). It takes one census after
/// another, and decides from each. It stores nothing, so another call can continue after a crash.
/// Of two calls at once, the one with the lower rank gives up.
class rebuild_call {
public:
  /// `drawn`: 64 random bits. `begins_at`: when this node can be expected to know the others.
  rebuild_call(call_id call, const rebuild_options& how, std::uint64_t drawn, time_point now, time_point begins_at);

  // These ignore the results of other requests.
  void on_reply(request_id request, const table_reply& reply);
  void on_answers(call_id query, const std::vector<membership::answer>& answers);
  /// `own`: this node's answer to `question`. `former`: as for `plan_rebuild`.
  void update(inventory own, const table_rows& former, const host_list& hosts, step& at);

  [[nodiscard]] inventory_question question() const noexcept { return {lost_table_}; }
  /// See `inventory::rank`.
  [[nodiscard]] std::uint64_t rank() const noexcept;
  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }

private:
  void ask(const host_list& hosts, step& at);
  /// Returns what the call waits for, unless it has ended.
  [[nodiscard]] std::optional<rebuild_objection> decide(const census& found, const table_rows& former,
                                                        const host_list& hosts, step& at);
  [[nodiscard]] std::optional<rebuild_objection> find_rival(const census& found, const host_list& hosts,
                                                            const node_id& self) const;
  [[nodiscard]] rebuild_objection commit(const census& found, const rebuild_plan& plan, step& at);
  [[nodiscard]] std::optional<rebuild_objection> await_chains(const census& found, const host_list& hosts, step& at);
  void fail(step& at);
  void end(std::error_code error, rebuild_report report, step& at);

  call_id call_;
  rebuild_options how_;
  std::uint64_t drawn_;
  time_point deadline_;

  // the census in progress
  std::optional<census> census_;
  request_id reading_ = 0;
  call_id query_ = 0;
  time_point asks_at_;

  rebuild_objection waits_for_;
  time_point waits_since_;
  std::set<node_id> participants_;  // the nodes that have answered once; the rebuild does not go on without them
  std::uint64_t lost_table_ = 0;    // set once the nodes are asked to halt
  time_point revives_at_ = time_point::min();
  request_id writing_ = 0;
  std::string write_problem_;
  std::optional<rebuild_plan> written_;
  bool has_ended_ = false;
};

}  // namespace artillery::chains
