#include "membership/swim/seed_list.hpp"

#include <algorithm>

#include "membership/maps/map_mutant.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// A seed is reported once the pause between attempts has grown to this many times `config::seed_retry`.
constexpr int silent_after = 8;

/// Number of advisory seeds that are tried for the first time within one `config::seed_retry`.
constexpr int advisory_seeds_at_a_time = 16;

/// True if a member left voluntarily at this address, and no other is there.
bool has_left_from(const endpoint& address, const member_table& members) {
  if (members.present_at(address) != nullptr) return false;
  const auto gone = members.gone_rows();
  return std::any_of(gone.begin(), gone.end(), [&](const member_row* row) {
    return row->standing.state == member_state::left && row->facts->at == address;
  });
}

/// Each look-up renews the addresses of a name. They outlast several look-ups that hang.
std::optional<time_point> end_of_seed(seed_kind kind, const step_context& step) noexcept {
  if (kind == seed_kind::given) return std::nullopt;
  return step.now + (kind == seed_kind::named ? 10 * step.settings.seed_retry_max : step.settings.tombstone);
}

/// With half the pause, a named seed is back within `seed_retry_max`, including jitter and an attempt that hangs.
duration seed_pause_max(seed_kind kind, const config& settings) noexcept {
  if (kind != seed_kind::named || mutant(map_mutation::slow_named_seeds)) return settings.seed_retry_max;
  return std::max(settings.seed_retry, settings.seed_retry_max / 2);
}

}  // namespace

seed_list::addition seed_list::add(const endpoint& address, seed_kind kind, const step_context& step) {
  const auto forgotten_at = end_of_seed(kind, step);
  const auto known = std::find_if(seeds_.begin(), seeds_.end(), [&](const seed& s) { return s.at == address; });
  if (known != seeds_.end()) {
    known->kind = std::min(known->kind, kind);
    known->forgotten_at = known->kind == seed_kind::given ? std::nullopt : std::max(known->forgotten_at, forgotten_at);
    if (kind == seed_kind::named)
      known->next_try = std::min(known->next_try, step.now + seed_pause_max(kind, step.settings));
    return {};
  }
  if (seeds_.size() >= step.settings.seeds_max) {
    const auto advisory = std::find_if(seeds_.begin(), seeds_.end(), [](const seed& s) { return s.forgotten_at; });
    if (advisory == seeds_.end()) return {.error = errc::would_overflow};
    seeds_.erase(advisory);
  }
  const duration delay = forgotten_at ? advisory_delay(step.settings.seed_retry) : duration{};
  seeds_.push_back({.at = address,
                    .next_try = step.now + delay,
                    .wait = step.settings.seed_retry,
                    .forgotten_at = forgotten_at,
                    .kind = kind,
                    .awaited_since = step.now});
  return {.is_new = true};
}

/// Returns how long another advisory seed waits for its first attempt. Advisory seeds may be many members of one
/// cluster. They are tried one after another, since one that answers is enough to learn of the others.
duration seed_list::advisory_delay(duration retry) const {
  const auto is_advisory = [](const seed& s) { return s.forgotten_at.has_value(); };
  if (std::none_of(seeds_.begin(), seeds_.end(), is_advisory)) return {};
  const auto waiting =
      std::count_if(seeds_.begin(), seeds_.end(), [&](const seed& s) { return is_advisory(s) && !s.tried; });
  return retry / advisory_seeds_at_a_time * (waiting + 1);
}

std::vector<endpoint> seed_list::expire(const address_monitor& own, const step_context& step) {
  if (!step.self.is_running()) return {};
  std::erase_if(seeds_, [&](const seed& s) { return s.forgotten_at && own.is_own(s.at, step.self); });
  drop_outdated(step);
  std::vector<endpoint> due;
  for (seed& s : seeds_) {
    if (s.next_try > step.now) continue;
    s.tried = true;
    if (own.is_own(s.at, step.self) || step.members.present_at(s.at) != nullptr) {
      // This seed is this node or a present member. Check it again later, since it may be lost meanwhile.
      s.wait = step.settings.seed_retry;
      s.next_try = step.now + seed_pause_max(s.kind, step.settings);
      continue;
    }
    const auto jitter =
        static_cast<duration::rep>(step.random.below(static_cast<std::uint64_t>(s.wait.count()) / 4 + 1));
    s.next_try =
        step.now + (mutant(mutation::no_seed_retry) ? duration{std::chrono::hours{24}} : s.wait) + duration{jitter};
    s.wait = std::min(s.wait * 2, seed_pause_max(s.kind, step.settings));
    due.push_back(s.at);
  }
  return due;
}

/// Drops advisory seeds of members that have left, and those that were not confirmed for long. A node that is alone
/// keeps them all: they may be its only way back.
void seed_list::drop_outdated(const step_context& step) {
  const bool is_alone = step.members.present() == 0;
  for (seed& s : seeds_) {
    if (is_alone && s.forgotten_at) s.forgotten_at = end_of_seed(s.kind, step);
  }
  if (is_alone) return;
  std::erase_if(seeds_, [&](const seed& s) {
    const bool ends_with_member = s.kind == seed_kind::advisory || mutant(map_mutation::drops_named_seeds);
    return s.forgotten_at && s.next_try <= step.now &&
           (*s.forgotten_at <= step.now || (ends_with_member && has_left_from(s.at, step.members)));
  });
}

void seed_list::retry_all(const step_context& step) noexcept {
  for (seed& s : seeds_) {
    s.wait = step.settings.seed_retry;
    s.next_try = step.now;
    if (!s.tried) s.awaited_since = step.now;
  }
}

void seed_list::retry_given(const step_context& step) noexcept {
  for (seed& s : seeds_) {
    if (s.kind == seed_kind::advisory) continue;
    s.next_try = step.now;
    s.awaited_since = step.now;
  }
}

/// A host that is down may never answer, so it has little time. One that has accepted the stream has `stream_timeout`.
bool seed_list::awaits_answer(stream_table& streams, const step_context& step) const {
  return std::ranges::any_of(seeds_, [&](const seed& s) {
    if (!s.awaited_since || step.members.present_at(s.at) != nullptr) return false;
    const stream* const attempt =
        streams.find_if([&](const stream& each) { return each.purpose == stream_purpose::join && each.peer == s.at; });
    if (attempt == nullptr && s.tried) return false;
    return (attempt != nullptr && attempt->up) || step.now < *s.awaited_since + 4 * step.settings.probe_timeout;
  });
}

std::vector<endpoint> seed_list::addresses() const {
  std::vector<endpoint> all(seeds_.size());
  std::ranges::transform(seeds_, all.begin(), &seed::at);
  return all;
}

void seed_list::on_missed(const endpoint& address, datagram_channel& datagrams, const step_context& step) {
  if (!step.self.is_running()) return;
  datagrams.send_with_own_claim(address, announce{}, step);
  const auto found = std::find_if(seeds_.begin(), seeds_.end(), [&](const seed& s) { return s.at == address; });
  if (found != seeds_.end()) found->awaited_since.reset();
  const bool is_silent = found != seeds_.end() && found->wait >= silent_after * step.settings.seed_retry;
  if (!is_silent) return;
  step.notices.emplace_back(silent_seed{address, found->kind});
}

void seed_list::on_foreign(const endpoint& address, const step_context& step) {
  std::erase_if(step.notices, [&](const driver_notice& one) {
    const auto* silent = std::get_if<silent_seed>(&one);
    return silent != nullptr && silent->at == address;
  });
}

std::vector<endpoint> seed_list::contacts(std::size_t max, const member_table& members) const {
  std::vector<endpoint> all;
  const auto add = [&](const endpoint& address) {
    if (all.size() < max && std::find(all.begin(), all.end(), address) == all.end()) all.push_back(address);
  };
  for (const member_row& row : members) {
    if (row.present()) add(row.facts->at);
  }
  for (const member_row* row : members.gone_rows()) {
    if (row->standing.state == member_state::failed) add(row->facts->at);
  }
  for (const seed& s : seeds_) {
    if (s.forgotten_at && !has_left_from(s.at, members)) add(s.at);
  }
  return all;
}

void seed_list::hash(detail::state_hash& into, time_point now) const {
  into.add(seeds_.size());
  for (const seed& s : seeds_) {
    into.add(s.at).add(s.next_try, now).add(s.wait).add(s.kind).add(s.awaited_since.has_value());
    if (s.forgotten_at) into.add(*s.forgotten_at, now);
  }
}

void answer_announce(const endpoint& from, const items& with, const roster& known, datagram_channel& datagrams,
                     const step_context& step) {
  if (!step.self.is_running() || with.claims.empty() || !known.admits(with.claims.front(), step.settings)) return;
  datagram_writer writer = datagrams.begin(gossip{});
  writer.add(step.self.own_claim());
  if (!datagrams.budget().allows_claims(step.settings.datagram_max)) return datagrams.send(from, writer, step);
  for (const member_row& row : step.members) {
    const auto what = row.standing.state == member_state::alive ? known.claim_to_spread(row.key, step) : std::nullopt;
    if (what && !writer.add(*what)) break;
  }
  datagrams.send(from, writer, step);
}

}  // namespace artillery::membership
