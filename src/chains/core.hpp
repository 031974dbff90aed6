#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "chains/backup/replica_swaps.hpp"
#include "chains/local_health.hpp"
#include "chains/operator_calls.hpp"
#include "chains/placement/departure.hpp"
#include "chains/placement/fitness_watch.hpp"
#include "chains/placement/move_watch.hpp"
#include "chains/placement/own_row.hpp"
#include "chains/placement/planner.hpp"
#include "chains/placement/replica_host.hpp"
#include "chains/placement/restart_comparison.hpp"
#include "chains/placement/restored_chains.hpp"
#include "chains/placement/service_record.hpp"
#include "chains/rebuild/rebuild_call.hpp"
#include "chains/rebuild/rebuilt_chains.hpp"
#include "chains/shard_recovery.hpp"
#include "chains/table/table_authority.hpp"
#include "chains/table/table_guard.hpp"
#include "chains/table/table_writes.hpp"
#include "node/life_cycle/witnesses.hpp"
#include "node/node_facts.hpp"

namespace artillery::chains {

/// What a node finds in its directory.
struct stored_layout {
  std::uint64_t cluster = 0;  ///< 0: none
  std::set<std::size_t> chains{};
  std::uint64_t backup = 0;  ///< identifies the backup that they were restored from, until there is a `cluster`
  copy_count size{};
};

struct counters {
  std::uint64_t table_reads = 0;
  std::uint64_t table_copies = 0;  ///< reads of the whole table
  std::uint64_t table_writes = 0;
  std::uint64_t table_errors = 0;
};

/// The decisions of a node with many chains, or of a client of them, as a pure state machine. Copyable.
///
/// Inputs are only recorded. Call `update` after them, after each event of a replica, and at `next_deadline`.
class core {
public:
  core(const settings& own, stored_layout stored, detail::random random);

  // --- the other modules ---
  /// All members, including this node. Call it when `has_old_members`.
  void set_members(const std::vector<membership::member>& members, time_point now);
  void on_event(const membership::event& what, output& out);
  /// `stored_epoch`: that of `replica_status`. One `action::answer_replica` follows.
  void ask(replica_question next, std::uint64_t stored_epoch);
  void on_reply(request_id request, table_reply reply) { replies_.emplace_back(request, std::move(reply)); }
  /// `problem` is empty after success.
  void on_cluster_stored(std::string problem, time_point now);
  void on_survey(call_id call, std::error_code error, const std::vector<membership::answer>& answers);

  void on_changed(call_id call, std::error_code error) { changes_.push_back({call, error}); }
  /// See `departure::on_notice`. `action::report_departure` follows.
  void leave(std::optional<detail::leave_notice> notice) { departure_.on_notice(std::move(notice)); }

  // --- the user; a `call_result` follows for each call ---
  void swap_replica(call_id call, const replica_swaps::request& asked) { swaps_.begin(call, asked); }
  void rebuild(call_id call, const rebuild_options& how) { rebuilds_.emplace_back(call, how); }
  void begin(call_id call, const operator_calls::request& asked);

  /// Call it about once per second. If a route does not work, the table may have a better one.
  void set_clients(client_states clients, time_point now);

  void update(const facts& now, output& out);
  [[nodiscard]] time_point next_deadline() const noexcept { return deadline_; }

  [[nodiscard]] bool has_old_members() const noexcept { return has_old_members_; }
  /// Whether the next update needs `hosted_facts::objects`.
  [[nodiscard]] bool is_surveyed() const noexcept { return !queries_.empty() || !calls_.empty(); }
  /// Whether this node has seen all chains founded, and has not stopped them.
  [[nodiscard]] bool is_formed() const noexcept { return halt_.empty() && table().views.size() >= settings_.count; }
  [[nodiscard]] const table_rows& table() const noexcept { return copy_.rows(); }
  [[nodiscard]] const host_list& hosts() const noexcept { return hosts_; }
  [[nodiscard]] const chains::counters& counters() const noexcept { return counters_; }
  /// Returns where this node reaches the replicas of a chain, from head to tail.
  [[nodiscard]] std::vector<endpoint> contacts_of(std::size_t chain) const;
  /// See `node_facts::drained`.
  [[nodiscard]] const std::vector<node_id>& drained() const noexcept { return drained_; }
  /// Without a survey.
  [[nodiscard]] chains::status status(time_point now) const;
  [[nodiscard]] std::size_t fewest_copies() const noexcept;
  /// The part of the chains in the health of the node.
  [[nodiscard]] detail::data_chains_health health(time_point now) const;

private:
  [[nodiscard]] bool take_replies(step& at);
  [[nodiscard]] bool take_rows(request_id request, const table_reply& reply, step& at);
  void halt(std::string why, step& at, log_level level = log_level::error);
  void halt_for_rebuild(std::uint64_t lost, step& at);
  void resume(step& at);
  void update_rebuild(step& at);
  void continue_recoveries(step& at);
  [[nodiscard]] inventory take_inventory(const inventory_question& asked, step& at);
  void take_questions(step& at);
  void answer_surveys(step& at);
  void testify(step& at);
  void count(const any_action& what);
  void fence(any_action& what) const;
  void host_replicas(step& at);
  void store_layout(step& at);
  void report_to_planner(step& at);
  void note_drained();
  void publish_routes(step& at);
  void publish_tag(step& at);
  void report_problems(step& at);
  void add_own_problems(chains::status& into, time_point now) const;
  [[nodiscard]] bool is_cut_off(time_point now) const;
  [[nodiscard]] std::string table_problem(time_point now) const;

  settings settings_;
  request_id next_request_ = 1;
  table_guard guard_;
  table_authority authority_;
  table_copy copy_;
  host_list hosts_;
  fitness_watch fitness_;
  move_watch moves_;
  own_row row_;
  service_record service_;
  planner planner_;
  replica_host replicas_;
  replica_swaps swaps_;
  restored_chains restored_;
  restart_comparison restarts_;
  departure departure_;
  operator_calls calls_;
  table_writes table_writes_;
  local_health local_;
  rebuilt_chains rebuilt_;
  detail::witnesses witnesses_;
  std::optional<rebuild_call> rebuild_;
  std::map<call_id, shard_recovery> recoveries_;  // by the call of their present step
  call_id recovery_steps_ = 0;
  detail::random random_;

  // inputs since the last update
  std::vector<std::pair<request_id, table_reply>> replies_;
  std::vector<std::pair<replica_question, std::uint64_t>> questions_;
  std::vector<membership::query> queries_;
  std::vector<std::pair<call_id, rebuild_options>> rebuilds_;
  std::vector<call_result> changes_;
  bool has_old_members_ = true;
  bool has_new_members_ = false;
  bool doubts_routes_ = false;

  time_point started_at_ = time_point::max();
  std::optional<seen_table> seen_;
  request_id reads_count_from_ = 0;  // earlier ones may show the table before its rebuild
  action::store_cluster stored_;
  action::store_cluster storing_;
  std::vector<node_id> drained_;
  time_point stores_at_ = time_point::min();  // `max` while the id is written
  std::string halt_;                          // why this node has stopped its chains
  std::uint64_t halted_for_ = 0;              // the newest table that a rebuild has declared lost
  std::string store_problem_;
  std::set<request_id> writes_;
  std::map<std::size_t, action::set_route> routes_;
  std::string tag_;
  std::map<std::string, int> looks_at_problems_;
  time_point reports_at_ = time_point::min();
  time_point doubted_at_ = time_point::min();
  time_point deadline_{};
  chains::counters counters_;
};

}  // namespace artillery::chains
