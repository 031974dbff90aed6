#pragma once

#include <cstdint>
#include <vector>

#include "fuzz/datagrams.hpp"
#include "replication/register/register_message.hpp"
#include "replication/register/voter_state.hpp"

// Messages between three voters of chain 7, and those who ask them.

namespace fuzz {

namespace replication = artillery::replication;

[[nodiscard]] inline replication::replica_id register_voter(unsigned which) {
  return {{8, which + 1}, 10};
}
[[nodiscard]] inline artillery::endpoint voter_address(unsigned which) {
  return artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(which), 7400);
}

[[nodiscard]] inline replication::view register_view() {
  replication::view made;
  made.chain = 7;
  made.epoch = 2;
  made.replicas = {{{{1, 2}, 3}, artillery::endpoint::v4(10, 0, 0, 1, 7000)}};
  made.readers = {{{1, 2}, 3}, {{4, 5}, 6}};
  for (unsigned which = 0; which < 3; ++which) made.voters.push_back({register_voter(which), voter_address(which)});
  made.leases = replication::lease_mode::timed;
  made.lease = std::chrono::seconds{2};
  made.kept_out = {{9, 9}};
  made.storage = replication::storage_mode::disk;
  return made;
}

[[nodiscard]] inline replication::voter_state founded_voter() {
  replication::voter_state state;
  state.chain = 7;
  state.self = register_voter(0);
  state.genesis = genesis_of(register_view());
  state.promised = {6, {1, 2}, 0x33};
  state.accepted = {5, {1, 2}, 0x33};
  state.value = register_view();
  return state;
}

[[nodiscard]] input encoded_message(std::uint32_t cluster_tag, const auto& message) {
  input out;
  encode(out, cluster_tag, message);
  return out;
}

[[nodiscard]] inline std::vector<input> register_messages(std::uint32_t cluster_tag) {
  std::vector<input> all;
  for (std::uint8_t what = 0; what <= replication::register_question_max; ++what) {
    replication::register_request asked;
    asked.what = static_cast<replication::register_question>(what);
    asked.number = 1;
    asked.chain = 7;
    asked.genesis = founded_voter().genesis;
    asked.asker = {{1, 2}, 3};
    asked.voter = register_voter(0).incarnation;
    asked.at = {7, {1, 2}, 0x33};
    asked.epoch = 2;
    asked.value = register_view();
    asked.whom = {{{4, 5}, 6}};
    all.push_back(encoded_message(cluster_tag, asked));
    asked.term = 9;
    asked.length = std::chrono::milliseconds{50};
    all.push_back(encoded_message(cluster_tag, asked));
    for (std::uint8_t verdict = 0; verdict <= replication::voter_verdict_max; ++verdict) {
      replication::register_reply answer;
      answer.what = asked.what;
      answer.verdict = static_cast<replication::voter_verdict>(verdict);
      answer.number = 1;
      answer.chain = 7;
      answer.genesis = asked.genesis;
      answer.voter = register_voter(1);
      answer.at = asked.at;
      answer.epoch = 2;
      answer.quiet = std::chrono::seconds{3};
      answer.value = register_view();
      answer.features = replication::feature_terms;
      all.push_back(encoded_message(cluster_tag, answer));
    }
  }
  return all;
}

}  // namespace fuzz
