#include "mutants.hpp"

#include <array>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "chains/mutant.hpp"
#include "discovery/mutant.hpp"
#include "log/mutant.hpp"
#include "membership/maps/map_mutant.hpp"
#include "membership/mutant.hpp"
#include "node/mutant.hpp"
#include "operations_room.hpp"
#include "replication/log_format/mutant.hpp"
#include "replication/mutant.hpp"
#include "replication/register/register_mutant.hpp"

namespace simulator {

namespace {

/// Adds the mutants of a protocol for which `concern` holds to a kind of simulation. `names` has all mutants of the
/// protocol; the first entry stands for none. Mutants for which `by_seeds` does not hold are left to tests.
template <class Mutation, std::size_t N, class Concern, class BySeeds>
void add_mutants(room& to, const std::array<std::string_view, N>& names, Concern concern, BySeeds by_seeds) {
  const std::size_t first = to.mutants.size();
  std::vector<Mutation> those;
  for (std::size_t i = 1; i < N; ++i) {
    if (!concern(static_cast<Mutation>(i))) continue;
    those.push_back(static_cast<Mutation>(i));
    to.mutants.emplace_back(names[i]);
    if (!by_seeds(static_cast<Mutation>(i))) to.left_to_tests.emplace_back(names[i]);
  }
  to.plant = [those, first, others = to.plant](std::size_t which) {
    if (others) others(which);
    const bool is_here = which >= first && which - first < those.size();
    artillery::detail::plant(is_here ? those[which - first] : Mutation::none);
  };
}

bool is_of_recovery(artillery::replication::mutation which) {
  using enum artillery::replication::mutation;
  return which == shorter_log_restarts || which == erases_unshared_data || which == takes_foreign_position ||
         which == grace_outlasts_lock || which == holder_misses_loss || which == acks_with_few_copies ||
         which == erases_only_disk || which == restart_erases_engine || which == engine_cleared_early ||
         which == session_ignores_slew;
}

/// Adds a mutant for each kind of promise, and those of the life cycle. The generator seldom reaches the `rare` ones.
room operations_with_mutants() {
  room made = operations_room();
  const auto add = [&made]<class Mutation, std::size_t N>(const std::array<std::string_view, N>& names,
                                                          std::set<Mutation> those, std::set<Mutation> rare = {}) {
    add_mutants<Mutation>(
        made, names, [&](Mutation which) { return those.contains(which) || rare.contains(which); },
        [&those](Mutation which) { return those.contains(which); });
  };
  using node = artillery::detail::node_mutation;
  using shards = artillery::chains::chains_mutation;
  using chain = artillery::replication::mutation;
  using members = artillery::membership::mutation;
  using log = artillery::replication::machines::log_mutation;
  add(artillery::detail::node_mutation_names,
      std::set{node::leaves_with_last_copy, node::never_replaces_voter, node::keeps_one_copy, node::votes_wait_for_copy,
               node::waits_before_restart, node::recovers_past_silence, node::restarts_uncompared, node::forgets_twin,
               node::forgets_silent_nodes, node::settles_before_shards, node::leaves_with_majority},
      std::set{node::bare_voter_goes, node::ignores_nomination, node::skips_root_confirmation,
               node::retry_forgets_offers});
  add(artillery::chains::chains_mutation_names,
      std::set{shards::leaves_last_copy, shards::forgives_crash_loop, shards::restarts_shard_uncompared});
  add(artillery::replication::mutation_names,
      std::set{chain::no_lease_check, chain::unknown_said_as_failed, chain::view_change_ends_copy,
               chain::copies_ignore_room, chain::copies_again_at_once, chain::sends_late_calls});
  add(artillery::membership::mutation_names,
      std::set{members::no_deduplication, members::no_message_deduplication, members::notices_suffice,
               members::one_lane, members::refuses_new_queries, members::hides_first_events});
  add(artillery::replication::machines::log_mutation_names,
      std::set{log::barrier_skips_apply, log::retries_same_group, log::barrier_ignores_adopter});
  return made;
}

}  // namespace

std::vector<room> rooms_with_mutants() {
  namespace replication = artillery::replication;
  const auto any = [](auto) { return true; };
  const auto of_views = [](replication::mutation which) { return replication::concerns_views(which); };
  const auto of_one_view = [](replication::mutation which) {
    return !replication::concerns_views(which) && !replication::concerns_objects(which);
  };
  const auto in_a_chain = [](replication::register_mutation which) { return replication::shows_in_a_chain(which); };
  const auto by_seeds = [](auto which) { return replication::is_found_by_seeds(which); };
  std::vector<room> all = rooms();
  for (room& one : all) {
    if (one.name == "chain") {
      add_mutants<replication::mutation>(one, replication::mutation_names, of_one_view, by_seeds);
    } else if (one.name == "views") {
      add_mutants<replication::mutation>(one, replication::mutation_names, of_views, by_seeds);
      add_mutants<replication::register_mutation>(one, replication::register_mutation_names, in_a_chain, any);
    } else if (one.name == "objects") {
      add_mutants<replication::mutation>(one, replication::mutation_names, replication::concerns_objects, by_seeds);
    } else if (one.name == "register") {
      add_mutants<replication::register_mutation>(one, replication::register_mutation_names, any, by_seeds);
    } else if (one.name == "membership") {
      add_mutants<artillery::membership::mutation>(one, artillery::membership::mutation_names, any, [](auto which) {
        return artillery::membership::is_found_by_seeds(which);
      });
    } else if (one.name == "maps") {
      add_mutants<artillery::membership::map_mutation>(one, artillery::membership::map_mutation_names, any, any);
    } else if (one.name == "discovery") {
      add_mutants<artillery::discovery::mutation>(
          one, artillery::discovery::mutation_names,
          [](auto which) { return !artillery::discovery::concerns_relays(which); }, any);
    } else if (one.name == "nodes") {
      add_mutants<artillery::detail::node_mutation>(one, artillery::detail::node_mutation_names, any, [](auto which) {
        using enum artillery::detail::node_mutation;
        return which != relies_on_leaving_node && which != client_uses_any_chain &&
               which != joins_with_unsaved_writes && which != shrink_drops_last_copy && which != shrinks_unconfirmed &&
               which < forgets_silent_nodes;
      });
      add_mutants<replication::machines::log_mutation>(
          one, replication::machines::log_mutation_names, any,
          [](auto which) { return which < replication::machines::log_mutation::copy_is_witness; });
      add_mutants<replication::machines::term_mutation>(one, replication::machines::term_mutation_names, any, any);
      add_mutants<replication::mutation>(one, replication::mutation_names, is_of_recovery, any);
      add_mutants<replication::register_mutation>(
          one, replication::register_mutation_names,
          [](auto which) {
            return which == replication::register_mutation::draws_first_epoch ||
                   which == replication::register_mutation::forced_in_memory;
          },
          any);
    } else if (one.name == "chains") {
      add_mutants<artillery::chains::chains_mutation>(
          one, artillery::chains::chains_mutation_names, any, [](auto which) {
            using enum artillery::chains::chains_mutation;
            return which != trusts_absent_stamp && which < forgives_crash_loop;
          });
    } else if (one.name == "relays") {
      add_mutants<artillery::discovery::mutation>(
          one, artillery::discovery::mutation_names,
          [](auto which) { return artillery::discovery::concerns_relays(which); }, any);
    }
  }
  all.push_back(operations_with_mutants());
  return all;
}

}  // namespace simulator
