#include "tls/datagram/incoming_sessions.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/codec/cursor.hpp"

namespace artillery::tls {
namespace {

using net::datagram_refusal;
using salt_type = detail::sealed_header::salt_type;

/// Only members can begin sessions. The limit is far above the number of members.
constexpr std::size_t sessions_max = 32'768;
/// A token is accepted in the period in which it was issued, and in the next one.
constexpr duration token_period = std::chrono::seconds{30};
/// A session must outlive its token. Otherwise copies of its datagrams could begin it again.
constexpr duration idle_min = 3 * token_period;
constexpr duration room_sought_every = std::chrono::seconds{1};
/// Time without datagrams after which a session ends. The sender can begin another one.
constexpr duration idle_max = std::chrono::hours{1};
constexpr duration idle_sought_every = std::chrono::minutes{1};

}  // namespace

std::int64_t incoming_sessions::period_of(time_point now) noexcept {
  return now.time_since_epoch() / token_period;
}

cookie_token incoming_sessions::token_of(const salt_type& salt, const endpoint& from, std::int64_t period) const {
  std::vector<std::byte> about;
  about.reserve(sizeof(period) + salt.size() + sizeof(endpoint));
  detail::writer{about}.put(period).put_raw(salt).put(from);
  const secret whole = derive_secret(own_secret_, "token", about);
  cookie_token token{};
  std::copy_n(whole.begin(), token.size(), token.begin());
  return token;
}

bool incoming_sessions::knows(const salt_type& salt, const endpoint& from) const {
  const auto at = all_.find(salt);
  return at != all_.end() && at->second.from == from;
}

std::optional<datagram_refusal> incoming_sessions::open(const endpoint& from, const detail::sealed_header& header,
                                                        bytes_view datagram, const purpose_keys& keys, time_point now,
                                                        bool may_begin, bytes& message) {
  forget_idle(now);
  const auto known = all_.find(header.salt);
  if (known == all_.end())
    return may_begin ? begin(from, header, datagram, keys, now, message) : datagram_refusal::over_limit;
  session& by = known->second;
  if (!by.window.accepts(header.counter)) return datagram_refusal::replayed;
  const bool is_same = by.cipher && by.from == from && by.key == header.key;
  if (is_same && by.cipher->open(header, datagram, message)) {
    by.window.mark(header.counter);
    by.last_used = now;
    return std::nullopt;
  }
  if (!may_begin) return datagram_refusal::over_limit;
  // A sender that has moved, or that has a newer token, keeps its salt, and goes on counting.
  const auto why = begin(from, header, datagram, keys, now, message, by.window);
  return why && is_same ? datagram_refusal::forged : why;
}

/// Begins a session with a datagram that opens with a valid token.
std::optional<datagram_refusal> incoming_sessions::begin(const endpoint& from, const detail::sealed_header& header,
                                                         bytes_view datagram, const purpose_keys& keys, time_point now,
                                                         bytes& message, replay_window window) {
  const std::int64_t period = period_of(now);
  for (const std::int64_t issued : {period, period - 1}) {
    secret key = session_key(keys, header.key, header.salt, token_of(header.salt, from, issued), own_id_);
    datagram_cipher cipher{key, datagram_cipher::direction::opens};
    wipe(key);
    if (!cipher.open(header, datagram, message)) continue;
    if (!make_room(now)) return datagram_refusal::over_limit;
    window.mark(header.counter);
    all_.insert_or_assign(header.salt, session{from, header.key, std::move(cipher), window, now});
    return std::nullopt;
  }
  return datagram_refusal::unrecognised;
}

void incoming_sessions::forget_idle(time_point now) {
  if (now - looked_for_idle_ < idle_sought_every) return;
  looked_for_idle_ = now;
  std::erase_if(all_, [&](const auto& one) { return now - one.second.last_used > idle_max; });
}

bool incoming_sessions::make_room(time_point now) {
  if (all_.size() < sessions_max) return true;
  if (now - looked_for_room_ < room_sought_every) return false;
  looked_for_room_ = now;
  std::erase_if(all_, [&](const auto& one) { return now - one.second.last_used > idle_min; });
  return all_.size() < sessions_max;
}

void incoming_sessions::keep_only(const purpose_keys& keys) {
  for (auto& one : all_) {
    if (!keys.has_kept(one.second.key)) one.second.cipher.reset();
  }
}

}  // namespace artillery::tls
