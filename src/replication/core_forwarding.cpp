// Writes of clients that cannot reach the head. Each replica passes them to its predecessor, and the replies come back
// on the same links. Such a link exists only while both replicas are in the same epoch, so a write never goes in a
// circle.
#include "base/codec/crc32c.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

/// Bytes that a forwarded write counts besides its key and value.
constexpr std::size_t forwarding_overhead = 128;

}  // namespace

bool core::is_client(const connection& peer) const noexcept {
  const accepted_link* const from = accepted_.find(peer.number);
  return from != nullptr && from->role == link_role::client;
}

/// Returns true if a peer that sends writes understands the status `unsettled`. Older releases do not, and write only
/// to the head.
bool core::knows_forwarding(const connection& peer) const noexcept {
  if (is_successor(peer)) return true;
  return is_client(peer) && accepted_.find(peer.number)->version >= stream_version_with_forwarding;
}

void core::forward_write(const connection& from, const asker& who, write_request request, const step_context& at) {
  const accepted_link* const above = predecessor_ == 0 ? nullptr : accepted_.find(predecessor_);
  const bool is_plan = request.what == write_request::kind::plan;
  const bool has_way =
      above != nullptr && above->version >= (is_plan ? stream_version_with_plans : stream_version_with_forwarding);
  if (!has_way || !knows_forwarding(from)) return answer_write(who, reply_status::not_head, {}, at);
  // The head would close the link on which it receives a damaged value.
  if ((is_plan || request.what == write_request::kind::put) && detail::crc32c(request.value) != request.checksum) {
    ++counters_.checksum_mismatches;
    return drop(from, at);
  }
  const std::size_t weight = forwarding_overhead + request.key.size() + request.value.size();
  if (!forwarded_.has_room(weight, config_.link_bytes_max)) return refuse_busy(who, at);
  if (above->version < stream_version_with_plans) request.is_acked_by_head = false;
  ++counters_.forwarded_writes;
  request.request = forwarded_.add(who, weight);
  encode(scratch_, epoch(), request);
  send(predecessor_, at);
}

void core::handle_forwarded_reply(const connection& from, const bytes& frame, const step_context& at) {
  auto reply = decode_write_reply(frame);
  if (!reply || from.number != predecessor_) return malformed(from, at);
  const auto who = forwarded_.take(reply->request);
  if (!who) return;
  if (reply->status == reply_status::full) return answer_write(*who, reply->status, {}, at);
  reply->request = who->request;
  encode(scratch_, epoch(), *reply);
  send(who->stream, at);
}

/// Answers all forwarded writes after the link to the predecessor has ended. The head may have accepted them, but its
/// replies can no longer arrive.
void core::give_up_forwarded(const step_context& at) {
  for (const asker& who : forwarded_.take_all()) answer_write(who, reply_status::unsettled, {}, at);
}

/// Forgets who sent the successor's writes after the link to it has ended, since replies can no longer be passed back.
void core::forget_successor_writes() {
  if (is_head()) log_.forget(successor_.number());
  forwarded_.forget(successor_.number());
}

}  // namespace artillery::replication
