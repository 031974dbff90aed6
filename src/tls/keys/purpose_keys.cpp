#include "tls/keys/purpose_keys.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace artillery::tls {

secret derive_secret(const secret& from, std::string_view what, bytes_view about) {
  std::string text{what};
  text += as_text(about);
  secret result{};
  derive(from, {}, text, result);
  return result;
}

purpose_keys::purpose_keys(std::shared_ptr<const key_ring> ring, std::string_view purpose)
    : ring_{std::move(ring)}, purpose_{"artillery datagrams: " + std::string{purpose}} {
  refresh();
}

bool purpose_keys::refresh() {
  const std::uint64_t edition = ring_->edition();
  if (edition == edition_) return false;
  const auto present = ring_->present();
  std::vector<derived> next(present->size());  // no copy is left behind
  for (std::size_t i = 0; i < next.size(); ++i) {
    next[i].id = (*present)[i].id();
    derive((*present)[i].value(), {}, purpose_, next[i].value);
    const derived* former = find(next[i].id);
    next[i].is_new = former == nullptr || former->value != next[i].value;
  }
  // Only now, since `derive` can fail: the former keys then stay, and the next call tries again.
  forget();
  all_ = std::move(next);
  edition_ = edition;
  return true;
}

const purpose_keys::derived* purpose_keys::find(std::uint8_t id) const noexcept {
  const auto at = std::find_if(all_.begin(), all_.end(), [id](const derived& one) { return one.id == id; });
  return at == all_.end() ? nullptr : &*at;
}

secret purpose_keys::derive_from(std::uint8_t id, std::string_view what, bytes_view about) const {
  const derived* key = find(id);
  ARTILLERY_INVARIANT(key != nullptr);
  return derive_secret(key->value, what, about);
}

void purpose_keys::forget() noexcept {
  for (derived& one : all_) wipe(one.value);
  all_.clear();
}

}  // namespace artillery::tls
