// Queries and plans. They are sent and retried like reads and writes.
#include <algorithm>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "replication/client/client_core.hpp"

namespace artillery::replication {

void client_core::query(request_id request, const replication::query& asked, const consistency& level,
                        const routing& where, const session_token& after, std::optional<time_point> deadline,
                        time_point now, client_effects& out) {
  if (const std::error_code error = check_query(asked).error) return out.answer(request, error, read_result{});
  if (queued_ >= config_.queue_max) return out.answer(request, errc::would_overflow, read_result{});
  operation op;
  op.key = request;
  op.is_read = true;
  op.is_encoded = true;
  op.is_poll = asked.what == replication::query::kind::changes;
  op.reached = asked.after;
  op.object = encode_query(asked);
  op.level = level;
  op.where = where;
  op.after = after;
  op.deadline = deadline;
  if (op.is_poll) ++polls_;
  submit(std::move(op), now, out);
}

void client_core::execute(request_id request, bytes plan, acknowledgement ack, std::optional<time_point> deadline,
                          time_point now, client_effects& out) {
  if (queued_ >= config_.queue_max) return out.answer(request, errc::would_overflow, write_result{});
  operation op;
  op.key = request;
  op.is_encoded = true;
  op.ack = ack;
  op.checksum = detail::crc32c(plan);
  op.what.value = std::move(plan);
  op.deadline = deadline;
  submit(std::move(op), now, out);
}

void client_core::query_answered(peer& from, const bytes& frame, time_point now, client_effects& out) {
  auto reply = decode_query_reply(frame);
  if (!reply) return malformed(from, now, out);
  operation* const op = operations_.find(reply->request);
  if (op == nullptr || !op->is_read || !op->is_encoded) return;  // answered already, by an earlier attempt
  if (!op->is_poll && reply->result.part.goes_on) return malformed(from, now, out);
  doubts_view_ = false;
  if (op->is_poll) {
    poll_answered(*op, std::move(reply->result), out);
  } else {
    ++from.here.reads_answered;
    ++counters_.reads;
    finish(reply->request);
    out.answer_query(reply->request, std::move(reply->result));
  }
  pump(now, out);
}

void client_core::poll_answered(operation& poll, query_result&& result, client_effects& out) {
  // Another attempt has been answered, too.
  if (result.part.after != poll.reached.seq) return end_poll(poll, out);
  const request_id request = poll.key;
  poll.has_answers = true;
  poll.reached = result.found.as_of;
  if (!result.part.goes_on) finish(request);
  out.answer_query(request, std::move(result));
}

/// A poll that has had answers is not sent again. It ends without changes, and the next one begins at its position.
void client_core::end_poll(const operation& poll, client_effects& out) {
  const request_id request = poll.key;
  query_result last{.found = {.as_of = poll.reached}, .part = {.after = poll.reached.seq}};
  finish(request);
  out.answer_query(request, std::move(last));
}

/// Whether all replicas that might answer this query are of a release that does not know queries.
bool client_core::is_unsupported(const operation& read) const noexcept {
  if (!read.is_encoded || view_.epoch == 0) return false;
  const auto is_older = [](const peer& each) {
    return each.link.open() && each.here.version < stream_version_with_plans;
  };
  const auto replicas = std::span{peers_}.first(view_.replicas.size());
  if (read.only_head_knows) return is_older(replicas.front());
  if (read.level == strong && !read.is_poll && view_.reads == read_mode::tail_only) return is_older(replicas.back());
  if (read.where.what() != routing::kind::replica) return std::all_of(replicas.begin(), replicas.end(), is_older);
  return std::any_of(replicas.begin(), replicas.end(),
                     [&](const peer& each) { return each.node == read.where.node() && is_older(each); });
}

}  // namespace artillery::replication
