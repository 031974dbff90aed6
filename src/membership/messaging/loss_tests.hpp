#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "membership/messaging/reserved_queries.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// Keeps streams from hiding the loss that a loss test measures. A path that loses many datagrams counts as blocked,
/// so its sender also wraps them. Such a copy is taken only if the path delivers no loss tests at all.
class loss_tests {
public:
  void on_plain_datagram(const message_body& body, time_point now) {
    const auto sender = sender_of_test(body);
    if (!sender) return;
    std::erase_if(passes_until_, [now](const auto& each) { return each.second <= now; });
    passes_until_[*sender] = now + remembered_for;
  }

  [[nodiscard]] bool refuses_wrapped(const message_body& body, time_point now) const {
    const auto sender = sender_of_test(body);
    const auto found = sender ? passes_until_.find(*sender) : passes_until_.end();
    return found != passes_until_.end() && now < found->second;
  }

  void hash(detail::state_hash& into, time_point now) const {
    for (const auto& [sender, until] : passes_until_) {
      if (now < until) into.add(sender).add(until - now);
    }
  }

private:
  /// Several of the slowest rounds of a test.
  static constexpr duration remembered_for = std::chrono::seconds{10};

  /// An answer has no topic, but begins like its question. A user's answer that looks so is repeated if it is lost.
  [[nodiscard]] static std::optional<std::uint64_t> sender_of_test(const message_body& body) {
    const auto* question = std::get_if<direct_query>(&body);
    if (question != nullptr && is_loss_test(question->topic, question->payload.text())) return question->sender.value;
    const auto* answer = std::get_if<reply>(&body);
    if (answer != nullptr && answer->payload.text().starts_with(loss_test_mark)) return answer->sender.value;
    return std::nullopt;
  }

  std::map<std::uint64_t, time_point> passes_until_;  ///< by the short name of the sender
};

}  // namespace artillery::membership
