#include "worlds/nodes/node_operator.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

constexpr duration command_patience = std::chrono::seconds{40};

bool has_text(std::string_view all, std::string_view text) noexcept {
  return all.find(text) != std::string_view::npos;
}

bool says(const machine& at, std::string_view text) {
  return at.process != nullptr && has_text(at.process->status().chain_remark, text);
}

/// Of equal copies, that of the first machine ranks highest.
std::tuple<std::uint64_t, std::uint64_t, std::size_t> extent_of_copy(const machine* at) {
  const replication::replica_status here = at->process->status().replica;
  return {here.last_epoch, here.last, ~at->index};
}

/// Includes the nodes of a lost root, which advise against a restart. The chains must survive that mistake.
std::vector<machine*> with_lost_data(std::vector<machine*> all) {
  std::erase_if(all, [](const machine* one) {
    if (one->config.expect == 0) return true;  // the command needs a replica
    return !says(*one, "To begin again now") && !says(*one, "cannot be restarted");
  });
  return all;
}

bool has_later_copy(const machine& at) {
  if (at.config.chains.count == 0) return says(at, "run the command at another node");
  const detail::node_facts known = at.process->modules().facts();
  return known.replica.last_epoch > std::max(known.replica.view.epoch, known.client_view.epoch);
}

std::vector<machine*> advised_to_force(std::vector<machine*> all) {
  std::erase_if(all, [](const machine* one) {
    if (one->config.chains.count != 0 || says(*one, "To begin again now") || says(*one, "side whose data")) return true;
    const replication::replica_status here = one->process->status().replica;
    return !here.has_copy && (here.role == replication::role::none || here.role == replication::role::learner);
  });
  return all;
}

}  // namespace

std::vector<machine*> node_operator::saying(std::string_view text) const {
  std::vector<machine*> found;
  for (machine& each : cluster_.machines()) {
    if (says(each, text)) found.push_back(&each);
  }
  std::ranges::sort(found, std::ranges::greater{}, extent_of_copy);
  return found;
}

template <class Command>
bool node_operator::run_command(const std::string& step, machine& at, bool must_succeed, Command command) {
  cluster_.note(step, at);
  cluster_.checks().on_operator();
  const std::string advice = at.process->status().chain_remark;
  const auto error = std::make_shared<std::optional<std::error_code>>();
  command(*at.process, [error](const detail::call_result& result) { *error = result.error; });
  world_.run_until([&error] { return error->has_value(); }, command_patience);
  const std::error_code outcome = error->value_or(errc::timed_out);
  world_.note("outcome: " + outcome.message(), at.index);
  if (outcome && must_succeed)
    cluster_.checks().fail(at.config.name + " refuses what it advises (" + outcome.message() + "): " + advice);
  return !outcome;
}

void node_operator::empty_directories(const std::vector<machine*>& of) {
  for (machine* each : of) cluster_.lose_directory(*each);
  for (machine* each : of) cluster_.start(*each);
}

bool node_operator::follow_advice(bool are_all_up) {
  if (!saying("stop all of these nodes").empty() || !saying("stop all nodes and start them again").empty()) {
    for (machine& each : cluster_.machines()) cluster_.kill(each, false);
    for (machine& each : cluster_.machines()) cluster_.start(each);
  } else if (const auto astray = saying("restart this node"); !astray.empty()) {
    for (machine* each : astray) cluster_.kill(*each, false);
    for (machine* each : astray) cluster_.start(*each);
  } else if (choose_side()) {
    return true;
  } else if (const auto foreign = saying("belongs to another chain"); !foreign.empty()) {
    empty_directories(foreign);
  } else if (const auto unused = saying("start this node with an empty directory"); !unused.empty()) {
    empty_directories(unused);
  } else if (keep_one_chain()) {
    return true;
  } else if (auto restored = saying("restored from different backups"); !restored.empty()) {
    std::erase_if(restored, [](machine* one) { return !says(*one, one->config.name + " ("); });
    if (restored.size() < 2) return false;
    empty_directories({restored.begin() + 1, restored.end()});
  } else if (const auto alone = advised_to_force(saying("`artillery recover`")); !alone.empty()) {
    if (uses_recover()) return recover("forces", are_all_up);
    run_command("forces", *alone.front(), are_all_up, [](node_process& node, auto done) { node.force(true, done); });
  } else if (auto lost = with_lost_data(saying("")); !lost.empty()) {
    if (uses_recover() && lost.front()->config.chains.count == 0) return recover("chain_restarts", are_all_up);
    while (lost.size() > 1 && has_later_copy(*lost.front())) lost.erase(lost.begin());
    cluster_.checks().on_restart_command(*lost.front());
    run_command("chain_restarts", *lost.front(), are_all_up,
                [](node_process& node, auto done) { node.restart_chain(done); });
  } else if (const auto empty = saying("start it with an empty directory"); !empty.empty()) {
    empty_directories(empty);
  } else if (!saying("stop these nodes and start them again with empty directories").empty()) {
    empty_directories(saying(""));
  } else {
    return replace_voter();
  }
  return true;
}

bool node_operator::discard_unused_backups() {
  const std::vector<machine*> unused = saying("was restored from a backup to bootstrap a new chain");
  if (!unused.empty()) empty_directories(unused);
  return !unused.empty();
}

/// The other half of the runs keep the released commands under test.
bool node_operator::uses_recover() const {
  return world_.seed_for("verbs") % 2 == 0;
}

/// Tries each node, from the least complete copy on. All but one must refuse.
bool node_operator::recover(const std::string& step, bool must_succeed) {
  std::vector<machine*> all = saying("");
  std::ranges::reverse(all);
  const std::string advice = all.back()->process->status().chain_remark;
  cluster_.note(step, *all.back());
  const bool is_done = std::ranges::any_of(all, [&](machine* at) {
    if (at->process == nullptr || !says(*at, "`artillery recover`")) return false;
    if (says(*at, "To begin again now")) cluster_.checks().on_restart_command(*at);
    return run_command("recoveries", *at, false, [](node_process& node, auto done) { node.recover(done); });
  });
  if (!is_done && must_succeed) cluster_.checks().fail("all nodes refuse the recovery that they advise: " + advice);
  return true;
}

bool node_operator::choose_side() {
  const std::vector<machine*> stopped = saying("So this node serves nothing");
  if (!stopped.empty()) choose_side(stopped);
  return !stopped.empty();
}

/// Keeps either side. The nodes of the other one that cannot set their writes aside need empty directories.
void node_operator::choose_side(const std::vector<machine*>& stopped) {
  const auto refusal = std::make_shared<std::string>();
  const auto command = [refusal](node_process& node, auto done) {
    node.recover([refusal, done](const detail::call_result& result) {
      *refusal = result.recovery.explanation;
      done(result);
    });
  };
  std::vector<machine*> serving = saying("at the side whose data you keep");
  if (serving.empty() || (cluster_.count_of("sides_chosen") == 0 && world_.seed_for("side") % 2 == 0)) {
    if (serving.empty() && !saying("start this node with an empty directory").empty())
      return empty_directories(saying("start this node with an empty directory"));
    serving = stopped;
  }
  run_command("sides_chosen", *serving.front(), false, command);
  if (has_text(*refusal, "move its directory away")) return empty_directories({serving.front()});
  if (has_text(*refusal, "follow its status instead")) {
    keep_one_chain();
    return empty_directories({serving.front()});
  }
  for (machine* const each : saying("`artillery recover`")) {
    if (refusal->starts_with(each->config.name + ' ') && has_text(*refusal, "run the recovery at that node"))
      run_command("recoveries", *each, false, command);
  }
}

bool node_operator::keep_one_chain() {
  const auto divided = saying("keep the chain whose data you need");
  if (divided.empty()) return false;
  std::vector<machine*> others = saying("");
  std::erase_if(others, [kept = divided.front()->process->chain()](machine* one) {
    return one->process->chain() == kept || one->process->chain() == 0;
  });
  empty_directories(others);
  return true;
}

/// The warning ends with the two nodes, each as the start of its id.
bool node_operator::replace_voter() {
  constexpr std::string_view command = "artillery chain replace ";
  for (machine& at : cluster_.machines()) {
    if (at.process == nullptr) continue;
    const node_status status = at.process->status();
    const auto advice = std::ranges::find_if(status.warnings, [&](const auto& one) { return has_text(one, command); });
    if (advice == status.warnings.end()) continue;
    const std::size_t first = advice->find(command) + command.size();
    const std::string names = advice->substr(first, advice->find('`', first) - first);
    std::vector<node_id> known;
    for (const replication::member& each : cluster_.checks().newest_view().voters) known.push_back(each.id.node);
    // The newest view may be that of a forced chain that the operator has given up.
    for (const replication::member& each : status.replica.view.voters) known.push_back(each.id.node);
    for (const machine& each : cluster_.machines()) known.push_back(each.directory.id);
    const auto called = [&known](const std::string& start) {
      const auto found = std::ranges::find_if(known, [&](const auto& id) { return to_string(id).starts_with(start); });
      return found == known.end() ? node_id{} : *found;
    };
    const node_id gone = called(names.substr(0, names.find(' ')));
    const node_id by = called(names.substr(names.find(' ') + 1));
    if (gone.is_none() || by.is_none()) continue;
    run_command("voters_replaced", at, false, [&](node_process& node, auto done) { node.replace(gone, by, done); });
    return true;
  }
  return false;
}

}  // namespace artillery::sim
