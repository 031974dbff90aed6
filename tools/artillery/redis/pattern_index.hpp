#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace tool::redis {

/// Finds the few patterns that can match a text. It files each pattern under a fragment of its literal bytes, and
/// prefers fragments that no other pattern uses.
class pattern_index {
public:
  using pattern = std::shared_ptr<const std::string>;

  /// The pattern must be new.
  void add(std::string_view text);
  void remove(std::string_view text);
  /// Returns each pattern that matches, and some others, in ascending order.
  [[nodiscard]] std::vector<pattern> candidates(std::string_view text) const;

private:
  struct filed {
    pattern whole;
    std::string fragment;  // empty: it is a candidate for every text
  };

  [[nodiscard]] std::string rarest_fragment(std::string_view text) const;

  std::map<std::string_view, filed> all_;  // the keys point into the values
  std::map<std::string, std::set<pattern>, std::less<>> by_fragment_;
};

}  // namespace tool::redis
