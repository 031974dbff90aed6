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

void simulated_engine::write(std::span<const object> changes, const version& newest) {
  before_.push_back(now_);
  for (const object& each : changes) {
    if (each.newest.value) now_.objects.insert_or_assign(std::string{each.key.text()}, each.newest);
    if (!each.newest.value) now_.objects.erase(std::string{each.key.text()});
  }
  now_.newest = newest;
}

void simulated_engine::sync() {
  before_.clear();
}

void simulated_engine::clear() {
  before_.push_back(std::exchange(now_, {}));
}

void simulated_engine::crash(detail::random& random) {
  before_.push_back(std::move(now_));
  now_ = std::move(before_[static_cast<std::size_t>(random.below(before_.size()))]);
  before_.clear();
}

std::shared_ptr<simulated_engine> simulated_engine::copy() const {
  auto other = std::make_shared<simulated_engine>();
  other->now_ = now_;
  other->before_ = before_;
  return other;
}

}  // namespace artillery::sim
