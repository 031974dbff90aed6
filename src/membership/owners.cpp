#include "artillery/membership/owners.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstdint>
#include <system_error>

#include "base/random.hpp"
#include "base/wide_integer.hpp"

// artillery/membership/owners.hpp defines the result, which must never change: all releases in a cluster must agree on
// it.

namespace artillery::membership {
namespace {

constexpr unsigned cost_fraction_bits = 32;

/// Returns -log2(draw / 2^64) in fixed point, rounded up. A higher draw never has a higher cost.
std::uint64_t cost_of_draw(std::uint64_t draw) noexcept {
  const auto zeros = static_cast<unsigned>(std::countl_zero(draw));
  std::uint64_t mantissa = draw << zeros;
  std::uint64_t fraction = 0;
  for (unsigned i = 0; i < cost_fraction_bits; ++i) {
    const detail::uint128 square = detail::uint128{mantissa} * mantissa;
    const auto bit = static_cast<unsigned>(square >> 127U);
    mantissa = static_cast<std::uint64_t>(square >> (63U + bit));
    fraction = fraction << 1U | bit;
  }
  return (std::uint64_t{zeros + 1} << cost_fraction_bits) - fraction;
}

struct owner_candidate {
  const member* who = nullptr;
  std::uint64_t draw = 1;
  std::uint32_t weight = 1;
  std::string_view zone{};
  std::size_t owners_in_zone = 0;
  mutable std::uint64_t known_cost = 0;  // 0: not computed yet

  [[nodiscard]] detail::uint128 cost() const noexcept {
    if (known_cost == 0) known_cost = cost_of_draw(draw);
    return known_cost;
  }
  /// A lower bound of the cost that needs no logarithm: 1 - u <= -log2(u).
  [[nodiscard]] detail::uint128 least_cost() const noexcept { return ~draw >> (64 - cost_fraction_bits); }

  /// True if this candidate becomes an owner before `other`.
  bool operator<(const owner_candidate& other) const noexcept {
    if (owners_in_zone != other.owners_in_zone) return owners_in_zone < other.owners_in_zone;
    if (weight != other.weight) {  // otherwise the draws give the same order as the costs
      const detail::uint128 theirs = other.cost() * weight;
      if (least_cost() * other.weight > theirs) return false;
      const detail::uint128 ours = cost() * other.weight;
      if (ours != theirs) return ours < theirs;
    }
    return draw != other.draw ? draw > other.draw : who->id < other.who->id;
  }
};

std::string_view tag_or_empty(const member& who, const std::string& name) {
  const auto found = name.empty() ? who.tags.end() : who.tags.find(name);
  return found == who.tags.end() ? std::string_view{} : std::string_view{found->second};
}

/// Returns 0 for a member that may not own keys.
std::uint32_t weight_as_owner(const member& who, const owner_options& options) {
  if (who.state != member_state::alive && who.state != member_state::suspect) return 0;
  if (!std::includes(who.tags.begin(), who.tags.end(), options.tags.begin(), options.tags.end())) return 0;
  const std::string_view text = tag_or_empty(who, options.weight_tag);
  if (text.empty()) return 1;
  std::uint32_t weight = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), weight);
  return error == std::errc{} && end == text.data() + text.size() ? weight : 1;
}

}  // namespace

std::vector<member> owners_of(std::span<const member> members, std::string_view key, std::size_t count,
                              const owner_options& options) {
  const std::uint64_t key_hash = detail::hash_name(key);
  std::vector<owner_candidate> candidates;
  candidates.reserve(members.size());
  for (const member& each : members) {
    const std::uint32_t weight = weight_as_owner(each, options);
    if (weight == 0) continue;
    const std::uint64_t draw = detail::mix64(detail::mix64(key_hash ^ each.id.high) ^ each.id.low) | 1U;
    candidates.push_back({.who = &each, .draw = draw, .weight = weight});
    if (count > 1) candidates.back().zone = tag_or_empty(each, options.zone_tag);
  }

  std::vector<member> owners;
  owners.reserve(std::min(count, candidates.size()));
  while (owners.size() < count && !candidates.empty()) {
    const auto best = std::min_element(candidates.begin(), candidates.end());
    owners.push_back(*best->who);
    const std::string_view zone = best->zone;
    *best = candidates.back();
    candidates.pop_back();
    for (owner_candidate& each : candidates) {
      if (each.zone == zone) ++each.owners_in_zone;
    }
  }
  return owners;
}

}  // namespace artillery::membership
