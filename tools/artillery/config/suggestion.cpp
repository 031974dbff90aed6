#include "suggestion.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <numeric>
#include <utility>

namespace tool {

namespace {

/// What users of Redis, etcd, Consul and Serf type. The nearest spelling would mislead: that of `set` is `get`.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> words_of_other_tools{{{"set", "put"},
                                                                                             {"rm", "delete"},
                                                                                             {"join", "seed"},
                                                                                             {"retryjoin", "seed"},
                                                                                             {"datadir", "dir"},
                                                                                             {"clusterkey", "key"}}};

/// Removes what people write in several ways: case, dashes and underscores.
std::string letters_of(std::string_view text) {
  std::string letters;
  for (const char one : text) {
    if (one != '-' && one != '_') letters += static_cast<char>(std::tolower(static_cast<unsigned char>(one)));
  }
  return letters;
}

/// Counts the insertions, deletions, substitutions and swaps of neighbours that turn `a` into `b`.
std::size_t edit_distance(const std::string& a, const std::string& b) {
  std::vector<std::size_t> before_last(b.size() + 1);
  std::vector<std::size_t> last(b.size() + 1);
  std::iota(last.begin(), last.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row(b.size() + 1, i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0U : 1U)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        row[j] = std::min(row[j], before_last[j - 2] + 1);
    }
    before_last = std::exchange(last, std::move(row));
  }
  return last.back();
}

}  // namespace

std::string similar_name(std::string_view word, const std::vector<std::string>& names) {
  constexpr std::size_t word_size_max = 64;
  constexpr std::size_t part_size_min = 3;
  const std::string given = letters_of(word.substr(0, word_size_max));
  for (const auto& [theirs, ours] : words_of_other_tools) {
    if (given == theirs && std::ranges::count(names, ours) != 0) return std::string{ours};
  }
  std::string best;
  std::size_t best_distance = std::string::npos;
  for (const std::string& name : names) {
    const std::string known = letters_of(name);
    const std::size_t distance = edit_distance(given, known);
    const bool is_part = std::min(given.size(), known.size()) >= part_size_min &&
                         (known.find(given) != std::string::npos || given.find(known) != std::string::npos);
    if (distance >= best_distance || (!is_part && distance > std::max<std::size_t>(1, given.size() / 3))) continue;
    best = name;
    best_distance = distance;
  }
  return best;
}

}  // namespace tool
