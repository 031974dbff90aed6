// A node does not give up the only healthy replica of a data chain.
#include <algorithm>
#include <chrono>

#include "catch.hpp"
#include "chains/placement/departure.hpp"
#include "chains/placement/placement.hpp"
#include "chains/placement/replica_host.hpp"
#include "worlds/chains/ideal_fleet.hpp"

namespace artillery::chains {
namespace {

/// The head of a chain with three replicas, beside a node without one.
struct head_beside_spare {
  head_beside_spare() {
    for (int i = 0; i < 4; ++i) fleet.add();
    REQUIRE(fleet.settle());
    view = fleet.rows().view_of(0);
    own.id = node(0);
    known.now = fleet.now();
    known.replicas[0].status.view = view;
    known.replicas[0].status.role = replication::role::head;
  }
  [[nodiscard]] node_id node(std::size_t position) const { return view.replicas.at(position).id.node; }
  /// Begins at the tail.
  void make_unfit(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) fleet.set_fitness(node(2 - i), host_fitness::unfit);
  }
  [[nodiscard]] host_list hosts(bool head_leaves) const {
    std::vector<membership::member> members = fleet.members();
    membership::member& head = *std::ranges::find(members, own.id, &membership::member::id);
    host_tag tag = fleet.hosts().all().at(own.id).tag;
    tag.is_offered = !head_leaves;
    tag.is_leaving = head_leaves;
    head.tags[std::string{node_config::chains_tag}] = "1 " + to_string(tag);
    head.at = endpoint::v4(10, 0, 0, 99, 7000);
    host_list all = fleet.hosts();
    all.update(members, 1, fleet.now());
    return all;
  }

  sim::ideal_fleet fleet{1, 3};
  replication::view view;
  settings own = fleet.settings();
  facts known;
  output out;
  request_id next_request = 1;
  step at{own, known, out, next_request};
};

TEST_CASE("a leaving node waits if fewer than two healthy replicas stay, and gets a successor at once",
          "[chains][life]") {
  const std::size_t unfit = GENERATE(0U, 1U, 2U, 3U);
  CAPTURE(unfit);
  head_beside_spare head;
  head.make_unfit(unfit);
  const host_list hosts = head.hosts(true);
  departure leave;
  const std::set<node_id> running = head.fleet.present();
  leave.on_notice(detail::leave_notice{.can_root_change = true, .staying = {running.begin(), running.end()}});
  table_copy copy;
  copy.flush(table_copy::interest::bystander, head.at);
  REQUIRE(copy.on_read(std::get<action::read_table>(head.out.actions.at(0)).request, head.fleet.table().read({}),
                       &head.fleet.rows(), head.at));
  leave.update(copy, hosts, true, head.at);

  const bool is_needed = unfit == 1 || unfit == 2;
  CHECK(leave.is_released(0) == !is_needed);
  sim::ideal_table table = head.fleet.table();
  table_update planned = plan(head.fleet.rows(), hosts, head.own, head.known.now, 0);
  if (!planned.empty()) REQUIRE(table.write(planned.finish()));
  CHECK(decode_rows(table.read({}).rows, {}).wanted_of(0).has(head.own.id) == !is_needed);
}

TEST_CASE("a surplus replica stays while it is the only healthy one, and the others are relieved", "[chains][life]") {
  const std::size_t unfit = GENERATE(0U, 1U, 2U, 3U);
  CAPTURE(unfit);
  head_beside_spare head;
  head.make_unfit(unfit);
  table_rows shrunk = head.fleet.rows();
  shrunk.cluster.copies = 2;
  std::erase(shrunk.wanted.at(0).nodes, head.own.id);
  table_copy copy;
  copy.flush(table_copy::interest::bystander, head.at);
  REQUIRE(copy.on_read(std::get<action::read_table>(head.out.actions.at(0)).request, head.fleet.table().read({}),
                       &shrunk, head.at));
  replica_host replicas{{0}, detail::random{1}};
  for (int i = 0; i < 2; ++i) replicas.update(copy, head.hosts(false), {}, head.at);  // the first one starts it

  const bool withdraws = std::ranges::any_of(
      head.out.actions, [](const any_action& each) { return std::holds_alternative<action::change_view>(each); });
  CHECK(withdraws == (unfit != 2));
  const auto relief = placement{shrunk, head.fleet.hosts(), time_point::min(), head.known.now}.next_move();
  CHECK(relief.has_value() == !withdraws);
}

TEST_CASE("the head of a stopped chain does not withdraw for another head", "[chains][life]") {
  const bool is_stopped = GENERATE(false, true);
  head_beside_spare head;
  head.known.replicas[0].status.stopped = is_stopped;
  table_rows turned = head.fleet.rows();
  turned.wanted.at(0).nodes = {head.node(1), head.node(2), head.node(0)};
  table_copy copy;
  copy.flush(table_copy::interest::bystander, head.at);
  REQUIRE(copy.on_read(std::get<action::read_table>(head.out.actions.at(0)).request, head.fleet.table().read({}),
                       &turned, head.at));
  replica_host replicas{{0}, detail::random{1}};
  for (int i = 0; i < 3; ++i, head.known.now += std::chrono::seconds{5}) {
    step later{head.own, head.known, head.out, head.next_request};
    replicas.update(copy, head.hosts(false), {}, later);
  }
  const bool withdraws = std::ranges::any_of(
      head.out.actions, [](const any_action& each) { return std::holds_alternative<action::change_view>(each); });
  CHECK(withdraws != is_stopped);
}

}  // namespace
}  // namespace artillery::chains
