#include "room.hpp"

#include <algorithm>

#include "sim/runner/violations.hpp"
#include "sim/trace.hpp"

namespace simulator {

namespace sim = artillery::sim;

std::string names_of(const std::vector<room>& all) {
  std::string names;
  for (const room& one : all) names += (names.empty() ? "" : " ") + one.name;
  return names;
}

const room* find_room(const std::vector<room>& all, const std::string& name) {
  const auto found = std::find_if(all.begin(), all.end(), [&](const room& one) { return one.name == name; });
  return found == all.end() ? nullptr : &*found;
}

sim::run_result run_guarded(const room& where, std::uint64_t seed, const sim::run_options& options) {
  return sim::running::guarded([&] { return where.run(seed, options); });
}

std::optional<std::uint64_t> hash_of_draws(const room& where, std::uint64_t seed, const sim::run_options& options) {
  if (!where.describe) return std::nullopt;
  sim::trace hash;
  for (const auto& [name, value] : where.describe(seed, options)) hash.add(name).add(value);
  return hash.value();
}

}  // namespace simulator
