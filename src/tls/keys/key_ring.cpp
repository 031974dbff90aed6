#include "tls/keys/key_ring.hpp"

#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/keys.hpp"

namespace artillery::tls {
namespace {

std::uint8_t id_of(const secret& value) {
  std::array<std::byte, 16> derived{};
  derive(value, {}, "artillery key id", derived);
  const auto first = std::find_if(derived.begin(), derived.end(), [](std::byte b) { return b != std::byte{0}; });
  return first == derived.end() ? std::uint8_t{1} : std::to_integer<std::uint8_t>(*first);
}

auto with_id(std::uint8_t id) {
  return [id](const cluster_key& key) { return key.id() == id; };
}

}  // namespace

cluster_key::cluster_key(const secret& value) : value_{value}, id_{id_of(value)} {}

key_ring::key_ring(const cluster_key& first) : keys_{std::make_shared<const keys>(keys{first})} {}

std::shared_ptr<const key_ring::keys> key_ring::present() const {
  const std::lock_guard lock{mutex_};
  return keys_;
}

/// The mutex is locked.
void key_ring::publish(keys next) {
  keys_ = std::make_shared<const keys>(std::move(next));
  edition_.fetch_add(1, std::memory_order_release);
}

std::error_code key_ring::install(const cluster_key& next) {
  const std::lock_guard lock{mutex_};
  const auto same = std::find_if(keys_->begin(), keys_->end(), with_id(next.id()));
  if (same != keys_->end()) return same->value() == next.value() ? std::error_code{} : errc::invalid_argument;
  if (keys_->size() == cluster_keys::keys_max) return errc::would_overflow;
  keys all = *keys_;
  all.push_back(next);
  publish(std::move(all));
  return {};
}

std::error_code key_ring::use(std::uint8_t id) {
  const std::lock_guard lock{mutex_};
  keys all = *keys_;
  const auto which = std::find_if(all.begin(), all.end(), with_id(id));
  if (which == all.end()) return errc::invalid_argument;
  if (which == all.begin()) return {};
  std::rotate(all.begin(), which, which + 1);
  publish(std::move(all));
  return {};
}

std::error_code key_ring::retire(std::uint8_t id) {
  const std::lock_guard lock{mutex_};
  if (keys_->front().id() == id) return errc::invalid_argument;
  keys all = *keys_;
  if (std::erase_if(all, with_id(id)) != 0) publish(std::move(all));
  return {};
}

}  // namespace artillery::tls
