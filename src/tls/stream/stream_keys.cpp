#include "tls/stream/stream_keys.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "artillery/error.hpp"

namespace artillery::tls {
namespace {

constexpr std::string_view family = "artillery/1/";

}  // namespace

stream_keys::stream_keys(std::shared_ptr<const key_ring> ring, std::string_view purpose)
    : ring_{std::move(ring)}, prefix_{std::string{family}.append(purpose).append("/")}, object_{random_name()} {}

const stream_keys::shared_key& stream_keys::offered(std::size_t refused) {
  refresh();
  return keys_[refused % keys_.size()];
}

std::size_t stream_keys::count() {
  refresh();
  return keys_.size();
}

std::string stream_keys::name_of(const shared_key& key, std::size_t refused) const {
  std::string name = prefix_ + std::to_string(key.id) + "/" + object_;
  if (refused + 1 < keys_.size()) name += another_follows;
  return name;
}

bool stream_keys::has(std::uint64_t number) {
  refresh();
  return std::any_of(keys_.begin(), keys_.end(), [number](const shared_key& key) { return key.number == number; });
}

const stream_keys::shared_key* stream_keys::find(std::string_view name, std::error_code& why) {
  refresh();
  if (has_another(name)) name.remove_suffix(1);
  if (!name.starts_with(prefix_)) {
    why = name.starts_with(family) ? errc::wrong_cluster : errc::malformed;
    return nullptr;
  }
  name.remove_prefix(prefix_.size());
  std::uint8_t id = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
  name.remove_prefix(static_cast<std::size_t>(end - name.data()));
  if (error != std::errc{} || !name.starts_with('/')) {
    why = errc::malformed;
    return nullptr;
  }
  if (name.substr(1) == object_) {
    why = errc::connected_to_itself;
    return nullptr;
  }
  const auto at = std::find_if(keys_.begin(), keys_.end(), [id](const shared_key& key) { return key.id == id; });
  if (at != keys_.end()) return &*at;
  const bool is_retired = std::find(retired_.begin(), retired_.end(), id) != retired_.end();
  why = is_retired ? errc::retired_key : errc::unknown_key;
  return nullptr;
}

void stream_keys::refresh() {
  const std::uint64_t edition = ring_->edition();
  if (edition == edition_) return;
  const auto present = ring_->present();
  std::vector<shared_key> next(present->size());  // no copy is left behind
  for (std::size_t i = 0; i < next.size(); ++i) {
    next[i].id = (*present)[i].id();
    derive((*present)[i].value(), {}, "stream " + prefix_, next[i].value);
    const auto former =
        std::find_if(keys_.begin(), keys_.end(), [&](const shared_key& key) { return key.value == next[i].value; });
    next[i].number = former == keys_.end() ? ++last_number_ : former->number;
  }
  for (const shared_key& key : keys_) {
    if (std::find(retired_.begin(), retired_.end(), key.id) == retired_.end()) retired_.push_back(key.id);
  }
  for (const shared_key& key : next) std::erase(retired_, key.id);
  // Only now, since `derive` can fail: the former keys then stay, and the next call tries again.
  forget();
  keys_ = std::move(next);
  edition_ = edition;
}

void stream_keys::forget() noexcept {
  for (shared_key& key : keys_) wipe(key.value);
  keys_.clear();
}

}  // namespace artillery::tls
