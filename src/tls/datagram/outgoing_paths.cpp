#include "tls/datagram/outgoing_paths.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::tls {
namespace {

using std::chrono::milliseconds;

/// Number of datagrams that wait for the first contact with one peer. Further ones replace the oldest.
constexpr std::size_t waiting_max = 16;
/// Far above the number of members. Paths to members that are gone use it up in the course of time.
constexpr std::size_t paths_max = 32'768;
/// Time until a hello is repeated. It grows with each hello.
constexpr duration pause_min = milliseconds{250};
constexpr duration pause_max = milliseconds{1'000};
/// A peer that has shown that it runs receives a hello earlier.
constexpr duration pause_of_running = milliseconds{25};
/// Time for which messages wait for the answer to a hello.
constexpr duration answer_timeout = milliseconds{2'000};
/// A session ends after so many datagrams, or after this time. A session with few datagrams lasts longer, since its end
/// costs three.
constexpr std::uint64_t session_datagrams_max = std::uint64_t{1} << 23U;
constexpr duration session_age_max = std::chrono::minutes{10};
constexpr std::uint64_t session_datagrams_min = 64;

void join(std::vector<std::byte>& into, bytes_view header, std::span<const bytes> body) {
  into.assign(header.begin(), header.end());
  for (const bytes& piece : body) into.insert(into.end(), piece.view().begin(), piece.view().end());
}

}  // namespace

// --- messages ---

void outgoing_paths::send(const connection& to, bytes_view header, std::span<const bytes> body, time_point now,
                          effects& out) {
  if (paths_.size() >= paths_max) forget_sessions();
  place& at = *paths_.try_emplace(route{to}).first;
  path& by = at.second;
  by.sent = now;
  const start_id receiver = to.certified.node.low;
  const auto reaches = [receiver](const session& one) { return receiver == 0 || receiver == one.peer; };
  place* const other = !by.current && by.next && by.next->hellos > 1 ? from_other_address(at) : nullptr;
  const bool has_session = by.current && reaches(*by.current);
  if (has_session) {
    seal(at, receiver, header, body, out);
  } else if (other != nullptr && reaches(*other->second.current)) {
    seal(*other, receiver, header, body, out);
  } else {
    if (by.waiting.size() == waiting_max) by.waiting.pop_front();
    by.waiting.push_back({receiver, {}});
    join(by.waiting.back().content, header, body);
  }
  if (has_session && by.current->key == keys_.used() && !is_worn(*by.current, now)) return;
  if (!by.next) begin_contact(at, now);
  by.next->tries_all |= by.current && !has_session;
  by.next->wanted = now;
  if (by.next->hellos == 0 || now - by.next->last_hello >= pause_min) greet(at, now, out);
}

void outgoing_paths::seal(place& at, start_id receiver, bytes_view header, std::span<const bytes> body, effects& out) {
  session& by = *at.second.current;
  by.cipher.seal({detail::sealed_kind::message, by.key, by.salt, ++by.counter, fresh_.value()}, header, body, scratch_);
  by.last.receiver = receiver;
  join(by.last.content, header, body);
  out.send(at.first.to(), scratch_);
}

/// Sends the messages that waited for a session. Returns false if it drops some, since they are for another process.
bool outgoing_paths::send_waiting(path& from, place& by, effects& out) {
  const auto waiting = std::exchange(from.waiting, {});
  bool are_sent = true;
  for (const message& each : waiting) {
    if (each.may_reach(by.second.current->peer))
      seal(by, each.receiver, each.content, {}, out);
    else
      are_sent = false;
  }
  return are_sent;
}

bool outgoing_paths::is_worn(const session& by, time_point now) noexcept {
  if (by.counter >= session_datagrams_max) return true;
  return by.counter >= session_datagrams_min && now - by.began >= session_age_max;
}

/// Returns a session with the same peer that uses another address of this node, or null.
outgoing_paths::place* outgoing_paths::from_other_address(const place& at) {
  route first = at.first;
  first.local = {};
  for (auto other = paths_.lower_bound(first); other != paths_.end(); ++other) {
    if (other->first.number != first.number || other->first.peer != first.peer) return nullptr;
    if (other->second.current) return &*other;
  }
  return nullptr;
}

// --- first contact ---

void outgoing_paths::begin_contact(place& at, time_point now) {
  contact fresh{{}, 0, now, now, now};
  do {
    fresh.salt = new_salt(own_id_, random_);
  } while (by_salt_.contains(fresh.salt));
  by_salt_.emplace(fresh.salt, &at);
  at.second.next = fresh;
}

/// The peer answers only under a key that it has, so repeated hellos try all keys. While a session works, they only try
/// to replace its key by the used one.
std::uint8_t outgoing_paths::key_for_hello(const path& by, time_point now) const noexcept {
  const bool has_session = by.current && !is_worn(*by.current, now) && !by.next->tries_all;
  return has_session ? keys_.used() : keys_.for_attempt(by.next->hellos);
}

void outgoing_paths::greet(place& at, time_point now, effects& out) {
  contact& next = *at.second.next;
  const std::uint8_t key = key_for_hello(at.second, now);
  const detail::sealed_header header{detail::sealed_kind::hello, key, next.salt, ++next.hellos};
  next.last_hello = now;
  plan(at, now + std::min(pause_max, pause_min * static_cast<duration::rep>(next.hellos)));
  out.send(at.first.to(), write_contact(header, {}, keys_));
  if (next.hellos == 1) return;
  // Perhaps the peer has no way back to this address. Messages need not wait if it answers at another one.
  if (place* const other = from_other_address(at)) send_waiting(at.second, *other, out);
}

void outgoing_paths::plan(place& at, time_point when) {
  contact& next = *at.second.next;
  alarms_.erase({next.next_hello, at.first});
  next.next_hello = when;
  alarms_.emplace(when, at.first);
}

void outgoing_paths::end_contact(place& at) {
  if (!at.second.next) return;
  by_salt_.erase(at.second.next->salt);
  alarms_.erase({at.second.next->next_hello, at.first});
  at.second.next.reset();
}

void outgoing_paths::expire(time_point now, effects& out) {
  while (!alarms_.empty() && alarms_.begin()->first <= now) {
    const auto found = paths_.find(alarms_.begin()->second);
    place& at = *found;
    if (now - at.second.next->wanted < answer_timeout) {
      greet(at, now, out);
      continue;
    }
    // The peer does not answer. The next message to it begins anew.
    end_contact(at);
    at.second.waiting.clear();
    if (!at.second.current) paths_.erase(found);
  }
}

std::optional<time_point> outgoing_paths::next_deadline() const {
  return alarms_.empty() ? std::nullopt : std::optional{alarms_.begin()->first};
}

void outgoing_paths::greet_again(const connection& peer, std::uint8_t key, time_point now, effects& out) {
  route first{peer};
  first.local = {};
  for (auto at = paths_.lower_bound(first); at != paths_.end(); ++at) {
    if (at->first.number != peer.number || at->first.peer != peer.peer) return;
    path& by = at->second;
    // The peer had the key of a new session just now.
    if (by.current && by.current->key != key && !by.next && now - by.current->began >= answer_timeout) {
      begin_contact(*at, now);
      by.next->tries_all = true;
      greet(*at, now, out);
    } else if (by.next && now - by.next->last_hello >= pause_of_running) {
      greet(*at, now, out);
    }
  }
}

// --- sessions ---

bool outgoing_paths::take_cookie(const detail::sealed_header& header, const cookie_token& token, time_point now,
                                 effects& out) {
  const auto found = by_salt_.find(header.salt);
  if (found == by_salt_.end()) return true;
  place& at = *found->second;
  const bool is_first = at.second.next && at.second.next->salt == header.salt;
  return is_first ? begin_session(at, header, token, now, out) : replace_token(at, header, token, now, out);
}

bool outgoing_paths::begin_session(place& at, const detail::sealed_header& header, const cookie_token& token,
                                   time_point now, effects& out) {
  path& by = at.second;
  const contact done = *by.next;
  const start_id peer = header.fresh;
  secret derived = session_key(keys_, header.key, done.salt, token, peer);
  datagram_cipher cipher{derived, datagram_cipher::direction::seals};
  wipe(derived);
  // If OpenSSL fails above, the contact goes on.
  end_contact(at);
  if (by.current) by_salt_.erase(by.current->salt);
  // Copies of cookies that answered a hello must not look like the refusal of a message: messages have higher counters.
  by.current.emplace(session{done.salt, header.key, peer, token, std::move(cipher), done.hellos, done.hellos, now, {}});
  by_salt_.emplace(done.salt, &at);
  const bool are_sent = send_waiting(by, at, out);
  // Without a message, an empty one begins the session at the peer while it accepts the token.
  if (by.current->counter == done.hellos) seal(at, 0, {}, {}, out);
  return are_sent;
}

/// The peer could not open a datagram, since it has restarted, or sees this node at another address.
bool outgoing_paths::replace_token(place& at, const detail::sealed_header& header, const cookie_token& token,
                                   time_point now, effects& out) {
  session& by = *at.second.current;
  const bool is_old = header.counter <= by.since || header.counter > by.counter;
  if (is_old || token == by.token || header.key != by.key) return true;
  secret key = session_key(keys_, by.key, by.salt, token, header.fresh);
  by.cipher = datagram_cipher{key, datagram_cipher::direction::seals};
  wipe(key);
  by.token = token;
  by.peer = header.fresh;
  by.since = by.counter;
  message again = std::exchange(by.last, {});
  const bool may_reach = again.may_reach(by.peer);
  // Later, the cookie answers a copy of a message that the peer has received.
  if (!may_reach || now - at.second.sent >= answer_timeout) again = {};
  seal(at, again.receiver, again.content, {}, out);
  return may_reach;
}

void outgoing_paths::keep_only_present_keys() {
  for (place& at : paths_) {
    path& by = at.second;
    if (by.current && !keys_.has_kept(by.current->key)) {
      by_salt_.erase(by.current->salt);
      by.current.reset();
    }
  }
  std::erase_if(paths_, [](const place& one) { return !one.second.current && !one.second.next; });
}

void outgoing_paths::begin_anew(start_id own) {
  own_id_ = own;
  forget_sessions();
}

void outgoing_paths::forget_sessions() {
  paths_.clear();
  by_salt_.clear();
  alarms_.clear();
}

}  // namespace artillery::tls
