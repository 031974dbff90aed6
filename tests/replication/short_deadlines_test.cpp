// The short form of deadlines means the same as the long one: on the wire, in the memory store and in the queue.
#include "replication/model/short_deadlines.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "base/codec/crc32c.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "replication/model/lifetimes.hpp"
#include "replication/store/direct_store.hpp"
#include "replication/wire/message.hpp"

namespace short_deadlines {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;
using namespace std::string_view_literals;

object_effect effect_of(const std::string& key, const std::optional<std::string>& value,
                        std::optional<duration> deadline) {
  object_effect made{value ? object_effect::kind::put : object_effect::kind::erase, key, value.value_or("")};
  if (value) made.checksum = detail::crc32c(made.value);
  made.deadline = deadline;
  return made;
}

record record_of(std::uint64_t seq, detail::short_list<object_effect> effects) {
  return {.seq = seq, .epoch = 1, .result = {true, {1, seq}}, .effects = std::move(effects)};
}

/// Returns 1 to `most` milliseconds.
duration some_time(detail::random& draws, std::uint64_t most) {
  return std::chrono::milliseconds{1 + draws.below(most)};
}

bytes frame_of(const record& one, std::uint8_t speaks = stream_version) {
  frame out;
  append_encoder encoder{out, 1, one.seq, speaks};
  encoder.add(one);
  encoder.finish();
  return bytes::copy(out.header);
}

TEST_CASE("an effect carries its deadline, and an older release gets a reserved object", "[replication][deadlines]") {
  const record sent = record_of(1, {effect_of("a", "", 5ns), effect_of("b", std::nullopt, 0ns)});
  CHECK(frame_of(sent).text().ends_with("\2\x20\1a\5\0\0\0\0\0\x21\1b"sv));
  for (const bool shares_memory : {false, true})
    CHECK(decode_append(frame_of(sent), 100, {}, shares_memory) == std::vector{sent});

  const std::string terms = std::string{reserved_prefix} + 'k';
  const record expected = record_of(1, {effect_of("a", "", {}), effect_of(terms + 'a', std::string{"\5\0\0"sv}, {}),
                                        effect_of("b", std::nullopt, {}), effect_of(terms + 'b', std::nullopt, {})});
  CHECK(decode_append(frame_of(sent, 1), 100) == std::vector{expected});
}

TEST_CASE("a record is malformed if its long form would break a limit", "[replication][deadlines]") {
  const auto is_taken = [](const std::string& key, std::size_t count) {
    record sent = record_of(1, {});
    while (sent.effects.size() < count) sent.effects.push_back(effect_of(key, "v", 1s));
    return decode_append(frame_of(sent), 100).has_value();
  };
  CHECK(is_taken(std::string(expiring_key_size_max, 'k'), 1));
  CHECK_FALSE(is_taken(std::string(expiring_key_size_max + 1, 'k'), 1));
  CHECK_FALSE(is_taken(std::string{reserved_prefix} + 'c', 1));
  CHECK(is_taken("k", effects_max / 2));
  CHECK_FALSE(is_taken("k", effects_max / 2 + 1));
}

/// A memory store and its index, which are written as a core writes them.
struct indexed_store {
  void apply(record next, bool is_short) {
    const auto has_row = [&](const object_effect& each) { return each.deadline && index.find(each.key) != nullptr; };
    if (!is_short || std::any_of(next.effects.begin(), next.effects.end(), has_row)) next = in_long_form(next);
    for (const object_effect& each : next.effects) {
      const bool is_put = each.what == object_effect::kind::put;
      const direct_store::new_version written{each.key.text(), next.version(), is_put ? &each.value : nullptr,
                                              each.checksum, each.deadline};
      index.note(written, direct_store::of(objects).write(written, false));
      if (is_reserved(written.key))
        index.note(each.key, {next.version(), is_put ? std::optional{each.value} : std::nullopt, 0}, {});
    }
    uncommitted.push_back(std::move(next));
  }
  void commit() {
    for (const object_effect& each : uncommitted.front().effects)
      objects.commit(each.key.text(), uncommitted.front().seq);
    uncommitted.pop_front();
  }

  [[nodiscard]] auto copy(std::uint64_t watermark) const {
    std::set<std::tuple<std::string, std::uint64_t, std::string, std::uint32_t>> all;
    for (std::size_t part = 0; part < objects.parts(); ++part) {
      for (const object& each : objects.copy_part(part, watermark))
        all.emplace(each.key.text(), each.newest.version.seq, each.newest.value->text(), each.newest.checksum);
    }
    return all;
  }
  [[nodiscard]] std::multiset<std::string> due(duration time) const {
    std::multiset<std::string> keys;
    for (const deadline_queue* queue : {&index.long_deadlines(), &index.short_deadlines()})
      queue->visit_due(time, [&](std::string_view key) { return keys.emplace(key) != keys.end(); });
    return keys;
  }

  memory_store objects{1};
  lifetimes index{1};
  std::deque<record> uncommitted;
};

TEST_CASE("a store with short deadlines has the copies and the index of one with reserved objects",
          "[replication][deadlines]") {
  detail::random draws{GENERATE(1U, 2U, 3U)};
  indexed_store mixed;
  indexed_store plain;
  std::size_t short_max = 0;
  for (std::uint64_t seq = 1; seq <= 600; ++seq) {
    const std::string key = "key " + std::to_string(draws.below(6));
    std::optional<std::string> value;
    if (draws.below(4) != 0) value = std::string(draws.below(8) == 0 ? 2000 : draws.below(9), 'v');
    // Without a deadline, it is the write of an older head, which leaves the terms as they are.
    std::optional<duration> deadline;
    if (draws.below(6) != 0) deadline = value && draws.below(3) != 0 ? some_time(draws, 40) : 0ms;
    const record next = record_of(seq, {effect_of(key, value, deadline)});
    mixed.apply(next, draws.below(8) != 0);
    plain.apply(next, false);
    while (!plain.uncommitted.empty() && draws.below(2) == 0) {
      mixed.commit();
      plain.commit();
    }
    const std::uint64_t watermark = seq - draws.below(plain.uncommitted.size() + 1);
    REQUIRE(mixed.copy(watermark) == plain.copy(watermark));
    REQUIRE(mixed.due(20ms) == plain.due(20ms));
    REQUIRE(mixed.index.objects() == plain.index.objects());
    if (plain.uncommitted.empty()) {
      REQUIRE(mixed.objects.size() == plain.objects.size());
      REQUIRE(mixed.objects.bytes_held() == plain.objects.bytes_held());
    }
    short_max = std::max(short_max, mixed.index.short_deadlines().size());
  }
  CHECK(short_max >= 3);
  mixed.objects.clear();
  CHECK(mixed.objects.bytes_held() == 0);
}

TEST_CASE("the queue reports a key from its deadline on, and at most one step later", "[replication][deadlines]") {
  struct waiting {
    duration deadline;
    std::uint64_t ticket;
    std::string key;
  };
  const std::uint64_t keys_per_ticket = GENERATE(3U, 300U, 1500U);
  INFO(keys_per_ticket);
  detail::random draws{1};
  deadline_queue queue;
  std::vector<waiting> all;
  for (std::uint64_t step = 0; step < 4000; ++step) {
    // The groups grow, and then lose most of their keys, which compacts them.
    if (all.empty() || draws.below(10) < (step % 2000 < 1000 ? 8U : 2U)) {
      all.push_back({some_time(draws, 12), step / keys_per_ticket, "key " + std::to_string(step * 7919 % 4000)});
      queue.add(all.back().deadline, all.back().ticket, all.back().key);
    } else {
      std::swap(all[draws.below(all.size())], all.back());
      queue.remove(all.back().deadline, all.back().ticket, all.back().key);
      all.pop_back();
    }
    REQUIRE(queue.size() == all.size());
    if (step % 50 != 0) continue;
    const duration time = some_time(draws, 18);
    std::set<std::string, std::less<>> due;
    queue.visit_due(time, [&](std::string_view key) { return due.emplace(key).second; });
    for (const waiting& each : all) {
      const bool is_due = due.erase(each.key) == 1;
      if (each.deadline > time) REQUIRE_FALSE(is_due);
      if (each.deadline + deadline_queue::step <= time) REQUIRE(is_due);
    }
    REQUIRE(due.empty());
  }
}

}  // namespace short_deadlines
