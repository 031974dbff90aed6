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
    session_ends_.erase({before, session});
    if (after != duration{0}) session_ends_.emplace(after, session);
  }
  if (!known.terms && known.keys.empty()) sessions_.erase(session);
}

void lifetimes::note(const bytes& key, const stored& written, time_point now) {
  if (key.size() <= reserved_prefix.size()) return;
  switch (static_cast<reserved_kind>(key.text()[reserved_prefix.size()])) {
    case reserved_kind::terms:
      return note_object(key.slice(reserved_prefix.size() + 1),
                         written.value ? decode_object_terms(*written.value) : std::nullopt, written.version.seq);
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
    case reserved_kind::batch:
    case reserved_kind::epochs:
    case reserved_kind::size:
    case reserved_kind::window:
    case reserved_kind::piece: return;
  }
}

void lifetimes::note_object(bytes key, const std::optional<object_terms>& terms, std::uint64_t seq) {
  const std::uint64_t hash = hash_(key.text());
  hashed_key name{std::move(key), hash};
  if (const known_object* const before = objects_.find(name)) {
    if (before->terms.deadline != duration{0})
      long_ends_.remove(before->terms.deadline, before->ticket, name.text.text());
    if (before->terms.session != session_id::none)
      change_session(before->terms.session, [&](known_session& known) { known.keys.erase(name.text); });
    objects_.erase(name);
  }
  if (!terms || name.text.empty()) return;
  name.text = name.text.compact();  // it may be a slice of a large frame
  if (terms->deadline != duration{0}) long_ends_.add(terms->deadline, tickets_, name.text.text());
  if (terms->session != session_id::none)
    change_session(terms->session, [&](known_session& known) { known.keys.insert(name.text); });
  objects_.insert({std::move(name), *terms, seq, tickets_++});
}

void lifetimes::note_deadline(const direct_store::new_version& written, const direct_store::found_version& former) {
  if (former.deadline != duration{0}) short_ends_.remove(former.deadline, former.version.seq, written.key);
  if (!written.deadline) return note_object(written.key, object_terms{.deadline = former.deadline}, former.version.seq);
  if (*written.deadline != duration{0}) short_ends_.add(*written.deadline, written.version.seq, written.key);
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

std::optional<duration> lifetimes::objects_due() const noexcept {
  const std::optional<duration> one = long_ends_.first_due();
  const std::optional<duration> other = short_ends_.first_due();
  return one && other ? std::min(*one, *other) : one ? one : other;
}

std::optional<time_point> lifetimes::next_work_at() const noexcept {
  const std::optional<duration> due = objects_due();
  if (!due && session_ends_.empty()) return std::nullopt;
  time_point next = clock.next_reading_at();
  if (due) next = std::min(next, clock.moment_of(*due));
  if (!session_ends_.empty()) next = std::min(next, clock.moment_of(session_ends_.begin()->first));
  return next;
}

}  // namespace artillery::replication
