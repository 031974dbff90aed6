#include "replication/register/next_voters.hpp"

#include <algorithm>

#include "artillery/error.hpp"

namespace artillery::replication {

namespace {

auto find_voter(const std::vector<member>& voters, const node_id& who) noexcept {
  return std::find_if(voters.begin(), voters.end(), [&who](const member& one) { return one.id.node == who; });
}

std::string name_of(const met_voter& one) {
  return "node " + to_string(one.voter.id.node) + " at " + to_string(one.voter.at);
}

}  // namespace

std::optional<std::vector<member>> next_voters(const std::vector<member>& now, const voter_change& what) {
  const auto& [gone, added] = what;
  std::vector<member> next = now;
  const auto leaving = find_voter(now, gone);
  const bool leaves = leaving != now.end();
  const bool is_listed = find_voter(now, added.node) != now.end();
  const bool joins = !added.node.is_none() && !is_listed;
  const member joining{{added.node, 0}, added.at};
  const bool returns = leaves && gone == added.node;  // it lost its directory, and votes with another one
  if (leaves && is_listed && !returns) return std::nullopt;
  if (leaves && (joins || returns)) {
    next[static_cast<std::size_t>(leaving - now.begin())] = joining;
  } else if (leaves) {
    next.erase(next.begin() + (leaving - now.begin()));
  } else if (joins && !gone.is_none()) {
    return std::nullopt;  // the node to be replaced is no voter
  } else if (joins) {
    next.push_back(joining);
  }
  if (next.empty() || next.size() > view_replicas_max) return std::nullopt;
  return next;
}

std::optional<std::vector<member>> next_voters(const voter_hand_over& what) {
  const auto is_valid = [&what](const member& one) {
    const bool stays = std::ranges::count(what.from, one.id, &member::id) != 0;
    return !one.id.node.is_none() && !one.at.is_none() && (stays || one.id.incarnation == 0) &&
           &*find_voter(what.to, one.id.node) == &one;
  };
  if (what.to.empty() || what.to.size() > view_replicas_max || !std::ranges::all_of(what.to, is_valid))
    return std::nullopt;
  return what.to;
}

voter_objection objection_to_voters(const std::vector<met_voter>& met, std::uint64_t genesis, std::size_t answers_min) {
  std::size_t answered = 0;
  for (const met_voter& one : met) {
    if (one.has_answered) ++answered;
    if (one.has_answered && !one.knows_terms) {
      return {errc::unsupported_version, name_of(one) + " runs a release whose voters are fixed: upgrade it first"};
    }
    if (one.genesis != 0 && one.genesis != genesis) {
      return {errc::genesis_mismatch,
              name_of(one) + " is a voter of another chain: stop it, put its directory aside, and start it again"};
    }
    if (!one.has_answered && one.voter.id.incarnation == 0) {
      return {errc::timed_out, name_of(one) + " does not answer: start it, or name another node"};
    }
  }
  const bool is_majority = answered > met.size() / 2;
  if (is_majority && answered >= answers_min) return {};
  return {errc::timed_out, "only " + std::to_string(answered) + " of the " + std::to_string(met.size()) +
                               " next voters answer" + (is_majority ? "" : ", which is no majority") +
                               ": start the others first"};
}

}  // namespace artillery::replication
