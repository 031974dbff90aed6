#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::discovery {

/// Mutants for mutation testing: each breaks one rule of the protocol, at the line that implements it. The tests enable
/// one at a time and check that the simulator detects it. In every other build `mutant` is a constant false, so no
/// mutant is compiled.
enum class mutation : std::uint8_t {
  none,
  goodbye_forgotten,        ///< a late copy of an announcement brings back a withdrawn service
  expiry_forgotten,         ///< … or an expired one
  ttl_ignored,              ///< every service stays known for an hour
  epochs_ignored,           ///< only the sequence orders frames, so frames of a new run count as old
  sequence_ignored,         ///< any frame of the same run replaces what is known
  goodbye_out_of_order,     ///< a late goodbye removes a service that was announced after it
  old_life_goes_on,         ///< services of a node's previous run remain after its restart
  own_packets_heard,        ///< a node discovers its own services
  realm_ignored,            ///< frames of other clusters on the port are accepted
  off_link_heard,           ///< … and datagrams that passed a router
  wildcards_kept,           ///< a wildcard address is reported as announced
  one_goodbye,              ///< a withdrawal is complete after the first goodbye
  one_announcement,         ///< a new service is announced once, then at the interval
  bursts_unspaced,          ///< each change starts a burst at once
  bursts_caught_up,         ///< after a pause, all missed announcements of a burst are sent at once
  refresh_unasked,          ///< a service without recent announcements expires without being asked
  questions_at_one_pace,    ///< a browser asks every second, for ever
  seek_answered_and_asked,  ///< a seek that was answered from the table continues to ask
  answers_withdrawn,        ///< a service that is being withdrawn is still offered as an answer
  answers_to_all,           ///< an answer is broadcast
  answers_what_is_known,    ///< the list of known services in a question is ignored
  answers_anything,         ///< … and the type in it
  answers_copies,           ///< a question that arrived twice is answered twice
  answers_unlimited,        ///< the answers to one source are not limited
  answers_larger,           ///< answers may be larger than their question
  one_family,               ///< everything is sent over one address family of a link
  answers_when_late,        ///< after a pause, all delayed answers are sent
  load_ignored,             ///< busy hosts answer as soon as idle ones
  seeks_believe,            ///< a seek returns a known service without asking whether it is alive
  rings_do_not_grow,        ///< a seek never reaches beyond the first relay
  relays_repeat,            ///< a relay forwards each copy of a frame
  relays_keep_hops,         ///< … and does not reduce the hop limit
  relays_keep_wildcards,    ///< … nor replace wildcard addresses, so that receivers take the address of the relay
  relays_answer_larger,     ///< the answers that a relay passes back may be larger than their question
  relays_unlimited,         ///< the number of forwarded frames is not limited
  relays_lose_the_way,      ///< a relay does not pass questions on to the service that they are for
};

inline constexpr std::size_t mutations = static_cast<std::size_t>(mutation::relays_lose_the_way) + 1;
inline constexpr auto mutation_names = detail::enumerator_names<mutation, mutations>();

/// Returns true if only simulations with several links can find the mutant.
[[nodiscard]] constexpr bool concerns_relays(mutation which) noexcept {
  return which >= mutation::seeks_believe;
}

using detail::mutant;

}  // namespace artillery::discovery
