#include "tls/datagram/group_senders.hpp"

namespace artillery::tls {
namespace {

using net::datagram_refusal;

constexpr std::size_t senders_max = 4'096;

/// Returns how far the time in a datagram is from this node's.
duration time_between(std::uint64_t counter, duration since_1970) noexcept {
  const auto own = static_cast<std::uint64_t>(since_1970.count());
  return duration{
      static_cast<duration::rep>(std::min(std::max(counter, own) - std::min(counter, own), std::uint64_t{1} << 62U))};
}

datagram_cipher cipher_of(const detail::sealed_header& header, const purpose_keys& keys) {
  secret key = group_key(keys, header.key, header.salt);
  datagram_cipher cipher{key, datagram_cipher::direction::opens};
  wipe(key);
  return cipher;
}

}  // namespace

secret group_key(const purpose_keys& keys, std::uint8_t key, const detail::sealed_header::salt_type& salt) {
  return keys.derive_from(key, "group", salt);
}

std::optional<datagram_refusal> group_senders::open(const detail::sealed_header& header, bytes_view datagram,
                                                    const purpose_keys& keys, duration since_1970, bytes& message) {
  const bool is_timely = time_between(header.counter, since_1970) <= group_clocks_apart_max;
  const auto known = all_.find(header.salt);
  if (known != all_.end() && known->second.key == header.key) {
    sender& by = known->second;
    if (is_timely && !by.seen.accepts(header.counter)) return datagram_refusal::replayed;
    if (!by.cipher) by.cipher = cipher_of(header, keys);
    if (!by.cipher->open(header, datagram, message)) return datagram_refusal::forged;
    if (!is_timely) return datagram_refusal::wrong_time;
    by.seen.mark(header.counter);
    return std::nullopt;
  }
  datagram_cipher cipher = cipher_of(header, keys);
  if (!cipher.open(header, datagram, message)) return datagram_refusal::forged;
  if (!is_timely) return datagram_refusal::wrong_time;
  if (!make_room(since_1970)) return datagram_refusal::over_limit;
  all_.insert_or_assign(header.salt, sender{header.key, std::move(cipher), {}}).first->second.seen.mark(header.counter);
  return std::nullopt;
}

bool group_senders::knows(const detail::sealed_header& header) const {
  const auto at = all_.find(header.salt);
  return at != all_.end() && at->second.key == header.key && at->second.cipher;
}

/// Forgets the senders whose datagrams are all too old to be accepted again.
bool group_senders::make_room(duration since_1970) {
  if (all_.size() < senders_max) return true;
  std::erase_if(all_, [&](const auto& one) {
    return time_between(one.second.seen.newest(), since_1970) > 2 * group_clocks_apart_max;
  });
  return all_.size() < senders_max;
}

void group_senders::keep_only(const purpose_keys& keys) {
  for (auto& one : all_) {
    if (!keys.has_kept(one.second.key)) one.second.cipher.reset();
  }
}

}  // namespace artillery::tls
