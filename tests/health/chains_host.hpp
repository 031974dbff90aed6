#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "catch.hpp"
#include "chains/core.hpp"
#include "chains/reports.hpp"
#include "worlds/chains/ideal_fleet.hpp"

namespace artillery::health_tests {

using namespace std::chrono_literals;

/// The production core of the first node of a settled cluster with four chains. The test controls its table, its
/// members and its replicas. Change `settings` only before time has passed.
class chains_host {
public:
  explicit chains_host(std::size_t nodes = 3) {
    sim::ideal_fleet fleet{4, 3};
    for (std::size_t i = 0; i < nodes; ++i) fleet.add();
    REQUIRE(fleet.settle());
    table = fleet.table();
    members = fleet.members();
    settings = fleet.settings();
    settings.id = members.front().id;
    settings.replace_after = 1h;
    settings.probes_table = true;
    facts.now = fleet.now();
    facts.port = 7001;
    for (const auto& [chain, row] : fleet.rows().views) {
      if (!chains::has_replica_at(row.view, settings.id)) continue;
      replication::replica_status& own = facts.replicas[chain].status;
      own.view = row.view;
      own.epoch = row.view.epoch;
      own.role = replication::role::middle;
    }
  }

  void run_for(duration time) {
    if (!core) core.emplace(settings, chains::stored_layout{}, detail::random{1});
    core->set_members(members, facts.now);
    for (const time_point end = facts.now + time; facts.now < end; facts.now += 100ms) {
      chains::output out;
      core->update(facts, out);
      for (const chains::any_action& each : out.actions) perform(each);
      if (!out.results.empty()) answer_ = out.results.back().text;
    }
  }
  health_report health_after(duration time) {
    run_for(time);
    return {core->health(facts.now).findings};
  }
  /// The other nodes answer that their replicas are like this node's.
  std::string why_not_to_stop() {
    answer_ = "no answer";
    core->begin(1, {chains::operator_calls::kind::check_stop, facts.now + 1s});
    run_for(1s);
    return answer_;
  }
  void fail(std::size_t member) { members.at(member).state = membership::member_state::failed; }

  chains::settings settings;
  chains::facts facts;
  std::optional<chains::facts> facts_of_others;  ///< if they differ
  std::vector<membership::member> members;
  sim::ideal_table table;
  chains::table_reply read_reply;  ///< without the rows
  std::string write_error;
  errc write_code = errc::outcome_unknown;  ///< with a `write_error`
  std::optional<chains::core> core;

private:
  void perform(const chains::any_action& what) {
    if (const auto* read = std::get_if<chains::action::read_table>(&what)) {
      if (!read_reply.error) read_reply.rows = table.read(read->keys).rows;
      core->on_reply(read->request, read_reply);
    } else if (const auto* write = std::get_if<chains::action::write_table>(&what)) {
      core->on_reply(write->request, write_error.empty() ? chains::table_reply{.applied = table.write(write->what)}
                                                         : chains::table_reply{write_code, write_error});
    } else if (const auto* asked = std::get_if<chains::action::ask_members>(&what)) {
      std::vector<membership::answer> answers;
      for (const node_id& each : asked->members)
        answers.push_back({each, chains::encode_report(chains::report_of(facts_of_others.value_or(facts)))});
      core->on_survey(asked->call, {}, answers);
    }
  }

  std::string answer_;
};

}  // namespace artillery::health_tests
