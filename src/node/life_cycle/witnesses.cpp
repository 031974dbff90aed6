#include "node/life_cycle/witnesses.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "base/codec/cursor.hpp"
#include "node/chain_role.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// Begins a question and its answer. Older releases answer otherwise. Membership repeats neither: see its
/// `reserved_queries.hpp`.
constexpr std::string_view witness_mark = "witness";
// A question must fit into a datagram.
constexpr std::size_t witness_chains_max = 32;
constexpr std::size_t witnesses_max = 3;
/// A round takes at most twice the time of a probe, which is a sixteenth of the chain's lease within these bounds.
constexpr duration probe_time_min = std::chrono::milliseconds{125};
constexpr duration probe_time_max = std::chrono::seconds{2};

/// In a question: the accused and their chains. In an answer: those that answer, and the chains that the sender serves.
struct witness_message {
  std::vector<node_id> nodes{};
  std::vector<std::uint64_t> chains{};
  duration probe_time{};
};

bytes encode_witness_message(const witness_message& message) {
  std::vector<std::byte> text;
  writer out{text};
  out.put_varint(message.nodes.size());
  for (const node_id& each : message.nodes) out.put(each);
  out.put_varint(message.chains.size());
  for (const std::uint64_t each : message.chains) out.put_varint(each);
  out.put_varint(static_cast<std::uint64_t>(message.probe_time / std::chrono::milliseconds{1}));
  return bytes{std::string{witness_mark} + std::string{as_text(text)}};
}

std::optional<witness_message> decode_witness_message(std::string_view text) {
  if (!text.starts_with(witness_mark)) return std::nullopt;
  reader in{as_bytes(text.substr(witness_mark.size()))};
  witness_message message;
  message.nodes.resize(in.take_count(witnesses::probed_max, sizeof(node_id)));
  for (node_id& each : message.nodes) each = in.take_node_id();
  message.chains.resize(in.take_count(witness_chains_max, 1));
  for (std::uint64_t& each : message.chains) each = in.take_varint();
  const std::chrono::milliseconds time{std::min<std::uint64_t>(in.take_varint(), 60'000)};
  message.probe_time = std::clamp<duration>(time, probe_time_min, probe_time_max);
  return in.failed() ? std::nullopt : std::optional{std::move(message)};
}

bool serves_chain(const witness_step& step, std::uint64_t chain) {
  if (step.lacks_authority) return false;
  return std::ranges::any_of(step.replicas, [chain](const replication::replica_status* own) {
    return own->chain == chain && !own->disk_failed && !own->is_storage_blocked() && is_replica_role(own->role);
  });
}

accusation::answer meaning_of(std::string_view text, const node_id& sender, std::uint64_t chain,
                              const node_id& accused) {
  using enum accusation::answer;
  const auto said = decode_witness_message(text);
  if (sender == accused) return said && std::ranges::count(said->chains, chain) != 0 ? serves : does_not_serve;
  if (!said) return unknown;
  return std::ranges::count(said->nodes, accused) != 0 ? reached : missed;
}

}  // namespace

bytes witnesses::question_about(std::vector<node_id> nodes, duration probe_time) {
  return encode_witness_message({.nodes = std::move(nodes), .probe_time = probe_time});
}

std::optional<std::vector<node_id>> witnesses::reached_in(std::string_view answer) {
  auto said = decode_witness_message(answer);
  return said ? std::optional{std::move(said->nodes)} : std::nullopt;
}

bool witnesses::is_question(const membership::query& asked) noexcept {
  return asked.payload.text().starts_with(witness_mark);
}

/// Membership limits the open questions.
void witnesses::on_question(const membership::query& asked) {
  testimonies_.push_back({asked});
}

/// A query that could not be sent shows nothing about its receivers.
void witnesses::on_answers(std::uint64_t number, std::error_code error,
                           const std::vector<std::pair<node_id, std::string>>& answers) {
  std::erase_if(probes_, [number](const auto& each) { return each.second == number; });
  if (error) {
    rounds_.erase(number);
    for (auto& each : accusations_) each.second.rounds.erase(number);
    std::erase_if(testimonies_, [number](const testimony& each) { return each.probe == number; });
    return;
  }
  if (rounds_.contains(number)) rounds_[number].emplace(answers.begin(), answers.end());
  for (testimony& each : testimonies_) {
    if (each.probe == number) each.answers.emplace(answers.begin(), answers.end());
  }
}

void witnesses::update(witness_step& step) {
  for (testimony& each : std::exchange(testimonies_, {})) {
    if (!testify(each, step)) testimonies_.push_back(std::move(each));
  }
  note_accusations(step);
  for (const auto& [number, answers] : rounds_) {
    if (answers) judge(number, *answers, step);
  }
  std::erase_if(rounds_, [](const auto& each) { return each.second.has_value(); });
  if (accusations_.empty()) return;
  if (step.now >= asks_at_) ask(step);
  step.wakes_at = asks_at_;
}

bool witnesses::testify(testimony& one, witness_step& step) {
  auto message = decode_witness_message(one.asked.payload.text());
  if (!message) return true;
  std::erase(message->nodes, step.self);
  if (!message->nodes.empty() && one.probe == 0) one.probe = probe(message->nodes, message->probe_time, step);
  if (!message->nodes.empty() && !one.answers) return false;
  std::erase_if(message->nodes, [&](const node_id& who) { return !one.answers.value_or(answer_map{}).contains(who); });
  std::erase_if(message->chains, [&](std::uint64_t chain) { return !serves_chain(step, chain); });
  step.answers.emplace_back(std::move(one.asked), encode_witness_message(*message));
  return true;
}

/// Questions about the same nodes share a probe, so that many accusers do not use up this node's queries.
std::uint64_t witnesses::probe(const std::vector<node_id>& accused, duration time, witness_step& step) {
  const auto [open, is_new] = probes_.try_emplace(accused, last_query_ + 1);
  if (is_new) step.queries.push_back({++last_query_, accused, {}, time});
  return open->second;
}

void witnesses::note_accusations(witness_step& step) {
  accusation_map before = std::exchange(accusations_, {});
  for (const replication::replica_status* own : step.replicas) {
    for (const node_id& accused : own->accused) {
      const bool has_witness = own->accused.size() > 1 ||
                               std::ranges::any_of(step.candidates, [&](const node_id& who) { return who != accused; });
      if (has_witness && !mutant(node_mutation::evicts_without_witness)) {
        accusations_[{own->chain, accused}] = std::move(before[{own->chain, accused}]);
      } else {
        step.confirmed.push_back({own->chain, accused});
      }
    }
  }
}

void witnesses::judge(std::uint64_t round, const answer_map& answers, witness_step& step) {
  for (auto& [about, one] : accusations_) {
    if (one.rounds.erase(round) == 0) continue;
    const auto& [chain, accused] = about;
    std::map<node_id, accusation::answer> said;
    for (const auto& [sender, text] : answers) said.emplace(sender, meaning_of(text, sender, chain, accused));
    if (const auto how = one.evidence.weigh(said)) step.confirmed.push_back({chain, accused, *how});
  }
}

void witnesses::ask(witness_step& step) {
  const std::uint64_t round = ++last_query_;
  witness_message question{.probe_time = probe_time_min};
  const auto add = [](auto& list, const auto& one) {
    if (std::ranges::count(list, one) == 0) list.push_back(one);
  };
  for (auto& [about, one] : accusations_) {
    if (question.nodes.size() == probed_max || question.chains.size() == witness_chains_max) break;
    one.rounds.insert(round);
    add(question.chains, about.first);
    add(question.nodes, about.second);
  }
  for (const replication::replica_status* own : step.replicas)
    question.probe_time = std::clamp(own->view.lease / 16, question.probe_time, probe_time_max);
  std::vector<node_id> asked = question.nodes;
  for (const node_id& each : step.candidates) {
    if (asked.size() < question.nodes.size() + witnesses_max) add(asked, each);
  }
  rounds_.emplace(round, std::nullopt);
  asks_at_ = step.now + question.probe_time / accusation::rounds_per_probe_time;
  step.queries.push_back({round, std::move(asked), encode_witness_message(question), 2 * question.probe_time});
}

}  // namespace artillery::detail
