#include "worlds/discovery/relay_checks.hpp"

#include <algorithm>

namespace artillery::sim {
namespace {

/// A relay forwards 50 frames at once, and 50 a second.
constexpr std::size_t forwards_per_second_max = 100;
/// A service that was heard so recently is returned without a question.
constexpr duration alive_for_max = std::chrono::milliseconds{100};

/// Copies that arrive later may be forwarded again, since a relay remembers a limited number of frames.
constexpr duration remembered_for_min = std::chrono::seconds{5};

}  // namespace

void relay_checks::started(host at, const node_id& as) {
  lives_[at] = {};
  lives_[at].id = as;
}

void relay_checks::died(host at, time_point now) {
  for (auto& [which, of] : offers_) {
    if (of.owner != at || !of.alive) continue;
    of.alive = false;
    of.dead_since = now;
  }
}

void relay_checks::announced(host at, const node_id& instance) {
  offers_[{lives_[at].id, instance}] = {at, true, {}};
}

void relay_checks::withdrawn(host at, const node_id& instance, time_point now) {
  offer& of = offers_[{lives_[at].id, instance}];
  of.alive = false;
  of.dead_since = now;
}

// --- events ---------------------------------------------------------------------------------------------------------

void relay_checks::happened(host at, const discovery::core_event& what, time_point now) {
  if (const auto* ended = std::get_if<discovery::sought>(&what)) return told_sought(at, *ended, now);
  const auto* event = std::get_if<discovery::event>(&what);
  if (event == nullptr) return;
  const auto see = [&](const discovery::service& service, const node_id& node) {
    ++found;
    const auto of = offers_.find({node, service.instance});
    if (of == offers_.end()) return violations_.add("only_what_was_announced", at, now, service.name);
    lives_[at].seen.insert({node, service.instance});
    addresses_are_true(at, of->second, service, now);
  };
  if (const auto* fresh = std::get_if<discovery::found>(event)) see(fresh->what, fresh->node);
  if (const auto* changed = std::get_if<discovery::updated>(event)) see(changed->what, changed->node);
  if (const auto* gone = std::get_if<discovery::lost>(event)) lives_[at].seen.erase({gone->node, gone->what.instance});
}

void relay_checks::addresses_are_true(host at, const offer& of, const discovery::service& what, time_point now) {
  const auto& links = network_.links_of(of.owner);
  for (const endpoint& e : what.endpoints)
    if (e.with_port(0) != discovery_network::global_address(of.owner) &&
        std::none_of(links.begin(), links.end(), [&](const discovery_network::link on) {
          return discovery_network::address(of.owner, on).with_port(e.port()) == e;
        }))
      violations_.add("addresses_are_true", at, now, what.name + " is not at " + to_string(e));
}

void relay_checks::told_sought(host at, const discovery::sought& what, time_point now) {
  seek& of = seeks_[what.request];
  if (++of.ends > 1) violations_.add("seeks_complete_once", at, now, std::to_string(what.request));
  ++(what.found ? seeks_answered : seeks_timed_out);
  if (!what.found) return;
  of.answered = now;
  const auto service = std::find_if(offers_.begin(), offers_.end(),
                                    [&](const auto& entry) { return entry.first.second == what.found->instance; });
  if (service == offers_.end()) return violations_.add("only_what_was_announced", at, now, what.found->name);
  addresses_are_true(at, service->second, *what.found, now);
  if (!service->second.alive && now > service->second.dead_since + alive_for_max + transit_max_)
    violations_.add("the_dead_are_not_returned", at, now, what.found->name + " had ended long before");
}

// --- frames ---------------------------------------------------------------------------------------------------------

void relay_checks::hearing(host at, const discovery::frame& what, std::size_t size) {
  const discovery::frame_header& h = what.header;
  std::uint8_t& most = lives_[at].hops_left[{h.node, h.at.epoch, h.at.sequence}];
  most = std::max(most, h.hop_limit);
  if (h.kind == discovery::frame_kind::seek) lives_[at].may_answer[h.query] += static_cast<std::int64_t>(size);
}

void relay_checks::sending(host at, const endpoint& to, const discovery::frame& what, std::size_t size,
                           time_point now) {
  const discovery::frame_header& h = what.header;
  life& self = lives_[at];
  if (h.kind == discovery::frame_kind::offer) answers_are_no_larger(at, self, h.query, size, now);
  if (h.node == self.id) return;
  ++forwarded;
  const frame_name which{h.node, h.at.epoch, h.at.sequence};
  forwards_once(at, self, which, to, now);
  hops_run_out(at, self, which, h.hop_limit, now);
  relays_are_quiet(at, self, which, now);
}

void relay_checks::forwards_once(host at, life& self, const frame_name& which, const endpoint& to, time_point now) {
  if (!discovery_network::is_everyone(to)) return;
  const auto [before, is_first] = self.forwarded.try_emplace({which, to}, now);
  if (!is_first && now - std::exchange(before->second, now) < remembered_for_min)
    violations_.add("relays_forward_once", at, now, "frame " + std::to_string(std::get<2>(which)) + " again");
}

void relay_checks::hops_run_out(host at, const life& self, const frame_name& which, std::uint8_t hop_limit,
                                time_point now) {
  const auto received = self.hops_left.find(which);
  if (hop_limit != 0 && (received == self.hops_left.end() || hop_limit >= received->second))
    violations_.add("hops_run_out", at, now, std::to_string(hop_limit) + " hops are left");
}

void relay_checks::relays_are_quiet(host at, life& self, const frame_name& which, time_point now) {
  auto& lately = self.lately;
  if (lately.empty() || lately.back().second != which) lately.emplace_back(now, which);
  while (now - lately.front().first >= std::chrono::seconds{1}) lately.pop_front();
  if (lately.size() > forwards_per_second_max)
    violations_.add("relays_are_quiet", at, now, std::to_string(lately.size()) + " frames within a second");
}

void relay_checks::answers_are_no_larger(host at, life& self, std::uint64_t query, std::size_t size, time_point now) {
  std::int64_t& left = self.may_answer[query];
  left -= static_cast<std::int64_t>(size);
  if (left < 0) violations_.add("answers_are_no_larger", at, now, std::to_string(-left) + " bytes too many");
}

// --- after all faults -----------------------------------------------------------------------------------------------

void relay_checks::everything_is_found(host at, time_point now) {
  for (const auto& [which, of] : offers_) {
    if (of.owner == at) continue;
    if (lives_[at].seen.contains(which) != of.alive)
      violations_.add("everything_is_found", at, now,
                      to_short_string(which.second) + " of host " + std::to_string(of.owner) +
                          (of.alive ? " is not in view" : " is still in view"));
  }
}

void relay_checks::the_seek_was_answered(std::uint64_t request, duration within, const char* invariant,
                                         time_point now) {
  const seek& of = seeks_[request];
  if (!of.answered || *of.answered - of.started > within)
    violations_.add(invariant, of.at, now, of.answered ? "the answer was late" : "no answer");
}

}  // namespace artillery::sim
