#include "chains/placement/departure.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "chains/reports.hpp"
#include "node/chain_role.hpp"
#include "node/life_cycle/leave_rule.hpp"
#include "node/node_names.hpp"

namespace artillery::chains {

namespace {

constexpr duration departure_interval = std::chrono::milliseconds{50};
/// Time to learn of a view that was proposed before the tail received the notice, and to notify its tail, too.
constexpr duration departure_notice_time = std::chrono::milliseconds{200};

/// Whether an exit could make the tail wait for a lease of this node, which is no replica of the view. A learner may be
/// promoted at any moment. A former replica ends the wait with the handshake in which it compares its data.
bool may_hold_up_tail(const replication::replica_status& here, const host_list& hosts) {
  if (here.view.replicas.empty() || !hosts.is_present(here.view.replicas.back().id.node)) return false;
  const bool was_reader = std::ranges::count(here.view.readers, here.self.node, &replication::replica_id::node) != 0;
  return here.role == replication::role::learner || (was_reader && !here.is_redundant);
}

/// What one update knows about the other nodes.
struct shard_evidence {
  const detail::leave_notice& notice;
  const table_rows& table;
  const host_list& hosts;
  const settings& own;
  disk_room room{table};

  [[nodiscard]] std::size_t floor() const noexcept {
    return detail::copies_floor(table.cluster.copies, own.replicas_min);
  }
  [[nodiscard]] bool stays(const node_id& who) const {
    return notice.manner != detail::leave_manner::careful || std::ranges::count(notice.staying, who) != 0;
  }
  [[nodiscard]] bool has_room(const node_id& who, std::size_t chain) const {
    const auto row = table.nodes.find(who);
    return row == table.nodes.end() || room.missing(row->second, chains_wanted_at(table, who), chain) == 0;
  }
  /// The offer of a silent node stands, and its tag still shows it.
  [[nodiscard]] bool may_offer(const node_id& who) const {
    const host_list::host* const host = hosts.find(who);
    const auto row = table.nodes.find(who);
    return host != nullptr && host->tag.port != 0 && host->tag.is_offered &&
           (row != table.nodes.end() ? !row->second.is_draining : host->tag.cluster == table.cluster.id);
  }

  [[nodiscard]] detail::release_verdict judge(std::size_t chain, const replication::view& view) const {
    detail::survey_result peers{published_reports(chain, view, table, hosts, own.id)};
    std::erase_if(peers.answered, [&](const auto& each) { return each.first != own.id && !stays(each.first); });
    for (auto& [who, report] : peers.answered)
      report.is_sound = report.is_sound && (report.epoch != 0 || has_room(who, chain));
    detail::release_request asked{own.id, floor()};
    asked.is_table_voter = notice.is_vote_needed;
    std::ranges::copy_if(notice.awaited, std::back_inserter(asked.newcomers),
                         [&](const node_id& who) { return may_offer(who); });
    detail::release_verdict verdict = detail::may_release(asked, view, peers);
    verdict.is_vote_needed = notice.is_vote_needed;
    return verdict;
  }

  /// A shard that is not here concerns a needed voter of the root only while another leave may depend on the table.
  [[nodiscard]] bool depends_on_vote(const replication::view& view) const {
    return notice.is_vote_needed && std::ranges::any_of(view.replicas, [&](const replication::member& each) {
             const node_id& who = each.id.node;
             return hosts.is_leaving(who) || std::ranges::count(notice.awaited, who) != 0 ||
                    (who != own.id && hosts.is_present(who) && !stays(who));
           });
  }
};

/// Collects the verdicts on single shards for the operator.
class departure_remark {
public:
  void add(std::size_t chain, detail::leave_step next, const detail::release_verdict& verdict, bool is_here) {
    if (next != detail::leave_step::go) {
      awaited_.push_back(std::to_string(chain));
      successors_.insert(verdict.successors.begin(), verdict.successors.end());
    } else if (is_here && !verdict.is_safe()) {
      (verdict.is_last_copy ? lost_ : short_).push_back(std::to_string(chain));
    }
  }
  /// The shard has dropped this node during its leave, and has too few copies now.
  void add_dropped(std::size_t chain) { short_.push_back(std::to_string(chain)); }

  [[nodiscard]] std::string text(const shard_evidence& known) const {
    if (awaited_.empty()) {
      const std::string lost =
          lost_.empty() ? "" : "no other running node has a copy of these shards: " + detail::listed(lost_);
      if (short_.empty()) return lost;
      return lost + (lost.empty() ? "" : "; ") + "these shards have too few healthy copies: " + detail::listed(short_);
    }
    std::vector<std::string> names;
    for (const node_id& each : successors_) {
      const bool has_room = known.has_room(each, known.room.smallest_chain());
      names.push_back(known.hosts.name_of(each) + (!known.stays(each) ? " (no answer)"
                                                   : has_room         ? ""
                                                                      : " (no room on its disk)"));
    }
    return "waiting until another node has a copy of these shards: " + detail::listed(awaited_) +
           "; the candidates are " + detail::listed(names);
  }

private:
  std::vector<std::string> awaited_;
  std::vector<std::string> lost_;
  std::vector<std::string> short_;
  std::set<node_id> successors_;
};

}  // namespace

void departure::on_notice(std::optional<detail::leave_notice> notice) {
  if (!notice) *this = {};
  notice_ = std::move(notice);
  reported_.reset();
}

void departure::update(table_copy& copy, const host_list& hosts, bool has_table, step& at) {
  if (!notice_) return;
  if (table_asked_ == 0) table_asked_ = copy.refresh(at);
  const shard_evidence known{*notice_, copy.rows(), hosts, at.settings};
  // An external table that has answered this call may return, like a node that is silent.
  const bool can_change = at.settings.has_root ? notice_->can_root_change : has_table || copy.is_from(table_asked_);
  const auto outlook = can_change ? detail::chain_outlook::can_change : detail::chain_outlook::is_stuck;
  detail::departure_report report{*notice_};
  departure_remark remark;
  released_.clear();
  for (std::size_t chain = 0; chain < at.settings.count; ++chain) {
    const auto own = at.facts.replicas.find(chain);
    const bool is_here = own != at.facts.replicas.end() && detail::is_replica_role(own->second.status.role);
    replication::view view = is_here ? own->second.status.view : known.table.view_of(chain);
    if (!is_here) std::erase_if(view.replicas, [&](const auto& each) { return each.id.node == at.settings.id; });
    if (is_here) held_.insert(chain);
    if (!is_here && held_.contains(chain) && view.replicas.size() < known.floor()) remark.add_dropped(chain);
    if (!is_here && !known.depends_on_vote(view)) continue;
    const detail::release_verdict verdict = known.judge(chain, view);
    const detail::leave_step next = mutant(chains_mutation::leaves_last_copy)
                                        ? detail::leave_step::go
                                        : detail::next_leave_step({notice_->manner, verdict, outlook,
                                                                   !at.settings.stores_objects, notice_->is_overdue});
    report.next = std::max(report.next, next);
    remark.add(chain, next, verdict, is_here);
    if (is_here && next <= detail::leave_step::go_although_needed && !verdict.is_last_copy) released_.insert(chain);
  }
  report.has_withdrawn = has_withdrawn(report.next > detail::leave_step::go_although_needed, hosts, at);
  report.remark = remark.text(known);
  ARTILLERY_INVARIANT(notice_->manner == detail::leave_manner::careful || report.next == detail::leave_step::go);
  if (std::exchange(reported_, report) != report) at.act(action::report_departure{std::move(report)});
  at.wake_after(departure_interval);
}

bool departure::has_withdrawn(bool is_needed, const host_list& hosts, step& at) {
  const auto holds_up_tail = [&](const auto& each) {
    const replication::replica_status& here = each.second.status;
    return !detail::is_replica_role(here.role) && each.second.failure.empty() && may_hold_up_tail(here, hosts);
  };
  if (!released_.empty() || std::ranges::any_of(at.facts.replicas, holds_up_tail))
    notifies_until_ = at.now() + departure_notice_time;
  if (is_needed || !needed_until_) needed_until_ = at.now();
  if (is_needed) return false;
  const time_point gives_up_at = *needed_until_ + knobs::withdrawal_time_max.value();
  return at.is_due(notifies_until_) || knobs::withdrawal_time_max.reached_if(at.is_due(gives_up_at));
}

}  // namespace artillery::chains
