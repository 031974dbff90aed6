#include "replication/model/lifetimes.hpp"

#include <algorithm>
#include <vector>

#include "replication/model/object_walk.hpp"

namespace artillery::replication {
namespace {

/// Returns 0 if the session has no deadline.
duration end_of(const lifetimes::known_session& session) noexcept {
  if (!session.terms) return duration{0};
  return session.has_lost_member ? duration{1} : session.terms->deadline;
}

}  // namespace

template <class Change>
void lifetimes::change_session(session_id session, const Change& change) {
  known_session& known = sessions_[session];
  const duration before = end_of(known);
  change(known);
  if (const duration after = end_of(known); after != before) {
    const auto number = static_cast<std::uint64_t>(session);
    session_ends_.erase({before, number});
    if (after != duration{0}) session_ends_.emplace(std::pair{after, number}, session);
  }
  if (!known.terms && known.keys.empty()) sessions_.erase(session);
}

void lifetimes::note(const bytes& key, const stored& written, time_point now) {
  if (key.size() <= reserved_prefix.size()) return;
  switch (static_cast<reserved_kind>(key.text()[reserved_prefix.size()])) {
    case reserved_kind::terms: return note_object(key.slice(reserved_prefix.size() + 1), written);
    case reserved_kind::clock:
      if (const auto reading = written.value ? decode_clock_reading(*written.value) : std::nullopt)
        clock.note(*reading, now);
      return;
    case reserved_kind::session:
      if (session_of_key(key.text()) == session_id::none) return;
      return change_session(session_of_key(key.text()), [&](known_session& known) {
        known.terms = written.value ? decode_session_terms(*written.value) : std::nullopt;
        known.has_lost_member = false;
      });
    case reserved_kind::piece: return;
  }
}

void lifetimes::note_object(bytes key, const stored& written) {
  const std::uint64_t hash = hash_(key.text());
  hashed_key name{std::move(key), hash};
  if (const known_object* const before = objects_.find(name)) {
    // Most objects leave the queue at its front.
    const std::pair place{before->terms.deadline, before->ticket};
    if (!object_ends_.empty() && object_ends_.begin()->first == place)
      object_ends_.erase(object_ends_.begin());
    else
      object_ends_.erase(place);
    if (before->terms.session != session_id::none)
      change_session(before->terms.session, [&](known_session& known) { known.keys.erase(name.text); });
    objects_.erase(name);
  }
  const auto terms = written.value && !name.text.empty() ? decode_object_terms(*written.value) : std::nullopt;
  if (!terms) return;
  // Most deadlines are later than all others.
  if (terms->deadline != duration{0})
    object_ends_.emplace_hint(object_ends_.end(), std::pair{terms->deadline, tickets_}, name.text);
  if (terms->session != session_id::none)
    change_session(terms->session, [&](known_session& known) { known.keys.insert(name.text); });
  objects_.insert({std::move(name), *terms, written.version.seq, tickets_++});
}

void lifetimes::load(const store& objects, time_point now) {
  constexpr std::size_t many = 256;
  for (const reserved_kind kind : {reserved_kind::clock, reserved_kind::terms, reserved_kind::session}) {
    walk_all(objects, key_range::prefix(reserved_key(kind)), key_order::ascending, many, [&](const object& each) {
      note(each.key, each.newest, now);
      return true;
    });
  }
}

void lifetimes::note_member(const node_id& member, bool is_gone) {
  if (member.is_none()) return;
  std::vector<session_id> bound;
  for (const auto& [id, known] : sessions_) {
    if (known.terms && known.terms->member == member) bound.push_back(id);
  }
  for (const session_id each : bound) change_session(each, [&](known_session& it) { it.has_lost_member = is_gone; });
}

const lifetimes::known_object* lifetimes::find(const bytes& key) const {
  return objects_.empty() ? nullptr : objects_.find(hashed_key{key, hash_(key.text())});
}

const lifetimes::known_session* lifetimes::find(session_id session) const {
  const auto found = sessions_.find(session);
  return found == sessions_.end() || !found->second.terms ? nullptr : &found->second;
}

std::optional<time_point> lifetimes::next_work_at() const noexcept {
  if (object_ends_.empty() && session_ends_.empty()) return std::nullopt;
  time_point next = clock.next_reading_at();
  if (!object_ends_.empty()) next = std::min(next, clock.moment_of(object_ends_.begin()->first.first));
  if (!session_ends_.empty()) next = std::min(next, clock.moment_of(session_ends_.begin()->first.first));
  return next;
}

}  // namespace artillery::replication
