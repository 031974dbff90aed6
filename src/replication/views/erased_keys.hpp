#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "artillery/replication/store.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// Keys that records have erased at a learner, while older copies of objects still wait at the tail. An erase leaves no
/// version in a store, so such a copy would bring the object back.
class erased_keys {
public:
  void note(const record& sent) {
    if (has_short_deadlines(sent)) return note(in_long_form(sent));
    constexpr std::size_t overhead = 96;
    for (const object_effect& each : sent.effects) {
      if (each.what == object_effect::kind::erase && keys_.insert(bytes::copy(each.key.view())).second)
        weight_ += each.key.size() + overhead;
    }
  }
  void remove_from(std::vector<object>& copied) const {
    std::erase_if(copied, [this](const object& each) { return keys_.contains(each.key); });
  }
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }

private:
  std::set<bytes> keys_;
  std::size_t weight_ = 0;
};

}  // namespace artillery::replication
