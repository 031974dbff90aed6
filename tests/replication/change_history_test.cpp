// The changes that a replica keeps for watches.
#include "replication/model/change_history.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"

namespace {

using artillery::bytes;
using artillery::replication::key_range;

class written_history {
public:
  /// Adds one record.
  void put(const std::vector<std::string>& keys) {
    keys_.push_back(keys);
    artillery::replication::record next;
    next.seq = keys_.size();
    next.epoch = 1;
    for (const std::string& key : keys) {
      auto& effect = next.effects.emplace_back();
      effect.key = bytes{key};
      effect.value = bytes{std::string(100, 'v')};
    }
    history.add(next);
  }
  /// Reads as a watch does, in as many replies as it takes.
  std::vector<std::uint64_t> read(const key_range& range, std::uint64_t seq) {
    std::vector<std::uint64_t> found;
    while (seq < keys_.size()) {
      artillery::replication::query_result reply;
      seq = history.read(range, seq, keys_.size(), reply);
      for (const auto& each : reply.changes) found.push_back(each.version.seq);
    }
    return found;
  }
  [[nodiscard]] std::vector<std::uint64_t> expected(const key_range& range, std::uint64_t seq) const {
    std::vector<std::uint64_t> found;
    for (; seq < keys_.size(); ++seq) {
      for (const std::string& key : keys_[seq]) {
        if (range.contains(key)) found.push_back(seq + 1);
      }
    }
    return found;
  }

  artillery::replication::change_history history;

private:
  std::vector<std::vector<std::string>> keys_;  // of each record
};

}  // namespace

TEST_CASE("many watches that catch up each get exactly the changes of their range", "[replication][watch]") {
  artillery::detail::random random{GENERATE(1U, 2U)};
  const auto any_key = [&] { return "k" + std::to_string(random.below(3000)); };
  written_history written;
  for (int round = 0; round < 4; ++round) {  // later rounds use the memory of dropped blocks
    for (int i = 0; i < 6000; ++i) {
      std::vector<std::string> keys(i % 2000 == 1999 ? 500 : 1);
      std::generate(keys.begin(), keys.end(), any_key);
      written.put(keys);
      written.history.trim(std::size_t{1200} << 10U);
    }
    for (int watch = 0; watch < 30; ++watch) {
      const bytes key{any_key()};
      const key_range range = watch % 3 == 0 ? key_range::prefix(key) : key_range::only(key);
      const std::uint64_t after = written.history.start() + random.below(300);
      REQUIRE(written.read(range, after) == written.expected(range, after));
    }
  }
}
