#include "node/procedures/departure.hpp"

#include <algorithm>

#include "node/mutant.hpp"

namespace artillery::detail {

departure::step departure::next(const departure_facts& now_seen, time_point now) {
  if (mutant(node_mutation::leaves_with_last_copy)) return step::go;
  if (!now_seen.has_copy) return step::go;
  if (now_seen.replicas.empty()) {
    asked_at_.reset();
    if (!now_seen.newcomers.empty()) {
      alone_since_.reset();
      return step::wait;
    }
    if (!now_seen.has_company) return step::go;
    if (!alone_since_) alone_since_ = now;
    return now < *alone_since_ + newcomers_wait ? step::wait : step::go;
  }
  alone_since_.reset();
  if (asked_at_ && now < *asked_at_ + removal_wait_max) return step::wait;
  const bool is_confirmed =
      asked_at_ && std::any_of(answered_.begin(), answered_.end(), [&](const node_id& who) {
        return std::find(now_seen.replicas.begin(), now_seen.replicas.end(), who) != now_seen.replicas.end();
      });
  if (is_confirmed) return step::go;
  asked_at_ = now;
  answered_.clear();
  return step::ask;
}

std::optional<time_point> departure::next_deadline() const noexcept {
  if (asked_at_) return *asked_at_ + removal_wait_max;
  if (alone_since_) return *alone_since_ + newcomers_wait;
  return std::nullopt;
}

}  // namespace artillery::detail
