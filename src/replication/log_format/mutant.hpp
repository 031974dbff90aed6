#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::replication::machines {

/// Mistakes in L11, which the head and the log share, as mutants. The simulator must find each of them.
enum class term_mutation : std::uint8_t {
  none,
  head_ignores_term,       ///< the head takes the entries of an older term
  head_takes_termless,     ///< the head takes entries without a term although the log has one
  head_ignores_end,        ///< the head takes a conditional entry wherever the log ends
  continues_after_hole,    ///< a term takes entries after one that has failed
  leads_before_current,    ///< a node leads before its state machine has the entries of earlier terms
  deposes_healthy_leader,  ///< a candidate begins a term although the log has a leader
};

inline constexpr std::size_t term_mutations = static_cast<std::size_t>(term_mutation::deposes_healthy_leader) + 1;
inline constexpr auto term_mutation_names = detail::enumerator_names<term_mutation, term_mutations>();

using detail::mutant;

}  // namespace artillery::replication::machines
