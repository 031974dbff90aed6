#include "node/data_holders.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "artillery/node/types.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/life_cycle/peer_report.hpp"
#include "node/mutant.hpp"
#include "node/node_names.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

namespace {

/// A lone node needs a moment to publish that it is empty. If it ends sooner, it is not remembered as a holder.
constexpr duration remembered_after = std::chrono::seconds{1};
/// Further holders change no decision.
constexpr std::size_t holders_max = 16;

/// What a member's tags say about its data, whatever its number of chains is.
struct published_data {
  std::optional<replica_tag> replica;
  std::string_view chain;
  std::size_t chains = 0;
  bool hosts_chains = false;
  bool knows_table = false;
  bool has_restored_chains = false;
};

published_data data_of(const membership::member& one) {
  published_data data{parse_replica_tag(tag_of(one, node_config::replica_tag)), tag_of(one, node_config::chain_tag)};
  if (!data.replica && data.chain.empty())
    data = {parse_replica_tag(tag_of(one, root_replica_tag)), tag_of(one, root_chain_tag)};
  std::array<std::uint64_t, 5> numbers{};  // the number of chains, then a `chains::host_tag`
  std::string_view text = tag_of(one, node_config::chains_tag);
  for (std::uint64_t& each : numbers) each = take_decimal(text);
  data.chains = static_cast<std::size_t>(numbers[0]);
  data.hosts_chains = numbers[1] != 0;
  data.knows_table = numbers[2] != 0;
  data.has_restored_chains = numbers[4] != 0;
  return data;
}

bool has_shared_chain(const published_data& data) {
  const auto chain = parse_chain_tag(data.chain);
  return chain && chain->list.empty();
}

bool may_hold_data(const published_data& data) {
  if (data.hosts_chains && (data.knows_table || data.has_restored_chains)) return true;
  if (!data.replica) return data.chain == unused_data_text;
  if (data.replica->expect == 1) return !data.replica->is_empty;
  return data.replica->restored != 0 || has_shared_chain(data);
}

std::string describe_holder(const membership::member& one, const published_data& data) {
  const std::string name = name_with_id(one.name, one.id);
  if (data.chains != 0) return name + " with `chains` " + std::to_string(data.chains);
  return name + " with `expect` " + std::to_string(data.replica ? data.replica->expect : 0) + " and one chain";
}

}  // namespace

std::size_t chain_count_of(const membership::member& one) {
  return data_of(one).chains;
}

bool wants_to_found(const membership::member& one) {
  if (!is_present(one.state)) return false;
  const published_data data = data_of(one);
  if (data.hosts_chains && !data.knows_table) return true;
  return data.replica && data.replica->expect > 1 && !has_shared_chain(data);
}

bool brings_restored_chains(const membership::member& one, std::size_t chains) {
  const published_data data = data_of(one);
  return is_present(one.state) && data.has_restored_chains && data.chains == chains;
}

void data_holders::observe(const std::vector<membership::member>& members, const filter& has_other_settings,
                           bool brings_backup, time_point now) {
  if (mutant(node_mutation::founds_beside_data)) return;
  std::map<node_id, holder> absent = std::exchange(holders_, {});
  for (const membership::member& each : members) {
    if (!is_present(each.state)) continue;
    const published_data data = data_of(each);
    // A process joins before it publishes its tags.
    if (!data.replica && data.chain.empty() && !data.hosts_chains) continue;
    const auto before = absent.extract(each.id);
    const bool is_lone = data.replica && data.replica->expect == 1;
    const duration doubt = is_lone ? remembered_after : duration{};
    if (may_hold_data(data) && has_other_settings(each) && holders_.size() < holders_max)
      holders_.emplace(each.id,
                       holder{before ? before.mapped().remembered_from : now + doubt, describe_holder(each, data),
                              each.name, is_lone ? std::optional{data.chains} : std::nullopt});
  }
  if (brings_backup || mutant(node_mutation::forgets_absent_data)) return;
  for (auto& [id, each] : absent) {
    each.is_present = false;
    if (each.remembered_from <= now && holders_.size() < holders_max) holders_.emplace(id, std::move(each));
  }
}

std::string data_holders::explain(std::size_t expect, std::size_t chains) const {
  constexpr std::size_t named_max = 3;
  if (holders_.empty()) return {};
  std::vector<std::string> names;
  for (const auto& [id, each] : holders_) {
    if (names.size() < named_max) names.push_back(each.description + (each.is_present ? "" : " (absent now)"));
  }
  const holder& first = holders_.begin()->second;
  if (expect != 0 && holders_.size() == 1 && first.private_chains == chains)
    return explain_lone_holder(names.front(), first.name, expect);
  if (holders_.size() > named_max) names.emplace_back("others");
  return explain_data_holders(listed(names));
}

}  // namespace artillery::detail
