#include "node/procedures/chain_answers.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/replica_findings.hpp"

namespace artillery::detail {

bytes chain_answers::answer_of(std::uint64_t epoch, bool is_blocked) {
  return bytes{(is_blocked && epoch != 0 ? "0" : "") + std::to_string(epoch)};
}

bytes chain_answers::answer_without_log(replication::machine_state state) {
  return bytes{std::string{state == replication::machine_state::absent ? "00" : "000"}};
}

chain_answers::chain_answers(replication::view chain, const node_id& own) : chain_{std::move(chain)}, own_{own} {}

std::vector<node_id> chain_answers::nodes() const {
  std::vector<node_id> all;
  for (const auto* list : {&chain_.replicas, &chain_.voters}) {
    for (const replication::member& each : *list) {
      const bool is_new = std::find(all.begin(), all.end(), each.id.node) == all.end();
      if (each.id.node != own_ && is_new) all.push_back(each.id.node);
    }
  }
  return all;
}

void chain_answers::take(const node_id& from, std::string_view answer) {
  std::uint64_t epoch = 0;
  const auto [rest, error] = std::from_chars(answer.data(), answer.data() + answer.size(), epoch);
  const bool is_number = error == std::errc{} && rest == answer.data() + answer.size();
  epochs_[from] = is_number ? std::optional{epoch} : std::nullopt;
  if (epoch != 0 && answer.starts_with('0')) blocked_.insert(from);
  for (const auto state : {replication::machine_state::absent, replication::machine_state::catching_up}) {
    if (answer == answer_without_log(state).text()) without_log_[from] = state;
  }
}

std::string chain_answers::why_not_to_stop(std::size_t wanted, const chain_lives& lives) const {
  std::vector<std::string> blocked;
  for (const node_id& each : blocked_) blocked.push_back(lives.name_of(each));
  if (std::string why = explain_blocked_replicas(blocked, chain_.replicas.size()); !why.empty()) return why;
  std::vector<node_id> silent;
  std::vector<node_id> without_copy;
  for (const node_id& each : nodes()) {
    const auto answer = epochs_.find(each);
    if (answer == epochs_.end()) {
      silent.push_back(each);
      continue;
    }
    if (without_log_.contains(each)) return explain_incomplete_machine(lives.name_of(each), without_log_.at(each));
    if (!answer->second) continue;
    if (*answer->second > chain_.epoch) return "the chain is changing";
    const auto is_it = [&](const replication::member& one) { return one.id.node == each; };
    const bool is_listed = std::any_of(chain_.replicas.begin(), chain_.replicas.end(), is_it);
    const bool is_kept_out = std::find(chain_.kept_out.begin(), chain_.kept_out.end(), each) != chain_.kept_out.end();
    const bool should_have_one = is_listed || (chain_.replicas.size() < wanted && !is_kept_out);
    if (!should_have_one || *answer->second == chain_.epoch) continue;
    if (is_listed && *answer->second != 0) return "the chain is changing";
    without_copy.push_back(each);
  }
  if (!without_copy.empty())
    return lives.names_of(without_copy) + (without_copy.size() == 1 ? " needs" : " need") +
           " a complete copy of the data first";
  const auto is_silent_replica = [&](const replication::member& one) {
    return std::find(silent.begin(), silent.end(), one.id.node) != silent.end();
  };
  const bool lacks_replica = std::any_of(chain_.replicas.begin(), chain_.replicas.end(), is_silent_replica);
  const auto silent_voters =
      static_cast<std::size_t>(std::count_if(chain_.voters.begin(), chain_.voters.end(), is_silent_replica));
  const std::size_t majority = chain_.voters.size() / 2 + 1;
  const bool lacks_voter = !chain_.voters.empty() && chain_.voters.size() - silent_voters <= majority;
  if (!lacks_replica && !lacks_voter) return {};
  return lives.names_of(silent) + (silent.size() == 1 ? " does not answer" : " do not answer");
}

}  // namespace artillery::detail
