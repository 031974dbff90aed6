#pragma once

#include <array>
#include <cstddef>

#include "artillery/endpoint.hpp"
#include "base/state_hash.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// The address of this node as other members see it. It keeps the latest report of each of up to eight members. So one
/// member alone cannot determine the result while several report.
class observed_address {
public:
  void note(short_name from, const endpoint& at) {
    for (std::size_t i = 0; i < count_; ++i) {
      if (words_[i].from != from) continue;
      words_[i].at = at;
      return;
    }
    words_[next_] = {from, at};
    next_ = (next_ + 1) % words_.size();
    count_ = std::min(count_ + 1, words_.size());
  }

  /// The address that most members report; among equals, the one reported first. `is_none()` if there is no report.
  [[nodiscard]] endpoint most_said() const {
    endpoint best;
    std::size_t most = 0;
    for (std::size_t i = 0; i < count_; ++i) {
      std::size_t said = 0;
      for (std::size_t k = 0; k < count_; ++k) said += words_[k].at == words_[i].at ? 1U : 0U;
      if (said <= most) continue;
      most = said;
      best = words_[i].at;
    }
    return best;
  }

  /// Calls `visit(short_name from, const endpoint& at)` for each report.
  template <class Visit>
  void for_each(Visit visit) const {
    for (std::size_t i = 0; i < count_; ++i) visit(words_[i].from, words_[i].at);
  }

  void hash(detail::state_hash& into) const {
    into.add(count_).add(next_);
    for (std::size_t i = 0; i < count_; ++i) into.add(words_[i].from.value).add(words_[i].at);
  }

private:
  struct word {
    short_name from;
    endpoint at;
  };
  std::array<word, 8> words_{};
  std::size_t count_ = 0;
  std::size_t next_ = 0;
};

}  // namespace artillery::membership
