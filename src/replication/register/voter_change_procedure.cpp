#include "replication/register/voter_change_procedure.hpp"

#include <utility>

#include "artillery/error.hpp"
#include "replication/register/next_voters.hpp"
#include "replication/register/voter_state.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

voter_change_procedure::step voter_change_procedure::attempt() {
  if (attempts_++ == attempts_max) return result{errc::outcome_unknown};
  return authority_question{authority_read{}};
}

voter_change_procedure::step voter_change_procedure::answered(const authority_answer& answer) {
  if (const auto* done = std::get_if<authority_cas_done>(&answer)) {
    if (done->what != authority_cas_done::outcome::chosen || !done->now) return attempt();
    return result{{}, done->now->view};
  }
  newest_ = std::get<authority_view>(answer).newest.view;
  if (are_same_voters(proposed_, newest_.voters)) return result{{}, newest_};
  const auto* const planned = std::get_if<voter_hand_over>(&what_);
  if (planned != nullptr && !are_same_voters(planned->from, newest_.voters)) return result{errc::stale_epoch};
  if (planned != nullptr && planned->epoch != 0 && planned->epoch != newest_.epoch) return result{errc::stale_epoch};
  auto wanted = planned != nullptr ? next_voters(*planned) : next_voters(newest_.voters, std::get<voter_change>(what_));
  if (!wanted) return result{errc::invalid_argument};
  if (are_same_voters(*wanted, newest_.voters)) return result{{}, newest_};  // it happened already
  return survey{std::move(*wanted)};
}

voter_change_procedure::step voter_change_procedure::failed(std::error_code error) {
  if (error == errc::outcome_unknown) return attempt();
  return result{error};
}

voter_change_procedure::step voter_change_procedure::surveyed(const std::vector<met_voter>& met,
                                                              std::uint64_t genesis) {
  const auto* const planned = std::get_if<voter_hand_over>(&what_);
  voter_objection objection = objection_to_voters(met, genesis, planned != nullptr ? planned->answers_min : 0);
  if (objection.code) return result{objection.code, {}, std::move(objection.explanation)};
  std::vector<member> voters;
  for (const met_voter& one : met) voters.push_back(one.voter);
  if (are_same_voters(voters, newest_.voters)) return result{{}, newest_};
  proposed_ = voters;
  auto next = with_voters(newest_, std::move(voters));
  if (!next) return result{errc::busy};  // too many replicas may still hold leases
  return authority_question{authority_cas{0, newest_.epoch, std::move(*next)}};
}

}  // namespace artillery::replication
