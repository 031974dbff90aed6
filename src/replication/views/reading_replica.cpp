#include "replication/views/reading_replica.hpp"

#include <utility>

#include "base/codec/wire.hpp"
#include "replication/chain/links.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

reading_replica::reading_replica(const replica_config& config, time_point now)
    : cluster_{detail::cluster_tag(config.cluster)}, chain_{config.chain}, node_{config.self.node}, progress_at_{now} {}

void reading_replica::receive(const connection& from, const bytes& first_frame, std::uint64_t progress, time_point now,
                              core_effects& out) {
  if (std::exchange(progress_, progress) != progress) progress_at_ = now;
  std::error_code error;
  const auto peer = decode_hello(first_frame, cluster_, error);
  // Replicas that serve get no answer: they would take it for a sign of life, and drop this one later.
  const bool may_restart = peer && (peer->role == link_role::restarted || peer->role == link_role::learner);
  if (may_restart && peer->chain == chain_ && allows(from.certified, *peer) && now < progress_at_ + progress_timeout) {
    frame answer;
    encode(answer, cluster_, welcome{.status = reply_status::busy, .chain = chain_, .from = {node_, 0}, .last = {}});
    out.send(from, answer.header, answer.body);
  }
  out.close(from.number);
}

}  // namespace artillery::replication
