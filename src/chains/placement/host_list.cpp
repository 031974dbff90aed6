#include "chains/placement/host_list.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <utility>

#include "artillery/chains/types.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/slots.hpp"
#include "node/chain_tags.hpp"

namespace artillery::chains {

namespace {

constexpr std::size_t dissenters_size_max = 200;

// Tags have little room, so these share one number.
constexpr unsigned fitness_bits = 3;
constexpr unsigned cut_off_bit = 4;
constexpr unsigned needs_planner_bit = 8;
constexpr unsigned loading_bit = 16;
constexpr unsigned leaving_bit = 32;
constexpr unsigned restart_bit = 64;

/// Removes a number and the space after it. Returns 0 if there is none.
template <class Number>
Number take_number(std::string_view& text) {
  Number value = 0;
  const char* const end = std::from_chars(text.data(), text.data() + text.size(), value).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return value;
}

std::optional<std::string_view> find_tag(const membership::member& of, std::string_view name) {
  const auto found = of.tags.find(std::string{name});
  return found == of.tags.end() ? std::nullopt : std::optional<std::string_view>{found->second};
}

}  // namespace

std::string to_string(const host_tag& tag) {
  const unsigned state = static_cast<unsigned>(tag.fitness) | (tag.is_cut_off ? cut_off_bit : 0) |
                         (tag.needs_planner ? needs_planner_bit : 0) | (tag.is_loading ? loading_bit : 0) |
                         (tag.is_leaving ? leaving_bit : 0) | (tag.will_restart ? restart_bit : 0);
  std::vector<std::uint64_t> rest{tag.backup, state, tag.proof.chain, tag.proof.epoch, tag.proof.incarnation};
  // The tag of 0.3 ends before the state.
  while (rest.size() > 2 && rest.back() == 0) rest.pop_back();
  std::string text = std::to_string(tag.port) + ' ' + std::to_string(tag.cluster) + (tag.is_offered ? " 1" : " 0");
  for (const std::uint64_t each : rest) text += ' ' + std::to_string(each);
  return text;
}

void host_list::update(const std::vector<membership::member>& members, std::size_t count, time_point now) {
  began_at_ = std::min(began_at_, now);
  dissenters_.clear();
  std::map<node_id, host> next;
  for (const membership::member& each : members) {
    const bool runs = detail::is_present(each.state);
    const auto tag = find_tag(each, node_config::chains_tag);
    std::string_view text = tag.value_or("");
    const auto chains = take_number<std::size_t>(text);
    if (chains != count && runs && (tag || find_tag(each, node_config::replica_tag)) &&
        dissenters_.size() < dissenters_size_max)
      dissenters_ += (dissenters_.empty() ? "" : ", ") + each.name + " has " +
                     (tag ? std::to_string(chains) : "one with its own voters");
    if (chains != count) continue;
    host& known = next[each.id];
    known.name = each.name;
    known.member_at = each.at;
    known.boot = each.boot;
    known.zone = find_tag(each, zone_tag).value_or("");
    known.tag.port = take_number<std::uint16_t>(text);
    known.tag.cluster = take_number<std::uint64_t>(text);
    known.tag.is_offered = take_number<int>(text) == 1;
    known.tag.backup = take_number<std::uint64_t>(text);
    known.is_older = known.tag.port != 0 && text.empty();
    const auto state = take_number<unsigned>(text);
    known.tag.fitness = static_cast<host_fitness>(state & fitness_bits);
    known.tag.is_cut_off = (state & cut_off_bit) != 0;
    known.tag.needs_planner = (state & needs_planner_bit) != 0;
    known.tag.is_loading = (state & loading_bit) != 0;
    known.tag.is_leaving = (state & leaving_bit) != 0;
    known.tag.will_restart = (state & restart_bit) != 0;
    known.tag.proof = {take_number<std::size_t>(text), take_number<std::uint64_t>(text),
                       take_number<std::uint64_t>(text)};
    const host* const before = find(each.id);
    known.worsened_at = before == nullptr || before->tag.fitness < known.tag.fitness ? now : before->worsened_at;
    known.at = each.at.with_port(known.tag.port);
    known.reached_at = each.reached_at.is_none() ? known.at : each.reached_at.with_port(known.tag.port);
    known.runs = runs && known.tag.port != 0;
    known.is_present = known.runs && known.tag.is_offered;
  }
  // Membership may forget a node before it is replaced.
  for (auto [id, before] : hosts_) {
    before.runs = before.is_present = false;
    if (next.size() < 4 * replication::chains_max) next.try_emplace(id, std::move(before));
  }
  for (auto& [id, known] : next) {
    known.absent_since = is_present(id) ? now : absent_since(id);
    if (known.is_present != is_present(id)) changed_at_ = now;
  }
  hosts_ = std::move(next);
  const auto differs = [count](const membership::member& one) { return detail::chain_count_of(one) != count; };
  const auto is_restored = [](const auto& each) { return each.second.is_present && each.second.tag.backup != 0; };
  other_data_.observe(members, differs, std::ranges::any_of(hosts_, is_restored), now);
}

const host_list::host* host_list::find(const node_id& id) const noexcept {
  const auto found = hosts_.find(id);
  return found == hosts_.end() ? nullptr : &found->second;
}

bool host_list::is_present(const node_id& id) const noexcept {
  const host* const known = find(id);
  return known != nullptr && known->is_present;
}

bool host_list::is_leaving(const node_id& id) const noexcept {
  const host* const known = find(id);
  return known != nullptr && known->runs && known->tag.is_leaving;
}

bool host_list::will_restart(const node_id& id) const noexcept {
  const host* const known = find(id);
  return known != nullptr && known->tag.will_restart;
}

bool host_list::is_reimaged(const node_id& id) const noexcept {
  const host* const former = find(id);
  return former != nullptr && !former->runs && std::ranges::any_of(hosts_, [former](const auto& each) {
           return each.second.is_present && each.second.member_at == former->member_at &&
                  each.second.name == former->name;
         });
}

time_point host_list::absent_since(const node_id& id) const noexcept {
  const host* const known = find(id);
  return known == nullptr ? began_at_ : known->absent_since;
}

std::string host_list::name_of(const node_id& id) const {
  const host* const known = find(id);
  return known == nullptr || known->name.empty() ? to_short_string(id) : known->name;
}

}  // namespace artillery::chains
