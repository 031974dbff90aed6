#pragma once

#include <algorithm>
#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "net/own_port.hpp"

/// Nodes on loopback in this process, on one thread, and a record of their events.
namespace node_world {

using namespace std::chrono_literals;
using artillery::node;
using artillery::node_config;
using artillery::node_event;

struct watched {
  std::unique_ptr<artillery::node> node;
  std::vector<node_event> events;
  std::optional<std::error_code> ended;

  template <class Fact>
  [[nodiscard]] const Fact* last() const {
    const Fact* found = nullptr;
    for (const node_event& event : events) {
      if (const auto* fact = std::get_if<Fact>(&event)) found = fact;
    }
    return found;
  }
  template <class Fact>
  [[nodiscard]] const Fact* last_of_membership() const {
    const Fact* found = nullptr;
    for (const node_event& event : events) {
      if (const auto* of = std::get_if<artillery::membership::event>(&event)) {
        if (const auto* fact = std::get_if<Fact>(of)) found = fact;
      }
    }
    return found;
  }
};

inline bool is_replica(const watched& one) {
  const auto role = one.node->status().replica.role;
  return role != artillery::replication::role::none && role != artillery::replication::role::learner;
}

/// Whether all these nodes have reported the chain, and are its replicas now.
inline bool have_formed_chain(const std::vector<watched*>& nodes) {
  return std::all_of(nodes.begin(), nodes.end(), [](const watched* one) {
    return one->last<artillery::chain_formed>() != nullptr && is_replica(*one);
  });
}

class world {
public:
  asio::io_context context;
  /// Timings of the nodes that start from now on.
  artillery::timing_preset timings = artillery::timing_preset::local;

  /// Returns the configuration of a node in this world that expects `expect` nodes.
  [[nodiscard]] node_config config(std::size_t expect) const {
    node_config made;
    made.cluster = "test-" + std::to_string(port_);
    made.discovery_port = port_;
    made.timings = timings;
    made.expect = expect;
    return made;
  }

  watched& start(node_config of) {
    auto& one = *nodes_.emplace_back(std::make_unique<watched>());
    one.node = std::make_unique<node>(context.get_executor(), std::move(of));
    one.node->async_run([&one](std::error_code error) { one.ended = error; });
    pull(one);
    return one;
  }

  /// Runs until `reached` holds. Returns false if it does not hold before the deadline.
  ///
  /// Several handlers may run between two checks. A condition that asks for the status of nodes costs as much as their
  /// own work, and nodes that fall behind report each other as failed.
  bool until(const std::function<bool()>& reached, std::chrono::milliseconds deadline = 20s) {
    return run(reached, deadline, 8);
  }

  /// Likewise for a state that passes by itself, and that `until` could miss. It checks after each handler.
  bool until_moment(const std::function<bool()>& reached) { return run(reached, 20s, 1); }

  /// Runs an operation to its end and returns its error and result. `start(handler)` begins the operation.
  template <class Result, class Start>
  std::pair<std::error_code, Result> result_of(Start start) {
    const auto outcome = std::make_shared<std::optional<std::pair<std::error_code, Result>>>();
    start([outcome](std::error_code error, Result result) { outcome->emplace(error, std::move(result)); });
    REQUIRE(until_moment([&] { return outcome->has_value(); }));
    return **outcome;
  }
  template <class Start>
  std::error_code error_of(Start start) {
    const auto outcome = std::make_shared<std::optional<std::error_code>>();
    start([outcome](std::error_code error) { *outcome = error; });
    REQUIRE(until_moment([&] { return outcome->has_value(); }));
    return **outcome;
  }

private:
  bool run(const std::function<bool()>& reached, std::chrono::milliseconds deadline, int handlers_per_check) {
    const auto end = std::chrono::steady_clock::now() + deadline;
    while (!reached()) {
      if (std::chrono::steady_clock::now() >= end) return false;
      context.restart();
      context.run_one_until(end);
      for (int ran = 1; ran < handlers_per_check && context.poll_one() > 0;) ++ran;
    }
    return true;
  }

  static void pull(watched& one) {
    one.node->async_next_event([&one](std::error_code error, node_event event) {
      if (error) return;
      one.events.push_back(std::move(event));
      if (one.node != nullptr) pull(one);
    });
  }

  std::uint16_t port_ = tests::own_port();
  std::vector<std::unique_ptr<watched>> nodes_;
};

}  // namespace node_world
