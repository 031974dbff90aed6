#include "tls/datagram/group_guard.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::tls {
namespace {

using net::datagram_refusal;
using net::guard_time;

constexpr std::uint64_t salt_datagrams_max = std::uint64_t{1} << 23U;
constexpr duration salt_age_max = std::chrono::minutes{10};
/// Number of datagrams whose copies under other keys are recognised. Later copies arrive as duplicates.
constexpr std::size_t opened_max = 32;

}  // namespace

group_guard::group_guard(std::shared_ptr<const key_ring> ring, std::string_view purpose, const random_source& random)
    : random_{random}, keys_{std::move(ring), purpose}, fresh_{random}, budgets_{random} {}

void group_guard::send(const connection& to, bytes_view header, std::span<const bytes> body, guard_time at,
                       effects& out) {
  refresh();
  fresh_.refresh(at);
  const bool may_be_copy = signs_.appear(at);
  const bool is_worn = count_ >= salt_datagrams_max || at.now - drawn_ >= salt_age_max;
  if (sealers_.empty() || may_be_copy || is_worn) {
    sealers_.clear();
    drawn_ = at.now;
    count_ = 0;
    last_ = 0;
  }
  ++count_;
  last_ = std::max(last_ + 1, static_cast<std::uint64_t>(at.since_1970.count()));
  for (std::size_t i = 0; i < keys_.size(); ++i) {
    const std::uint8_t key = keys_.for_attempt(i);
    sealer& with = sealer_of(key);
    with.cipher.seal({detail::sealed_kind::to_group, key, with.salt, last_, fresh_.value()}, header, body, scratch_);
    out.send(to, scratch_);
  }
}

void group_guard::receive(const connection& from, const bytes& datagram, guard_time at, effects& out) {
  refresh();
  const auto header = detail::take_sealed_header(datagram);
  if (header && is_copy(from.peer, *header)) return;
  bytes message;
  if (const auto why = open(from, datagram, at, message)) return out.refuse(from, *why);
  if (opened_.size() >= opened_max) opened_.pop_front();
  if (header) opened_.push_back({from.peer, header->counter, header->key});
  out.deliver(from, message);
}

/// Returns true if the same message has just opened under another key.
bool group_guard::is_copy(const endpoint& from, const detail::sealed_header& header) const noexcept {
  return std::any_of(opened_.begin(), opened_.end(), [&](const opened& one) {
    return one.counter == header.counter && one.key != header.key && one.from == from;
  });
}

void group_guard::refresh() {
  if (!keys_.refresh()) return;
  senders_.keep_only(keys_);
  std::erase_if(sealers_, [this](const auto& one) { return !keys_.has_kept(one.first); });
}

group_guard::sealer& group_guard::sealer_of(std::uint8_t key) {
  if (const auto known = sealers_.find(key); known != sealers_.end()) return known->second;
  detail::sealed_header::salt_type salt{};
  random_(salt);
  secret derived = group_key(keys_, key, salt);
  datagram_cipher cipher{derived, datagram_cipher::direction::seals};
  wipe(derived);
  return sealers_.emplace(key, sealer{salt, std::move(cipher)}).first->second;
}

/// Returns why the datagram is refused.
std::optional<datagram_refusal> group_guard::open(const connection& from, const bytes& datagram, guard_time at,
                                                  bytes& message) {
  const auto header = detail::take_sealed_header(datagram);
  if (!header) return detail::is_unsealed(datagram) ? datagram_refusal::unencrypted : datagram_refusal::malformed;
  if (!keys_.has(header->key)) return datagram_refusal::unknown_key;
  if (header->kind != detail::sealed_kind::to_group) return datagram_refusal::malformed;
  const bool is_known = senders_.knows(*header);
  failure_budgets::budget& budget = budgets_.of(from.peer.with_port(0));
  if (!is_known && !budget.allows(at.now)) return datagram_refusal::over_limit;
  const auto why = senders_.open(*header, datagram, keys_, at.since_1970, message);
  if (!is_known && why) budget.spend();
  return why;
}

}  // namespace artillery::tls
