#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.hpp"
#include "node/diagnosis/diagnosis.hpp"
#include "node/diagnosis/finding_survey.hpp"
#include "node/diagnosis/replica_survey.hpp"
#include "node/diagnosis/status_report.hpp"
#include "node/diagnosis/twin_watch.hpp"
#include "node/leave/leave_procedure.hpp"
#include "node/life_cycle/witnesses.hpp"
#include "node/procedures/chain_contact.hpp"
#include "node/procedures/drain_procedure.hpp"
#include "node/procedures/force_procedure.hpp"
#include "node/procedures/formation.hpp"
#include "node/procedures/key_monitor.hpp"
#include "node/procedures/loss_recovery.hpp"
#include "node/procedures/operator_sequence.hpp"
#include "node/procedures/private_register.hpp"
#include "node/procedures/recover_procedure.hpp"
#include "node/procedures/replace_procedure.hpp"
#include "node/procedures/resize_procedure.hpp"
#include "node/procedures/restart_check.hpp"
#include "node/procedures/route_keeper.hpp"
#include "node/procedures/shrink_procedure.hpp"
#include "node/procedures/size_keeper.hpp"
#include "node/procedures/stop_check.hpp"
#include "node/procedures/succession.hpp"
#include "node/procedures/voter_keeper.hpp"
#include "node/survey/voter_links.hpp"

namespace artillery::detail {

/// The decisions of a node as a pure state machine: it founds, finds, leaves, forces and recovers a chain. Copyable.
///
/// A driver creates it when all modules are up, and passes on their events, the replies to actions, and the user's
/// calls. These inputs are only recorded. `update` makes the decisions. Call it whenever `needs_update` is true, and at
/// `next_deadline`. One update may cover many inputs.
class node_core {
public:
  /// Topic of the messages that carry the register's datagrams where UDP does not pass.
  static constexpr std::string_view vote_topic = "artillery.vote";
  /// The register repeats its requests, so a later delivery is of no use.
  static constexpr duration vote_timeout = std::chrono::seconds{1};

  /// `tags`: those of the user. `joined`: as of the last `action::store_genesis`.
  node_core(node_settings settings, membership::tag_map tags, const joined_chain& joined, const node_facts& facts,
            random draws);

  // --- the modules ---
  void on_event(const membership::event& what, time_point now, node_output& out);
  void on_event(const replication::event& what, time_point now, node_output& out);
  void on_reply(node_reply reply);
  /// Something else among the facts has changed, such as the keys.
  void on_change() noexcept { needs_update_ = true; }

  /// With many chains: sets what follows their number in `node_config::chains_tag`.
  void set_chains_tag(std::string rest);
  /// With many chains: the result of `action::call_shards`.
  void on_shards_result(call_result result);
  /// Likewise, of `action::leave_shards`.
  void on_departure(departure_report report);
  /// See `recover_procedure::revive_root`.
  void revive_root();
  [[nodiscard]] const root_state& root() const noexcept { return root_; }

  // --- the user; a `call_result` follows for each call ---
  void set_tags(membership::tag_map tags);
  void leave(call_id call, std::string reason, const leave_options& how, time_point now);
  void force(const force_call& call);
  void replace(const replace_call& call, time_point now);
  void resize(const resize_call& call);
  /// The result has the pending changes in `resized.reason`.
  void wait_settled(call_id call, duration timeout);
  void drain(call_id call, const node_id& which, const drain_options& how, time_point now);
  void recover(const recover_call& call, time_point now);
  /// Ends a resize, a wait or a recovery without a result.
  void cancel(call_id call);
  void check_stop(call_id call, duration timeout);
  void survey(call_id call);

  [[nodiscard]] bool needs_update() const noexcept { return needs_update_; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return deadline_; }
  /// Whether the next update needs the facts that only concern health.
  [[nodiscard]] bool examines_health() const noexcept;
  void update(node_facts facts, node_output& out);

  /// The result of the last update.
  [[nodiscard]] const node_report& report() const noexcept { return report_; }

private:
  [[nodiscard]] bool has_shards() const noexcept { return settings_.chains != 0; }
  void on_message(const membership::message& said, time_point now, node_output& out);
  void pass_hint(action::hint what, node_output& out) const;
  void describe(node_step& step);
  void refuse_leaves(node_step& step);
  void update_chain(node_step& step);
  void recover_chain(node_step& step);
  void testify(node_step& step);
  void publish_tags(node_step& step);
  void answer_queries(node_step& step);
  void diagnose(node_step& step);
  void check_stops(node_step& step);

  node_settings settings_;
  peer_survey peers_;
  formation formation_;
  private_register private_;
  chain_contact contact_;
  route_keeper routes_;
  loss_recovery recovery_;
  key_monitor keys_;
  leave_procedure leave_;
  force_procedure force_;
  succession succession_;
  recover_procedure recover_;
  drain_procedure drain_;
  witnesses witnesses_;
  replace_procedure replace_;
  resize_procedure resize_;
  size_keeper size_;
  shrink_procedure shrink_;
  stop_check stop_check_;
  voter_keeper voters_;
  restart_check restart_;
  operator_sequence sequence_;
  replica_survey survey_;
  finding_survey remote_;
  voter_links links_;
  twin_watch twins_;
  diagnosis diagnosis_;

  membership::tag_map user_tags_;
  std::string chains_tag_;
  std::optional<membership::tag_map> published_tags_;
  std::vector<membership::query> queries_;  ///< of other nodes, since the last update
  std::set<node_id> others_leaving_;        ///< by their messages
  std::vector<call_id> refused_leaves_;     ///< since the last update
  endpoint own_address_;
  bool relies_on_other_disks_ = false;  ///< the chain is on disks, and this replica has none
  root_state root_;
  node_report report_;
  bool needs_update_ = true;
  std::optional<time_point> deadline_;
};

}  // namespace artillery::detail
