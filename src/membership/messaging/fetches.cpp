#include "membership/messaging/fetches.hpp"

#include <algorithm>
#include <iterator>

#include "membership/knobs.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// Returns the members from which to fetch the event. If no streams open to those that have it, another member may have
/// fetched it. Returns none if that is hopeless, too.
std::vector<endpoint> sources_of(const fetch& f, bool is_cut_off, const step_context& step) {
  std::vector<endpoint> holders = f.sources;
  const member_row* origin = step.members.find(f.origin);
  // Each attempt at a departed member lengthens the pause before the next one.
  const auto has_departed = [&](const endpoint& at) { return step.members.present_at(at) == nullptr; };
  if (origin->present() || !std::ranges::all_of(holders, has_departed)) std::erase_if(holders, has_departed);
  if (origin->present()) holders.push_back(origin->at());
  const auto is_open = [&](const endpoint& at) {
    const member_row* row = step.members.present_at(at);
    return !is_cut_off && (row == nullptr || !row->streams.is_blocked());
  };
  std::vector<endpoint> open;
  std::copy_if(holders.begin(), holders.end(), std::back_inserter(open), is_open);
  if (!open.empty()) return open;
  for (const member_row* other : step.members.draw_alive(fetch_sources_max, f.origin, step.random)) {
    if (is_open(other->at())) return {other->at()};
  }
  const bool is_certain = is_cut_off || std::all_of(holders.begin(), holders.end(), [&](const auto& at) {
                            const member_row* row = step.members.present_at(at);
                            return row != nullptr && row->streams.stays_blocked();
                          });
  // One attempt shows whether streams open again.
  if (f.attempts >= (is_certain ? 1 : fetch_attempts_blocked)) return {};
  return holders;
}

}  // namespace

std::size_t broadcast_size_max(const config& settings, std::string_view topic) noexcept {
  return std::max(settings.event_size_max, payload_size_max(settings, topic));
}

bool fits_broadcast(const tag_map& group, std::string_view topic, std::size_t payload_size,
                    const step_context& step) noexcept {
  if (group.empty()) return payload_size <= broadcast_size_max(step.settings, topic);
  // The filter counts as payload, since the limit of a frame has no room for it.
  const std::size_t size = payload_size + question_overhead_max + query_filter_size(group, 1);
  if (size_of(group) > tags_size_max || size > broadcast_size_max(step.settings, topic)) return false;
  // Version 1 writes no notice for an event with a question. It would try to send the whole event without end.
  return size <= payload_size_max(step.settings, topic) ||
         std::none_of(step.members.begin(), step.members.end(), [](const member_row& row) {
           return row.is_listed() && row.standing.state != member_state::left &&
                  row.facts->version_newest < messages_version_with_wrapped;
         });
}

fetch* fetches::want(const node_id& origin, std::uint64_t boot, std::uint64_t number) {
  for (fetch& f : all_) {
    if (f.origin == origin && f.boot == boot && f.number == number) return &f;
  }
  if (knobs::fetches_max.is_reached_by(all_.size())) return nullptr;
  all_.push_back({.origin = origin, .boot = boot, .number = number, .sources = {}, .next_at = {}});
  return &all_.back();
}

void fetches::on_notice(const member_row& origin, const event_record& notice, const endpoint& from, user_events& events,
                        const step_context& step) {
  if (!events.is_missing(origin, notice.sequence)) {
    ++step.counted.events_duplicate;
    return;
  }
  // Whether or not it can be fetched. If not, a `gap` is reported.
  events.hear_of(origin, {.origin = notice.origin, .boot = notice.boot, .base = notice.sequence}, step.now);
  const bool small = notice.fetch_size <= broadcast_size_max(step.settings, notice.topic);
  fetch* known = small ? want(origin.key, notice.boot, notice.sequence) : nullptr;
  if (known == nullptr) {
    ++step.counted.dropped_over_limit;
    return;
  }
  known->announced = true;
  // A stream is opened to members only.
  const endpoint source = step.members.present_at(from) == nullptr ? origin.at() : from;
  const bool listed = std::find(known->sources.begin(), known->sources.end(), source) != known->sources.end();
  if (!listed && known->sources.size() < fetch_sources_max) known->sources.push_back(source);
}

void fetches::poll(const user_events& events, bool is_cut_off, stream_table& streams, const step_context& step) {
  std::erase_if(all_, [&](const fetch& f) {
    const member_row* origin = step.members.find(f.origin);
    const bool wanted = origin != nullptr && origin->standing.boot == f.boot && events.is_missing(*origin, f.number);
    if (!wanted && f.stream != 0 && streams.find(f.stream) != nullptr) streams.close(f.stream, step);
    return !wanted;
  });
  // A fetch that ends makes room for others, also for earlier ones.
  for (fetch& f : all_) {
    if (f.stream == 0 || streams.find(f.stream) != nullptr) continue;
    f.stream = 0;
    // The pauses grow, since a source may serve only a few members at a time.
    f.next_at = step.now + step.settings.gossip_interval * static_cast<int>(f.attempts);
  }
  for (fetch& f : all_) {
    if (f.stream == 0) {
      begin(f, is_cut_off, streams, step);
    } else if (stream* by = streams.find(f.stream); by->up && !f.asked) {
      f.asked = true;
      streams.send(*by, event_request{.origin = shorten(f.origin), .boot = f.boot, .number = f.number}, step);
    }
  }
}

void fetches::begin(fetch& f, bool is_cut_off, stream_table& streams, const step_context& step) {
  if (f.given_up() || knobs::fetches_at_once.is_reached_by(under_way()) || (f.next_at && step.now < *f.next_at)) return;
  if (mutant(mutation::notices_suffice)) return;
  f.next_at.reset();
  const std::vector<endpoint> sources = sources_of(f, is_cut_off, step);
  if (sources.empty()) {
    f.attempts = fetch_attempts_max;
    return;
  }
  const endpoint from = sources[f.attempts % sources.size()];
  stream* opened = streams.open(stream_purpose::fetch, from, step);
  if (opened == nullptr) {
    f.next_at = step.now + step.settings.gossip_interval;
    return;
  }
  // Later events wait for this one, so another source is tried soon.
  opened->deadline =
      step.now + std::min(step.settings.stream_timeout, fetch_open_timeouts * step.settings.probe_timeout);
  ++f.attempts;
  ++step.counted.events_fetched;
  f.stream = opened->number;
  f.asked = false;
}

void fetches::delay_gaps(user_events& events, time_point now) const {
  for (const fetch& f : all_) {
    if (f.announced && !f.given_up()) events.restart_gap_wait(f.origin, now);
  }
}

void fetches::on_request(stream& by, const event_request& m, const user_events& events, stream_table& streams,
                         const step_context& step) {
  by.deadline = step.now + step.settings.stream_timeout;
  const event_record* found = events.kept(m.origin, m.boot, m.number);
  if (found == nullptr) return streams.send(by, event_reply{.found = false}, step);
  streams.send_event(by, *found, step);
}

event_record* fetches::on_reply(std::uint64_t number, items& what, const step_context& step) const {
  const auto asked = std::find_if(all_.begin(), all_.end(), [&](const fetch& f) { return f.stream == number; });
  if (asked == all_.end()) return nullptr;
  for (event_record& e : what.events) {
    const bool is_it = e.origin == shorten(asked->origin) && e.boot == asked->boot && e.sequence == asked->number;
    const bool fits = e.fetch_size == 0 && e.payload.size() <= broadcast_size_max(step.settings, e.topic);
    if (is_it && fits) return &e;
    ++step.counted.dropped_over_limit;
  }
  return nullptr;
}

std::size_t fetches::under_way() const noexcept {
  return static_cast<std::size_t>(
      std::count_if(all_.begin(), all_.end(), [](const fetch& f) { return f.stream != 0; }));
}

void fetches::add_deadlines(earliest_deadline& first) const noexcept {
  if (knobs::fetches_at_once.is_reached_by(under_way())) return;  // the next one starts when one of these ends
  for (const fetch& f : all_) {
    if (f.stream == 0 && !f.given_up()) first.add(f.next_at);
  }
}

void fetches::hash(detail::state_hash& into, time_point now) const {
  into.add(all_.size());
  for (const fetch& f : all_) {
    into.add(f.origin).add(f.boot).add(f.number).add(f.attempts).add(f.stream).add(f.asked).add(f.announced);
    into.add(f.sources.size());
    for (const endpoint& from : f.sources) into.add(from);
    into.add(f.next_at.has_value());
    if (f.next_at) into.add(*f.next_at, now);
  }
}

}  // namespace artillery::membership
