#include "worlds/views/view_histories.hpp"

#include "worlds/chain/chain_checks.hpp"
#include "worlds/history/linearizability.hpp"
#include "worlds/history/session_checks.hpp"

namespace artillery::sim {
namespace {

constexpr std::uint64_t order_steps_max = 200'000;

}  // namespace

std::optional<std::string> check_backup(const made_backup& made, const history& seen, const journal& committed) {
  const replication::version& last = made.whole.last;
  chain_store expected;
  for (const applied_effect& each : committed) {
    if (each.version.seq > last.seq) break;
    const replication::stored written{each.version, each.erased ? std::nullopt : std::optional{bytes{each.value}}, 0};
    expected.apply_committed(each.key, written);
  }
  const std::string name = "a backup up to " + std::to_string(last.epoch) + '.' + std::to_string(last.seq);
  if (!made.whole.objects.same_as(expected)) return name + " does not have the objects of that moment";
  for (const history_operation& op : seen) {
    const bool was_acknowledged = op.is_write() && op.applied && op.completed_at < made.asked_at;
    if (was_acknowledged && op.version.seq > last.seq)
      return name + " lacks " + op.key + '=' + op.value + ", which was acknowledged before it began";
  }
  return std::nullopt;
}

std::optional<std::string> check_view_histories(const view_observer& observer, const chain_load& users,
                                                std::size_t searched, chain_figures& figures) {
  journal committed;
  if (auto fault = observer.check_versions()) return fault;
  if (auto fault = observer.committed_log(committed)) return fault;
  if (auto fault = check_applied_once(committed)) return fault;
  if (auto fault = users.series().check_order(users.seen(), committed)) return fault;
  const history seen = users.series().with_versions(users.seen(), committed);
  for (const made_backup& each : users.backups()) {
    if (auto fault = check_backup(each, seen, committed)) return fault;
  }
  if (auto fault = observer.check_eventual_reads(seen)) return fault;
  if (auto fault = check_sessions(seen, committed)) return fault;
  history lasting = seen;
  std::erase_if(lasting,
                [](const history_operation& op) { return !op.is_write() && op.level == replication::eventual; });
  if (auto fault = check_against_log(lasting, committed)) return fault;
  if (auto fault = check_monotone_reads(lasting)) return fault;
  for (std::size_t key = 0; key < searched; ++key) {
    const std::string name(1, static_cast<char>('a' + key));
    switch (search_order(lasting, name, order_steps_max)) {
      case search_result::ok: ++figures.orders_searched; break;
      case search_result::gave_up: ++figures.searches_given_up; break;
      case search_result::violated: return "no order explains the operations on '" + name + "'";
    }
  }
  return std::nullopt;
}

}  // namespace artillery::sim
