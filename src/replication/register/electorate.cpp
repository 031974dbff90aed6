#include "replication/register/electorate.hpp"

#include <algorithm>
#include <utility>

namespace artillery::replication {

electorate::electorate(std::uint32_t cluster, std::uint64_t chain, std::vector<member> voters, const voter_paths& paths)
    : cluster_{cluster}, chain_{chain}, voters_{std::move(voters)}, unanswered_(voters_.size(), 0), paths_{paths} {
  for (const member& one : voters_) places_.push_back(one.at);
}

electorate electorate::next(const view& first) const {
  electorate later{cluster_, chain_, first.voters, paths_};
  later.genesis_ = genesis_;
  later.first_ = first;
  later.locate(located_);
  return later;
}

electorate electorate::others(std::vector<member> nodes) const {
  electorate all{cluster_, chain_, std::move(nodes), paths_};
  all.locate(located_);
  return all;
}

void electorate::learn(std::uint64_t genesis, const std::vector<member>& voters) {
  genesis_ = genesis;
  // Addresses and order stay as they are configured here.
  for (const member& told : voters) {
    if (const auto found = find(told.id.node)) voters_[*found].id.incarnation = told.id.incarnation;
  }
}

void electorate::locate(std::vector<member> places) noexcept {
  located_ = std::move(places);
  for (const member& told : located_) {
    if (const auto found = find(told.id.node)) places_[*found] = told.at;
  }
}

std::optional<std::size_t> electorate::find(const node_id& voter) const noexcept {
  const auto found =
      std::find_if(voters_.begin(), voters_.end(), [&voter](const member& one) { return one.id.node == voter; });
  if (found == voters_.end()) return std::nullopt;
  return static_cast<std::size_t>(found - voters_.begin());
}

std::optional<std::size_t> electorate::find_at(const endpoint& place) const noexcept {
  const auto found = std::find(places_.begin(), places_.end(), place);
  if (found == places_.end()) return std::nullopt;
  return static_cast<std::size_t>(found - places_.begin());
}

bool electorate::are_those(const std::vector<member>& voters) const noexcept {
  return voters.size() == size() &&
         std::all_of(voters.begin(), voters.end(), [this](const member& one) { return find(one.id.node).has_value(); });
}

void electorate::ask(std::size_t to, register_request question, network_effects& out, bool may_fall_back) {
  question.chain = chain_;
  question.voter = voters_[to].id.incarnation;
  if (question.genesis == 0) question.genesis = genesis_;
  question.term = question.what == register_question::identify ? 0 : term();
  encode(scratch_, cluster_, question);
  out.send(connection::datagram(places_[to], paths_.port), scratch_);
  if (unanswered_[to] < unanswered_max) {
    ++unanswered_[to];
  } else if (paths_.fallback && may_fall_back) {
    out.send(connection::datagram(fallback_address(voters_[to].id.node), *paths_.fallback), scratch_);
  }
}

void electorate::ask_all(const register_request& question, const tally& except, network_effects& out) {
  for (std::size_t i = 0; i < size(); ++i) {
    if (!except.has(i)) ask(i, question, out);
  }
}

std::optional<register_reply> electorate::take(bytes_view datagram) const {
  std::error_code error;
  auto answer = decode_register_reply(datagram, cluster_, error);
  if (answer && answer->chain != chain_) answer.reset();
  return answer;
}

void electorate::hash(detail::state_hash& into) const {
  if (!paths_.fallback) return;  // otherwise the number of unanswered questions makes no difference
  for (const std::uint8_t each : unanswered_) into.add(each);
}

}  // namespace artillery::replication
