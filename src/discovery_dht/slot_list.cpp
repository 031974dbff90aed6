#include "discovery_dht/slot_list.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace artillery::discovery::dht {

void slot_list::add(slot at, time_point now) {
  if (renewed_.size() >= slots_max && !renewed_.contains(at)) {
    renewed_.erase(std::min_element(renewed_.begin(), renewed_.end(),
                                    [](const auto& a, const auto& b) { return a.second < b.second; }));
  }
  renewed_[at] = now;
}

void slot_list::expire(time_point now) {
  std::erase_if(renewed_, [&](const auto& one) { return now - one.second >= lifetime; });
}

std::vector<slot_list::slot> slot_list::answer(detail::random& random) const {
  std::vector<std::pair<time_point, slot>> all;
  all.reserve(renewed_.size());
  for (const auto& [at, when] : renewed_) all.emplace_back(when, at);
  std::sort(all.begin(), all.end(), std::greater{});
  std::vector<slot> chosen;
  for (std::size_t i = 0; i < std::min(all.size(), answer_max); ++i) {
    if (i >= answer_max / 2) std::swap(all[i], all[i + static_cast<std::size_t>(random.below(all.size() - i))]);
    chosen.push_back(all[i].second);
  }
  return chosen;
}

}  // namespace artillery::discovery::dht
