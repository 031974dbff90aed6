#include "node/diagnosis/replica_answer.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <limits>
#include <system_error>

namespace artillery::detail {

namespace {

/// Reads the words of an answer.
class answer_words {
public:
  explicit answer_words(std::string_view text) noexcept : rest_{text} {}

  [[nodiscard]] bool has_more() const noexcept { return is_valid_ && !rest_.empty(); }
  [[nodiscard]] bool is_valid() const noexcept { return is_valid_; }

  std::uint64_t number(std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) {
    const std::string_view word = next();
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
    if (error != std::errc{} || end != word.data() + word.size()) is_valid_ = false;
    return std::min(value, most);
  }
  bool flag() { return number() != 0; }
  duration time() {
    constexpr std::uint64_t one_day = 86'400'000'000;
    return std::chrono::microseconds{number(one_day)};
  }
  /// This word is optional.
  std::optional<replication::machine_state> machine() {
    using state = replication::machine_state;
    for (const state each : {state::absent, state::catching_up, state::complete}) {
      if (rest_.substr(0, rest_.find(' ')) != replication::to_string(each)) continue;
      next();
      return each;
    }
    return std::nullopt;
  }
  node_id node() {
    const auto id = parse_node_id(next());
    if (!id) is_valid_ = false;
    return id.value_or(node_id{});
  }

private:
  std::string_view next() {
    const std::string_view word = rest_.substr(0, rest_.find(' '));
    rest_.remove_prefix(std::min(word.size() + 1, rest_.size()));
    return word;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

}  // namespace

replica_answer replica_answer_of(const replication::replica_status& here) {
  return {here.last, here.stored, here.disk, here.is_storage_blocked(), here.delays, here.machine};
}

std::string to_string(const replica_answer& answer) {
  const auto micros = [](duration value) { return ' ' + std::to_string(value / std::chrono::microseconds{1}); };
  const auto flag = [](bool value) { return value ? " 1" : " 0"; };
  std::string text = std::to_string(answer.last) + ' ' + std::to_string(answer.stored) + ' ' +
                     std::to_string(answer.disk.log_bytes) + micros(answer.disk.sync_time) + flag(answer.disk.is_slow) +
                     flag(answer.disk.is_stalled) + flag(answer.is_disk_blocked);
  for (const replication::peer_delay& each : answer.delays)
    text += ' ' + artillery::to_string(each.id.node) + micros(each.delay) + flag(each.is_slow);
  return answer.machine ? std::string{replication::to_string(*answer.machine)} + ' ' + text : text;
}

std::optional<replica_answer> parse_replica_answer(std::string_view text) {
  answer_words in{text};
  const auto machine = in.machine();
  replica_answer answer{in.number(), in.number(), {in.number(), in.time(), in.flag(), in.flag()}, in.flag()};
  answer.machine = machine;
  while (in.has_more()) answer.delays.push_back({{in.node(), 0}, in.time(), in.flag()});
  if (!in.is_valid()) return std::nullopt;
  return answer;
}

}  // namespace artillery::detail
