#include "worlds/log/log_users.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "node/known_nodes.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

log_process* log_at(const machine& at) noexcept {
  return at.process == nullptr ? nullptr : at.process->log();
}

replication::log_status log_status_at(const machine* at) {
  if (log_at(*at) == nullptr) return {.state = replication::machine_state::absent};
  return log_at(*at)->core().status();
}

log_users::outcome log_users::submit(const machine& at, std::size_t padding) {
  auto into = std::make_shared<outcome::element_type>();
  if (forward)
    forward(padding, into);
  else
    begin_submit(at, padding, into);
  return into;
}

log_users::outcome log_users::submit_with(const machine& at, const replication::submit_options& options) {
  auto into = std::make_shared<outcome::element_type>();
  begin_submit(at, 30, into, options);
  return into;
}

log_users::outcome log_users::lead(const machine& at, std::function<void(std::uint64_t)> then) {
  auto into = std::make_shared<outcome::element_type>();
  const auto done = [this, &at, into, next = std::move(then)](const log_answer& answer) {
    *into = answer;
    if (answer.error) return;
    checks_.on_use(at);
    checks_.terms().on_lead(
        at, answer.result.index,
        at.log.kind == log_kind::alone ? log_status_at(&at).applied : log_at(at)->workers().state().index);
    if (next) next(answer.result.index);
  };
  log_at(at)->begin([](auto& core, auto request, const auto& step) { core.lead(request, step); }, done);
  return into;
}

log_users::outcome log_users::wait_deposed(const machine& at, std::uint64_t term, std::function<void()> then) {
  auto into = std::make_shared<outcome::element_type>();
  log_at(at)->begin([term](auto& core, auto request, const auto& step) { core.wait_deposed(request, term, step); },
                    [into, next = std::move(then)](const log_answer& answer) {
                      *into = answer;
                      if (next) next();
                    });
  return into;
}

log_users::outcome log_users::resign(const machine& at, std::uint64_t term, const node_id& successor) {
  auto into = std::make_shared<outcome::element_type>();
  log_at(at)->begin(
      [term, successor](auto& core, auto request, const auto& step) { core.resign(request, term, successor, step); },
      [into](const log_answer& answer) { *into = answer; });
  return into;
}

logs::ticket log_users::begin_submit(const machine& at, std::size_t padding, const outcome& into,
                                     const replication::submit_options& options) {
  const bytes data{std::to_string(++last_number_) + std::string(padding, ' ')};
  checks_.terms().on_call(at, last_number_, options);
  return log_at(at)->begin(
      [data, options](auto& core, auto request, const auto& step) {
        core.submit(request, data, step.now + options.timeout, step, {options.after, options.term});
      },
      [this, &at, into, number = last_number_, is_hasty = options.timeout < timeout](const log_answer& answer) {
        if (into != nullptr) *into = answer;
        if (!answer.error) ++succeeded_.entries;
        const bool is_outage = !is_hasty && answer.error != errc::not_leader && answer.error != errc::log_moved;
        checks_.outages().on_result(at, outage_checks::call::entry, is_outage ? answer.error : std::error_code{});
        checks_.on_submitted(log_at(at)->submitter(), number, answer.error, answer.result);
      });
}

log_users::outcome log_users::barrier(const machine& at) {
  auto into = std::make_shared<outcome::element_type>();
  log_at(at)->begin([](auto& core, auto request, const auto& step) { core.barrier(request, step.now + timeout, step); },
                    after_barrier(at, into));
  return into;
}

log_users::outcome log_users::wait_applied(const machine& at, std::uint64_t index) {
  auto into = std::make_shared<outcome::element_type>();
  const auto done = [this, &at, into, index](const log_answer& answer) {
    *into = answer;
    if (answer.error) return;
    const hashed_state& state = log_at(at)->workers().state();
    checks_.on_use(at);
    checks_.on_state(at, state);
    if (answer.result.index < index || (at.log.kind != log_kind::alone && state.index < answer.result.index))
      checks_.fail(at, "ends a wait for entry " + std::to_string(index) + " before it has applied it");
  };
  log_at(at)->begin([index](auto& core, auto request,
                            const auto& step) { core.wait_applied(request, index, step.now + timeout, step); },
                    done);
  return into;
}

log_users::outcome log_users::try_barrier(const machine& at) {
  auto into = std::make_shared<outcome::element_type>();
  log_at(at)->try_barrier(after_barrier(at, into));
  return into;
}

log_process::handler log_users::after_barrier(const machine& at, const outcome& into) {
  return [this, &at, into, before = checks_.newest()](const log_answer& answer) {
    *into = answer;
    // `try_barrier` may always return `busy`.
    if (answer.error != errc::busy) checks_.outages().on_result(at, outage_checks::call::barrier, answer.error);
    if (answer.error) return;
    ++succeeded_.barriers;
    const hashed_state& state = log_at(at)->workers().state();
    const std::uint64_t seen =
        at.log.kind == log_kind::alone ? answer.result.index : std::min(answer.result.index, state.index);
    checks_.on_state(at, state);
    checks_.on_barrier(at, before, {log_at(at)->answered_in(), seen});
  };
}

log_users::outcome log_users::read(const machine& at, std::uint64_t from) {
  auto into = std::make_shared<outcome::element_type>();
  const auto done = [this, &at, into, from](const log_answer& answer) {
    *into = answer;
    if (answer.error == errc::compacted && at.log.kind == log_kind::alone && from >= checks_.copies().trimmed_before())
      checks_.fail(at, "lacks entry " + std::to_string(from) + ", which nobody has trimmed");
    if (!answer.error && answer.entries.empty()) checks_.fail(at, "answers a read with nothing");
    std::uint64_t next = from;
    for (const replication::committed_entry& each : answer.entries) {
      if (next != 0 && each.index != next) checks_.fail(at, "skips entry " + std::to_string(next));
      checks_.on_read(at, each);
      next = each.index + 1;
    }
    succeeded_.entries_read += answer.entries.size();
  };
  log_at(at)->begin([from](auto& core, auto request, const auto& step) { core.read(request, from, 500, step); }, done);
  return into;
}

log_users::outcome log_users::snapshot(const machine& at) {
  auto into = std::make_shared<outcome::element_type>();
  log_at(at)->begin([](auto& core, auto request, const auto& step) { core.snapshot(request, step); },
                    [this, &at, into, before = log_status_at(&at)](const log_answer& answer) {
                      *into = answer;
                      if (!answer.error && before.state == replication::machine_state::complete &&
                          answer.result.index < before.applied)
                        checks_.fail(at, "answers a request with an older snapshot");
                    });
  return into;
}

log_users::outcome log_users::skip(const machine& at, std::uint64_t index, duration time_max,
                                   const std::set<node_id>& forgotten) {
  auto into = std::make_shared<outcome::element_type>();
  auto members = detail::known_nodes_of(at.process->modules().members(), at.directory.id);
  std::erase_if(members, [&](const replication::known_node& each) { return forgotten.contains(each.id); });
  log_at(at)->begin([=](auto& core, auto request,
                        const auto& step) { core.skip(request, index, members, step.now + time_max, step); },
                    [this, &at, into, index](const log_answer& answer) {
                      *into = answer;
                      if (!answer.error && !checks_.is_skipped(index))
                        checks_.fail(at, "confirms a skip that the chain lacks");
                    });
  return into;
}

log_users::outcome log_users::trim(const machine& at, std::uint64_t before) {
  auto into = std::make_shared<outcome::element_type>();
  checks_.copies().on_trim(before);
  log_at(at)->begin(
      [before](auto& core, auto request, const auto& step) { core.trim(request, before, step.now + timeout, step); },
      [into](const log_answer& answer) { *into = answer; });
  return into;
}

}  // namespace artillery::sim
