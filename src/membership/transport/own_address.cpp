#include "membership/transport/own_address.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::membership {
namespace {

constexpr duration hold_max = std::chrono::hours{1};

/// Returns the address that most reports name, and the number of these reports. In a tie, the first address wins.
std::pair<endpoint, std::size_t> most_named(const std::vector<endpoint>& reports) {
  std::pair<endpoint, std::size_t> best;
  for (const endpoint& at : reports) {
    const auto named = static_cast<std::size_t>(std::count(reports.begin(), reports.end(), at));
    if (named > best.second) best = {at, named};
  }
  return best;
}

}  // namespace

endpoint own_address::of_machine(const endpoint& at) const noexcept {
  const auto found = std::find_if(machine_.begin(), machine_.end(),
                                  [&](const endpoint& one) { return one.with_port(at.port()) == at; });
  return found == machine_.end() ? endpoint{} : *found;
}

endpoint own_address::set_machine(std::vector<endpoint> machine, const endpoint& published) {
  // A machine that has no network for a moment keeps its address, since every change is sent to all members.
  const bool is_offline = machine.empty() || machine.front().is_loopback();
  if (is_offline && is_chosen() && !published.is_loopback()) return published;
  machine_ = std::move(machine);
  if (!is_chosen() || is_here(base_)) return published;
  base_ = machine_.front();
  outside_ = {};
  doubts_ = {};
  held_until_ = {};
  hold_ = {};
  return base_;
}

endpoint own_address::reached_over(const endpoint& local, const endpoint& published, time_point now,
                                   duration hold_min) {
  const endpoint at = of_machine(local);
  if (at.is_none() || at == base_ || now < held_until_) return published;
  held_until_ = now + hold_min;  // anybody can connect, so only corrections by members make the next wait longer
  return base_ = at;
}

endpoint own_address::seen_at(const std::vector<endpoint>& seen, std::size_t others, const endpoint& published,
                              time_point now, duration hold_min) {
  std::vector<endpoint> here;
  std::vector<endpoint> elsewhere;
  for (const endpoint& at : seen) {
    const endpoint own = of_machine(at);
    const endpoint named = own.is_none() ? at : own;
    if (named != published) (own.is_none() ? elsewhere : here).push_back(named);
  }
  const std::size_t confirmed = seen.size() - here.size() - elsewhere.size();
  const auto [own, own_named] = most_named(here);
  const auto [translated, translated_named] = most_named(elsewhere);
  const bool is_doubted_here = is_here(published) && is_doubted(now, hold_min);
  if (is_doubted_here || !is_here(published)) outside_ = translated.is_none() ? published : translated;
  if (is_here(published) && elsewhere.empty()) outside_ = {};
  if (now < held_until_) return published;
  if (own_named > 2 * confirmed) {
    hold(now, hold_min);
    return base_ = own;
  }
  // Behind some routers, members can still reach the machine's own address. And a single member may report a wrong
  // address. So all of them must report the same one, and at least two, unless there is only one other member.
  const bool is_agreed = translated_named == seen.size() && (translated_named > 1 || others == 1);
  if (elsewhere.empty() || outside_.is_none() || !is_agreed) return published;
  hold(now, hold_min);
  return translated;
}

void own_address::compare(const endpoint& seen, const endpoint& published, time_point now, duration hold_min) {
  // A router may translate the port although the address is right.
  const bool is_same = seen.is_none() || seen.with_port(0) == published.with_port(0);
  if (is_same) outside_ = {};
  if (!is_same && is_doubted(now, hold_min)) outside_ = seen;
}

/// Returns true after two suspicions in a short time. A single one may be due to lost messages.
bool own_address::is_doubted(time_point now, duration hold_min) const noexcept {
  return doubts_[0] && now - *doubts_[0] <= 2 * hold_min;
}

void own_address::hold(time_point now, duration hold_min) {
  hold_ = std::clamp(hold_ * 2, hold_min, std::max(hold_min, hold_max));
  held_until_ = now + hold_;
}

void own_address::hash(detail::state_hash& into, time_point now) const {
  into.add(machine_.size()).add(base_).add(outside_).add(hold_);
  for (const endpoint& at : machine_) into.add(at);
  if (now < held_until_) into.add(held_until_, now);
  for (const std::optional<time_point>& when : doubts_) into.add(when, now);
}

}  // namespace artillery::membership
