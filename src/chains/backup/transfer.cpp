#include "chains/backup/transfer.hpp"

#include <algorithm>
#include <array>

#include "artillery/error.hpp"
#include "base/codec/wire.hpp"

namespace artillery::chains {

namespace {

/// The kinds of a replica's frames count up from 1. Older releases close the stream at this one.
constexpr std::uint8_t backup_request_kind = detail::wire_kind_max;

// The first byte of each later frame.
constexpr std::array piece_frame{std::byte{1}};
constexpr std::array end_frame{std::byte{2}};
constexpr std::array stored_frame{std::byte{3}};

/// On the wire, an error is its position here plus one. The last one stands for all others.
constexpr std::array backup_errors{errc::already_running, errc::would_overflow, errc::store_failed, errc::not_serving};

std::vector<std::byte> encode_outcome(const backup_outcome& how) {
  const auto* const known = std::find(backup_errors.begin(), backup_errors.end() - 1, how.error);
  std::vector<std::byte> frame;
  detail::writer out{frame};
  out.put_raw(end_frame).put(static_cast<std::uint8_t>(how.error ? known - backup_errors.begin() + 1 : 0));
  out.put(how.begun_at).put(how.last.epoch).put(how.last.seq).put(how.objects).put(how.bytes);
  return frame;
}

backup_outcome decode_outcome(bytes_view frame) noexcept {
  detail::reader in{frame};
  if (std::byte{in.take<std::uint8_t>()} != end_frame.front()) in.fail();
  backup_outcome how;
  if (const std::size_t code = in.take<std::uint8_t>(); code != 0)
    how.error = backup_errors[std::min(code, backup_errors.size()) - 1];
  how.begun_at = in.take<std::int64_t>();
  for (std::uint64_t* each : {&how.last.epoch, &how.last.seq, &how.objects, &how.bytes})
    *each = in.take<std::uint64_t>();
  return in.failed() ? backup_outcome{errc::malformed} : how;
}

bool may_be_replica(const connection& peer) noexcept {
  return peer.certified.role == certified_role::any || peer.certified.role == certified_role::replica;
}

}  // namespace

std::optional<std::uint64_t> decode_backup_request(bytes_view frame, std::uint32_t cluster) noexcept {
  detail::reader in{frame};
  detail::wire_prefix prefix;
  std::uint8_t version = 0;
  if (detail::take_handshake(in, detail::module::replication, cluster, prefix, version)) return std::nullopt;
  const auto chain = in.take<std::uint64_t>();
  return prefix.kind == backup_request_kind && !in.failed() ? std::optional{chain} : std::nullopt;
}

// --- the sender ---

void backup_sender::receive(const connection& from, const bytes& frame, time_point now, effects<event>& out) {
  if (!deadline_) return;
  deadline_ = now + backup_progress_timeout;
  if (!std::exchange(peer_, from)) {
    // A backup also contains the sessions of other clients.
    return may_be_replica(from) ? out.deliver(event::requested) : close(out);
  }
  if (in_flight_ == 0 || !std::ranges::equal(frame.view(), stored_frame)) return close(out);
  --in_flight_;
  send_frames(out);
}

void backup_sender::send(bytes piece, time_point now, effects<event>& out) {
  if (!deadline_) return;
  deadline_ = now + backup_progress_timeout;
  unsent_ = std::move(piece);
  send_frames(out);
}

void backup_sender::send_frames(effects<event>& out) {
  if (!unsent_ || !peer_) return;
  for (; !unsent_->empty() && in_flight_ < backup_frames_max; ++in_flight_) {
    const bytes next = unsent_->slice(0, backup_frame_size_max - piece_frame.size());
    unsent_ = unsent_->slice(next.size());
    out.send(*peer_, piece_frame, {&next, 1});
  }
  if (!unsent_->empty()) return;
  unsent_.reset();
  out.deliver(event::piece_sent);
}

/// The receiver closes the stream.
void backup_sender::end(const backup_outcome& how, time_point now, effects<event>& out) {
  if (!deadline_ || !peer_) return;
  deadline_ = now + backup_progress_timeout;
  unsent_.reset();
  out.send(*peer_, encode_outcome(how));
}

void backup_sender::link(const connection& /*which*/, link_state became, time_point /*now*/, effects<event>& out) {
  if (became == link_state::down) close(out);
}

void backup_sender::expire(time_point now, effects<event>& out) {
  if (deadline_ && *deadline_ <= now) close(out);
}

void backup_sender::close(effects<event>& out) {
  if (std::exchange(deadline_, std::nullopt)) out.deliver(event::closed);
}

// --- the receiver ---

void backup_receiver::link(const connection& which, link_state became, time_point now, effects<event>& out) {
  if (which.number != stream_ || end_) return;
  if (became == link_state::down) return give_up_replica(errc::not_serving, now, out);
  if (became != link_state::up) return;
  std::vector<std::byte> request;
  detail::writer fields{request};
  detail::put_handshake(fields, {detail::module::replication, backup_request_kind}, cluster_);
  fields.put(chain_);
  out.send(which, request);
}

void backup_receiver::receive(const connection& from, const bytes& frame, time_point now, effects<event>& out) {
  if (from.number != stream_ || end_) return;
  if (!may_be_replica(from)) return give_up_replica(errc::not_serving, now, out);
  if (frame.size() > piece_frame.size() && frame.view().front() == piece_frame.front()) {
    if (pieces_.size() == backup_frames_max) return finish({errc::malformed}, out);
    size_ += pieces_.emplace_back(frame.slice(piece_frame.size())).size();
    if (pieces_.size() == 1) out.deliver({pieces_.front()});
    return;
  }
  const backup_outcome how = decode_outcome(frame);
  if (how.error) return give_up_replica(how.error, now, out);
  finish(how.bytes == size_ ? how : backup_outcome{errc::malformed}, out);
}

void backup_receiver::take_next(time_point now, effects<event>& out) {
  if (pieces_.empty()) return;
  pieces_.pop_front();
  deadline_ = now + backup_progress_timeout;
  if (!end_) out.send(connection::stream(stream_), stored_frame);
  if (!pieces_.empty()) return out.deliver({pieces_.front()});
  if (end_) out.deliver({{}, end_});
}

void backup_receiver::expire(time_point now, effects<event>& out) {
  if (const auto due = next_deadline(); due && *due <= now) give_up_replica(errc::not_serving, now, out);
}

std::optional<time_point> backup_receiver::next_deadline() const noexcept {
  return end_ || !pieces_.empty() ? std::nullopt : std::optional{deadline_};
}

/// Another replica cannot continue a backup that has begun.
void backup_receiver::give_up_replica(std::error_code why, time_point now, effects<event>& out) {
  if (size_ != 0 || untried_.empty()) return finish({why}, out);
  if (stream_ != 0) out.close(stream_);
  stream_ += stream_ == 0 ? 1 : 2;
  deadline_ = now + backup_answer_timeout;
  out.open(stream_, untried_.back());
  untried_.pop_back();
}

void backup_receiver::finish(const backup_outcome& how, effects<event>& out) {
  end_ = how;
  if (stream_ != 0) out.close(stream_);
  if (how.error) pieces_.clear();
  if (pieces_.empty()) out.deliver({{}, end_});
}

}  // namespace artillery::chains
