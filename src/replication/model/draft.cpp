#include "replication/model/draft.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <string>

#include "base/codec/crc32c.hpp"
#include "replication/mutant.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {
namespace {

/// The pieces of an overwritten value stay this long, for those who are reading it.
constexpr duration replaced_pieces_stay = std::chrono::seconds{30};
/// A deadline that has always passed.
constexpr duration at_once{1};
/// Size of a request that its record may keep alive.
constexpr std::size_t shared_bytes_max = 1024;
/// Number of changes that are found faster without an index.
constexpr std::size_t searched_max = 32;

}  // namespace

/// An object has up to three effects: itself, its terms, and the session of its former pieces. Two more are for a
/// session and the clock.
std::size_t draft::objects_max() const noexcept {
  return std::min(erased_at_once_max, (on_.effects_max - 2) / 3);
}

const draft::changed* draft::find(const bytes& key) const noexcept {
  const auto first = std::span{changes_}.first(std::min(changes_.size(), searched_max));
  const auto found = std::find_if(first.begin(), first.end(), [&](const changed& c) { return c.key == key; });
  if (found != first.end()) return &*found;
  const auto place = places_.find(key);
  return place == places_.end() ? nullptr : &changes_[place->second];
}

stored draft::get(const bytes& key) const {
  if (const changed* const own = find(key)) return {own->value ? on_.next : version{}, own->value, 0};
  return on_.objects.fetch(key.text());
}

object_terms draft::terms_of(const bytes& key) const {
  if (const changed* const own = find(key)) return own->terms;
  const lifetimes::known_object* const known = on_.lifetimes.find(key);
  if (known == nullptr) return {.deadline = on_.lifetimes.short_deadline(on_.direct, key)};
  const stored object = on_.objects.fetch(key.text());
  return object.value && object.version.seq == known->seq ? known->terms : object_terms{};
}

/// A session whose deadline has passed is open until a record ends it. The clock of a later head may be behind this
/// one, and that head must not renew a session that was reported as ended.
const session_terms& draft::open_session(session_id session) const {
  const lifetimes::known_session* const known = on_.lifetimes.find(session);
  if (known == nullptr || known->terms->time_to_live == duration{0}) {
    throw plan_refused{
        {errc::session_ended, "the session " + std::to_string(static_cast<std::uint64_t>(session)) + " has ended"}};
  }
  return *known->terms;
}

// --- objects ---

void draft::set(changed next) {
  if (next.value) expect_no(check_slot(next.key.text(), on_.config));
  if (const changed* const own = find(next.key)) {
    changes_[static_cast<std::size_t>(own - changes_.data())] = std::move(next);
    return;
  }
  if (changes_.size() == transaction::operations_max) {
    throw plan_refused{
        {errc::too_large, "one write may change at most " + std::to_string(transaction::operations_max) + " keys"}};
  }
  constexpr std::size_t usual_size = 4;
  if (changes_.empty()) changes_.reserve(usual_size);
  if (changes_.size() >= searched_max) places_.emplace(next.key, changes_.size());
  changes_.push_back(std::move(next));
}

void draft::put(const bytes& key, bytes value, const lifetime& lasts, change::kind cause, session_id pieces) {
  expect_no(check_key(key, lasts));
  if (pieces == session_id::none) expect_no(check_value(key, value.size(), on_.value_size_max));
  if (pieces == session_id::none && decode_large_value(value)) {
    throw plan_refused{{errc::invalid_argument, "the value of " + text_of_key(key.text()) +
                                                    " is only the descriptor of a large value: copy that as a stream"}};
  }
  object_terms terms;
  switch (lasts.what()) {
    case lifetime::kind::endless: break;
    case lifetime::kind::unchanged: terms = terms_of(key); break;
    case lifetime::kind::expires: terms.deadline = time() + lasts.time(); break;
    case lifetime::kind::ends_with_session:
      if (open_session(lasts.session()).piece_size != 0)
        throw plan_refused{{errc::invalid_argument, "keys cannot end with an upload"}};
      terms.session = lasts.session();
      break;
  }
  if (mutant(mutation::deadline_from_reading) && lasts.what() == lifetime::kind::expires)
    terms.deadline -= time() % chain_clock::reading_interval;
  terms.pieces = pieces;
  set({key, std::move(value), cause, terms});
}

void draft::append(const bytes& key, const stored& before, bytes whole) {
  const bool extends_stored = before.value && find(key) == nullptr;
  put(key, std::move(whole), lifetime::unchanged(), change::kind::append);
  if (!extends_stored) return;
  changed& added = changes_.back();
  added.kept = before.value->size();
  added.checksum = detail::crc32c(added.value->view().subspan(added.kept), before.checksum);
}

void draft::erase(const bytes& key, change::kind cause) {
  set({key, std::nullopt, cause});
}

void draft::expire(const bytes& key) {
  if (terms_of(key).is_none()) return drop_terms(key, false);
  erase(key, change::kind::expire);
}

void draft::drop_terms(const bytes& key, bool is_overwritten) {
  replace_terms(key, {}, is_overwritten);
}

// --- reserved objects ---

/// Only the growth of all objects together counts. So a write that frees as much as it needs always passes.
void draft::expect_room() const {
  std::size_t needed = 0;
  std::size_t freed = 0;
  for (const changed& each : changes_) {
    if (each.value) needed += each.key.size() + each.value->size();
    if (const auto before = on_.objects.fetch(each.key.text()).value) freed += each.key.size() + before->size();
  }
  if (needed > freed) on_.direct->expect_room(needed - freed);
}

void draft::admit(const bytes& key, const bytes& value) const {
  const std::error_code error = on_.objects.admits(key.text(), value);
  if (!error) return;
  throw plan_refused{{error == errc::too_large ? errc::too_large : errc::invalid_argument,
                      "the store does not accept " + text_of_key(key.text()) + ": " + error.message()}};
}

void draft::put_reserved(bytes key, bytes value) {
  const std::uint32_t checksum = detail::crc32c(value);
  reserved_.push_back({object_effect::kind::put, std::move(key), std::move(value), checksum});
}

void draft::erase_reserved(bytes key) {
  reserved_.push_back({object_effect::kind::erase, std::move(key), {}, 0});
}

void draft::put_session(session_id session, const session_terms& terms) {
  put_reserved(session_key(session), encode_row(terms));
  if (terms.deadline != duration{0}) tell_time();
}

void draft::put_piece(session_id upload, std::uint64_t index, bytes data) {
  put_reserved(piece_key(upload, index), std::move(data));
  admit(reserved_.back().key, reserved_.back().value);
}

void draft::end_session(session_id session) {
  const lifetimes::known_session& known = *on_.lifetimes.find(session);
  std::size_t room = objects_max() - size();
  const bool ends_all_objects = known.keys.size() <= room;
  for (auto key = known.keys.begin(); key != known.keys.end() && room != 0; ++key, --room) expire(*key);
  std::uint64_t pieces = known.terms->pieces;
  for (; pieces != 0 && room != 0; --room) erase_reserved(piece_key(session, --pieces));
  if (mutant(mutation::session_row_stays)) return put_session(session, {});
  if (pieces == 0 && ends_all_objects) return erase_reserved(session_key(session));
  put_session(session, {.deadline = at_once, .piece_size = known.terms->piece_size, .pieces = pieces});
}

/// Puts the change of an object's terms into the object's own effect. Returns false if that needs a reserved object.
bool draft::shorten_terms(const object_terms& next, object_effect& carrier) {
  if (on_.direct == nullptr || next.session != session_id::none || next.pieces != session_id::none) return false;
  if (on_.lifetimes.find(carrier.key) != nullptr) return false;
  if (next.deadline != duration{0}) tell_time();
  if (next.deadline != duration{0} || on_.lifetimes.short_deadline(on_.direct, carrier.key) != duration{0})
    carrier.deadline = next.deadline;
  return true;
}

void draft::replace_terms(const bytes& key, const object_terms& next, bool is_overwritten) {
  const lifetimes::known_object* const before = on_.lifetimes.find(key);
  if (!next.is_none()) {
    put_reserved(reserved_key(reserved_kind::terms, key.text()), encode_row(next));
    if (!has_limit()) admit(reserved_.back().key, reserved_.back().value);
    if (next.deadline != duration{0}) tell_time();
  } else if (before != nullptr) {
    erase_reserved(reserved_key(reserved_kind::terms, key.text()));
  }
  if (before == nullptr || before->terms.pieces == next.pieces) return;
  const lifetimes::known_session* const upload = on_.lifetimes.find(before->terms.pieces);
  if (upload == nullptr) return;
  session_terms ending = *upload->terms;
  ending.deadline = is_overwritten ? time() + replaced_pieces_stay : at_once;
  put_session(before->terms.pieces, ending);
}

// --- the record ---

/// Keys and values may be slices of a large request, which the log and the store must not keep. But small ones are
/// copied by a direct store, and leave the log soon.
bytes draft::for_log(const bytes& part) const {
  const bool may_share =
      on_.direct != nullptr && part.size() <= inline_value_max && part.retained() <= shared_bytes_max;
  return may_share ? part : part.compact();
}

void draft::finish(record& into) {
  if (has_limit()) expect_room();
  std::size_t size = 0;
  into.effects.reserve(into.effects.size() + changes_.size() + reserved_.size());
  for (const changed& each : changes_) {
    size += each.key.size();
    if (each.value && !has_limit()) admit(each.key, *each.value);
    if (each.value || on_.objects.fetch(each.key.text()).value) {
      object_effect& effect = into.effects.emplace_back();
      effect.what = each.value ? object_effect::kind::put : object_effect::kind::erase;
      effect.key = for_log(each.key);
      effect.remark = {each.cause, each.terms.is_endless()};
      if (each.value) {
        size += each.value->size();
        effect.value = for_log(*each.value);
        effect.kept = static_cast<std::uint32_t>(each.kept);
        effect.checksum = each.kept != 0 ? each.checksum : detail::crc32c(effect.value);
      }
      if (shorten_terms(each.terms, effect)) continue;
    }
    replace_terms(each.key, each.terms, each.value.has_value());
  }
  const auto is_put = [](const changed& each) { return each.value.has_value(); };
  const std::size_t size_max = write_size_max(on_.value_size_max);
  if (size > size_max && std::any_of(changes_.begin(), changes_.end(), is_put)) {
    throw plan_refused{{errc::too_large, "the changed keys have " + std::to_string(size) +
                                             " bytes of keys and values; the limit is " + std::to_string(size_max)}};
  }
  if (tells_time_ && on_.lifetimes.clock.next_reading_at() <= on_.now)
    put_reserved(reserved_key(reserved_kind::clock), encode_row(on_.lifetimes.clock.reading(on_.now)));
  for (object_effect& each : reserved_) into.effects.push_back(std::move(each));
}

}  // namespace artillery::replication
