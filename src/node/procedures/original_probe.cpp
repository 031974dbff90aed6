#include "node/procedures/original_probe.hpp"

#include <chrono>
#include <cstddef>
#include <variant>
#include <vector>

#include "base/codec/wire.hpp"
#include "membership/wire/message.hpp"

namespace artillery::detail {

original_probe::original_probe(const node_config& node, const endpoint& former_address)
    : id_{node.id},
      cluster_{cluster_tag(node.cluster)},
      address_{former_address},
      interval_{std::chrono::milliseconds{node.timings == timing_preset::wan ? 200 : 50}} {}

/// A member of any release answers a ping for another process with its own claim.
void original_probe::ping(time_point now, effects<verdict>& out) {
  constexpr std::size_t ping_size_max = 512;
  std::vector<std::byte> buffer;
  membership::datagram_writer writer{buffer, cluster_, ping_size_max};
  writer.begin(membership::ping{.sequence = ++sent_, .addressee = membership::address_tag(id_, 0), .sender = {}});
  out.send(connection::datagram(address_), writer.seal());
  pings_at_ = now + interval_;
}

void original_probe::receive(const connection& /*from*/, const bytes& message, time_point /*now*/,
                             effects<verdict>& out) {
  const membership::read_message read = membership::read_datagram(message, cluster_);
  const auto* const answer = read.error ? nullptr : std::get_if<membership::stranger>(&read.value.body);
  if (!pings_at_ || answer == nullptr || read.value.items.claims.empty()) return;
  const membership::claim& sender = read.value.items.claims.front();
  if (sender.about != id_ || sender.state == membership::member_state::left) return finish(false, out);
  // A node that is being destroyed may unlock its directory just before it closes its port. So one answer is no proof.
  if (sent_before_answer_ == 0) sent_before_answer_ = sent_;
  if (answer->sequence > sent_before_answer_) finish(true, out);
}

void original_probe::expire(time_point now, effects<verdict>& out) {
  constexpr std::uint32_t unanswered_max = 10;
  if (!pings_at_ || now < *pings_at_) return;
  sent_ < sent_before_answer_ + unanswered_max ? ping(now, out) : finish(false, out);
}

void original_probe::finish(bool original_runs, effects<verdict>& out) {
  pings_at_.reset();
  out.deliver({original_runs});
}

}  // namespace artillery::detail
