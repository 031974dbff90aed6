#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/procedures/resize_procedure.hpp"
#include "node/procedures/shrink_procedure.hpp"
#include "node/procedures/size_keeper.hpp"
#include "surveyed_step.hpp"

namespace artillery::detail {

/// The resize procedures of node 1, the head of a chain on disks. All its nodes are replicas and voters.
struct resizing_head {
  static constexpr std::uint64_t genesis = 9;

  node_settings settings;
  node_facts facts;
  peer_survey survey;
  size_keeper keeper{{}};
  shrink_procedure shrinking;
  resize_procedure resizing;
  node_output out;
  std::vector<node_id> staying;
  std::vector<std::string> pending;
  std::set<std::uint64_t> silent;
  /// Changes the answer of another node, which otherwise equals that of the head.
  std::function<void(std::uint64_t, peer_report&)> adapt = [](std::uint64_t, peer_report&) {};

  explicit resizing_head(std::uint64_t nodes, const replication::chain_size& stored = {}) {
    settings.id = {0, 1};
    settings.expect = nodes;
    settings.has_directory = settings.stores_objects = true;
    facts.now = time_point{std::chrono::hours{1}};
    facts.replica.self = {settings.id, 1};
    facts.replica.role = replication::role::head;
    facts.replica.size = stored;
    view().epoch = 2;
    view().storage = replication::storage_mode::disk;
    for (std::uint64_t low = 1; low <= nodes; ++low) {
      view().replicas.push_back({{{0, low}, low}, {}});
      add_member();
    }
    view().voters = view().replicas;
  }

  [[nodiscard]] static std::vector<node_id> ids(std::initializer_list<std::uint64_t> lows) {
    std::vector<node_id> all;
    for (const std::uint64_t low : lows) all.push_back({0, low});
    return all;
  }
  replication::view& view() { return facts.replica.view; }
  void add_member() { facts.members.emplace_back().id.low = ++members_; }
  void hand_over() {
    std::erase_if(view().voters, [this](const auto& one) { return std::ranges::count(staying, one.id.node) == 0; });
    ++view().epoch;
  }
  /// Lets the procedures ask the other nodes, and decide.
  void round() {
    out = {};
    facts.now += std::chrono::milliseconds{250};
    const peer_report own = update();
    // Older releases get further questions.
    for (std::size_t next = 0; next < out.actions.size(); update()) {
      for (; next < out.actions.size(); ++next) {
        if (const auto* asked = std::get_if<action::ask_members>(&out.actions[next])) answer(*asked, own);
      }
    }
  }
  void resize(std::size_t size, const resize_options& how = {}) {
    resizing.begin({7, size, how});
    round();
  }
  template <class Action>
  [[nodiscard]] const Action* did() const {
    const auto found =
        std::ranges::find_if(out.actions, [](const auto& one) { return std::holds_alternative<Action>(one); });
    return found == out.actions.end() ? nullptr : &std::get<Action>(*found);
  }

private:
  peer_report update() {
    surveyed_step step{settings, facts, out, survey};
    keeper.update(step, genesis);
    shrinking.update(step);
    resizing.update(step, true);
    staying = step.staying();
    pending = step.pending;
    return own_report(step);
  }
  void answer(const action::ask_members& asked, const peer_report& own) {
    node_reply reply{asked.reply};
    for (const node_id& who : asked.members) {
      if (silent.contains(who.low)) continue;
      peer_report given = own;
      adapt(who.low, given);
      keeper.learn(given.known);
      reply.answers.emplace_back(who, (given.is_older() ? bytes{} : encode_peer_report(given)).text());
    }
    survey.on_reply(reply);
  }

  std::uint64_t members_ = 0;
};

}  // namespace artillery::detail
