#include "node/procedures/size_census.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/codec/cursor.hpp"
#include "node/diagnosis/pending_changes.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

constexpr duration size_census_interval = std::chrono::milliseconds{200};
constexpr duration size_census_timeout = std::chrono::seconds{1};
/// A query names at most this many members, since it must fit into a datagram. Otherwise it asks all.
constexpr std::size_t census_members_max = 24;
constexpr std::size_t pending_size_max = 600;

}  // namespace

size_answer size_answer_of(const node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const bool is_current =
      step.is_chain_replica() && !here.has_uncommitted_size && here.size.serial == step.known_size.serial;
  const bool can_vote = step.facts.votes.voted_genesis == 0 || step.facts.votes.votes;
  return {.known = {step.genesis, step.known_size},
          .epoch = is_current ? here.view.epoch : 0,
          .replicas_min = step.settings.replicas_min,
          .can_host = step.settings.has_replica() && !here.disk_failed && !step.is_leaving,
          .is_sound = !here.is_storage_blocked() && can_vote,
          .is_durable = step.settings.stores_objects,
          .has_log = here.machine == replication::machine_state::complete,
          .pending = describe_pending(step)};
}

bytes encode_size_answer(const size_answer& answer) {
  std::vector<std::byte> text;
  writer out{text};
  out.put_sized(encode_size_record(answer.known).view()).put_varint(answer.epoch).put_varint(answer.replicas_min);
  for (const bool each : {answer.can_host, answer.is_sound, answer.is_durable, answer.has_log})
    out.put(static_cast<std::uint8_t>(each));
  out.put_sized(answer.pending.substr(0, pending_size_max));
  return bytes::copy(text);
}

/// Older releases send an empty answer. Later ones may append fields.
std::optional<size_answer> decode_size_answer(std::string_view text) {
  if (text.empty()) return size_answer{.is_older = true};
  reader in{as_bytes(text)};
  size_answer answer{.known = decode_size_record(in.take_sized(text.size()))};
  answer.epoch = in.take_varint();
  answer.replicas_min = static_cast<std::size_t>(in.take_varint());
  for (bool* each : {&answer.can_host, &answer.is_sound, &answer.is_durable, &answer.has_log}) *each = in.take<bool>();
  answer.pending = as_text(in.take_sized(pending_size_max));
  return in.failed() ? std::nullopt : std::optional{std::move(answer)};
}

std::optional<size_answers> size_census::poll(std::vector<node_id> nodes, ticket reply, node_step& step) {
  if (step.now > asked_at_ + 2 * size_census_timeout) answers_.reset();  // outdated, as after a pause of this process
  if (!is_asking_ && step.has_reached(asked_at_ + size_census_interval)) {
    asked_at_ = step.now;
    step.wake_at(asked_at_ + size_census_interval);
    std::erase_if(nodes, [&](const node_id& who) { return step.lives.is_own(who) || !step.lives.is_present(who); });
    is_asking_ = !nodes.empty();
    if (nodes.size() > census_members_max) nodes.clear();
    if (is_asking_) {
      step.act(action::ask_members{reply, std::string{node_config::ping_topic}, bytes{std::string{question}},
                                   std::move(nodes), size_census_timeout});
    } else {
      answers_.emplace();
    }
  }
  if (answers_) answers_->insert_or_assign(step.settings.id, size_answer_of(step));
  return std::exchange(answers_, std::nullopt);
}

void size_census::on_reply(const node_reply& reply) {
  if (!std::exchange(is_asking_, false) || reply.error) return;
  answers_.emplace();
  for (const auto& [from, text] : reply.answers) {
    if (auto answer = decode_size_answer(text)) answers_->emplace(from, *std::move(answer));
  }
}

std::vector<node_id> nodes_in_view(const replication::view& chain) {
  std::vector<node_id> all;
  for (const auto* list : {&chain.replicas, &chain.learners, &chain.voters}) {
    for (const replication::member& each : *list) {
      if (std::ranges::count(all, each.id.node) == 0) all.push_back(each.id.node);
    }
  }
  return all;
}

std::string explain_unconfirmed(const size_answers& answers, const node_step& step) {
  const replication::view& chain = step.newest_view();
  for (const replication::member& each : chain.replicas) {
    const auto found = answers.find(each.id.node);
    if (found == answers.end()) return "waiting for an answer of the replica " + step.lives.name_of(each.id.node);
    const size_answer& answer = found->second;
    if (answer.is_older || mutant(node_mutation::shrinks_unconfirmed)) continue;
    if (answer.epoch != chain.epoch || answer.known.size.serial != step.known_size.serial)
      return "waiting until " + step.lives.name_of(each.id.node) + " confirms the chain's view and size";
  }
  return {};
}

}  // namespace artillery::detail
