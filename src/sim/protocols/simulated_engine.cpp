#include "sim/protocols/simulated_engine.hpp"

#include <utility>

namespace artillery::sim {

using namespace replication;

stored simulated_engine::fetch(std::string_view key) const {
  const auto found = now_.objects.find(key);
  return found == now_.objects.end() ? stored{} : found->second;
}

std::vector<object> simulated_engine::read_range(std::string_view from, std::size_t /*bytes_max*/) const {
  constexpr std::size_t objects_max = 2;
  std::vector<object> found;
  for (auto at = now_.objects.lower_bound(from); at != now_.objects.end() && found.size() < objects_max; ++at) {
    found.push_back({bytes{at->first}, at->second});
  }
  return found;
}

void simulated_engine::batch::apply(state& to) const {
  if (clears) to.objects.clear();
  for (const object& each : changes) {
    if (each.newest.value) to.objects.insert_or_assign(std::string{each.key.text()}, each.newest);
    if (!each.newest.value) to.objects.erase(std::string{each.key.text()});
  }
  to.newest = newest;
}

void simulated_engine::write(std::span<const object> changes, const version& newest) {
  unsynced_.push_back({false, {changes.begin(), changes.end()}, newest});
  unsynced_.back().apply(now_);
}

void simulated_engine::sync() {
  for (const batch& each : std::exchange(unsynced_, {})) each.apply(synced_);
}

void simulated_engine::clear() {
  unsynced_.push_back({true, {}, {}});
  now_ = {};
}

void simulated_engine::crash(detail::random& random) {
  unsynced_.resize(static_cast<std::size_t>(random.below(unsynced_.size() + 1)));
  sync();
  now_ = synced_;
}

std::shared_ptr<simulated_engine> simulated_engine::copy() const {
  return std::make_shared<simulated_engine>(*this);
}

}  // namespace artillery::sim
