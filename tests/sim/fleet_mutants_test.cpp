// The short form of `./dev sim mutants` for shared state, joins, mass failures and churn.
#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>

#include "base/assert.hpp"
#include "catch.hpp"
#include "membership/maps/map_mutant.hpp"
#include "membership/mutant.hpp"
#include "worlds/maps/map_world.hpp"
#include "worlds/membership/membership_run.hpp"

namespace {

using seed_runner = artillery::sim::run_result (*)(std::uint64_t, const artillery::sim::run_options&);

std::uint64_t recorded_seed(const std::string& kind, std::string_view mutant) {
  std::ifstream file{std::string{CORPUS} + '/' + kind + ".mutants.txt"};
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(std::string{mutant} + ' ')) return std::stoull(line.substr(mutant.size()));
  }
  return 1;
}

bool seed_fails(seed_runner run, std::uint64_t seed) {
  try {
    return !run(seed, {}).violations.empty();
  } catch (const artillery::detail::broken_invariant&) {
    return true;
  }
}

/// A change of the protocol changes what a seed does, so the search continues after the recorded one.
template <class Mutation>
void check_seeds_find(Mutation mistake, std::string_view name, const std::string& kind, seed_runner run) {
  constexpr std::uint64_t seeds_max = 2'000;
  std::uint64_t seed = recorded_seed(kind, name);
  const std::uint64_t end = seed + seeds_max;
  artillery::detail::plant(mistake);
  while (seed < end && !seed_fails(run, seed)) ++seed;
  artillery::detail::plant(Mutation::none);
  CAPTURE(name, seed);
  CHECK(seed < end);
  CHECK_FALSE(seed_fails(run, seed));
}

}  // namespace

TEST_CASE("seeds find each mutant of shared state and joins", "[maps][mutants]") {
  const auto& names = artillery::membership::map_mutation_names;
  for (std::size_t i = 1; i < names.size(); ++i)
    check_seeds_find(static_cast<artillery::membership::map_mutation>(i), names[i], "maps",
                     artillery::sim::run_map_seed);
}

TEST_CASE("seeds find the mutants of mass failures and churn", "[membership][mutants]") {
  using enum artillery::membership::mutation;
  for (const auto each : {no_roll_call, roll_call_only_direct, roll_call_only_udp, gossips_when_cut_off, ignores_ages,
                          spreads_unverified, never_verifies}) {
    check_seeds_find(each, artillery::membership::mutation_names[static_cast<std::size_t>(each)], "membership",
                     artillery::sim::run_membership_seed);
  }
}
