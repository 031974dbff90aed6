// Members that no datagrams reach, or only small ones, and members to which no streams open. If no datagrams pass, they
// are also sent over streams. Large datagrams are sent only while pings of that size are answered.
#include <algorithm>

#include "membership/core.hpp"

namespace artillery::membership {
namespace {

/// After this number of probes in a row, of any members, without an ack by datagram, this node itself is reported as
/// cut off from datagrams.
constexpr std::uint32_t detours_reported = 5;
/// Likewise for streams to any members that did not open.
constexpr std::uint32_t streams_missed_reported = 5;

}  // namespace

// ---- detection ----

/// Handles the answer of a probed member that arrived over a stream or through another member.
void core::note_detour(const node_id& probed, effects_type& out) {
  member_row* row = members_.find(probed);
  if (row == nullptr || !row->present()) return;
  const bool was_blocked = row->path.stays_blocked();
  row->path.fails();
  if (was_blocked != row->path.stays_blocked()) ++revision_;
  // If the probes of other members failed as well, the reason is probably at this node.
  const bool is_only_one = ++detours_ <= row->path.unanswered();
  if (is_only_one && row->path.stays_blocked() && !std::exchange(row->path.is_reported, true)) {
    path_news_.push_back(
        {.who = to_member(*row), .passes = false, .what = row->path.has_stream() ? transport::udp : transport::any});
  }
  if (!is_only_one && detours_ >= detours_reported && !std::exchange(is_cut_off_, true)) {
    path_news_.push_back({.who = {}, .passes = false});
  }
  check_on(*row, out);  // perhaps only one datagram was lost
}

/// Handles an ack that arrived as a datagram.
void core::note_passage(const endpoint& from, const ack& m, time_point now) {
  const member_row* found = members_.present_at(from);
  if (found == nullptr) return;
  member_row& row = *members_.find(found->key);
  if (std::exchange(is_cut_off_, false)) {
    path_news_.push_back({.who = {}, .passes = true});
    for (member_row& other : members_) other.path.try_again();
    ++revision_;
  }
  if (std::exchange(row.path.is_reported, false)) path_news_.push_back({.who = to_member(row), .passes = true});
  if (row.path.stays_blocked()) ++revision_;
  detours_ = 0;
  row.path.passes();
  row.path.acked(m.sequence, now);
  if (row.streams.answers()) note_blocked_streams(row);
}

// ---- streams that do not open ----

/// Handles a stream from this node that has opened.
void core::note_opened(const endpoint& to) {
  const member_row* found = members_.present_at(to);
  if (found == nullptr) return;
  member_row& row = *members_.find(found->key);
  row.path.opens_stream();
  row.streams.opens();
  streams_missed_ = 0;
  if (std::exchange(is_cut_off_from_streams_, false)) {
    path_news_.push_back({.who = {}, .passes = true, .what = transport::tcp});
  }
  if (std::exchange(row.streams.is_reported, false)) {
    path_news_.push_back({.who = to_member(row), .passes = true, .what = transport::tcp});
  }
}

/// Handles a stream that did not open. If the member answers a ping by datagram now, only streams are blocked.
void core::note_unopened(const stream& lost, effects_type& out) {
  // These are opened while datagrams are not answered.
  if (lost.purpose == stream_purpose::ping || lost.purpose == stream_purpose::datagrams) return;
  const member_row* found = members_.present_at(lost.peer);
  if (found == nullptr) return;
  members_.find(found->key)->streams.fails();
  // The application waits for these. After others, the answer to the next regular ping is early enough.
  if (lost.purpose == stream_purpose::fetch || lost.purpose == stream_purpose::messages) check_on(*found, out);
}

/// Reports a member to which no streams open, or this node if none open to several members.
void core::note_blocked_streams(member_row& row) {
  if (row.streams.is_reported) return;  // it says nothing about this node
  const bool is_only_one = ++streams_missed_ <= row.streams.missed();
  if (is_only_one && row.streams.stays_blocked() && !std::exchange(row.streams.is_reported, true)) {
    path_news_.push_back({.who = to_member(row), .passes = false, .what = transport::tcp});
  }
  if (!is_only_one && streams_missed_ >= streams_missed_reported && !std::exchange(is_cut_off_from_streams_, true)) {
    path_news_.push_back({.who = {}, .passes = false, .what = transport::tcp});
  }
}

/// After a stream did not open, opens one to each probed member until it is known which paths are blocked.
void core::look_for_blocked_streams(const member_row& to, time_point now, effects_type& out) {
  const bool is_known = to.streams.is_reported || is_cut_off_from_streams_;
  if (is_known || (streams_missed_ == 0 && !to.streams.is_blocked())) return;
  const bool is_tried =
      std::any_of(streams_.begin(), streams_.end(), [&](const stream& s) { return s.peer == to.at() && !s.up; });
  if (!is_tried) open_stream(stream_purpose::compare, to.at(), now, out);
}

// ---- sizes ----

std::size_t core::safe_size() const noexcept {
  return std::min(config_.datagram_max, size_safe_);
}

/// Returns the size of the largest datagram that reaches all of these addresses, as far as this node knows.
std::size_t core::room_to(const std::vector<endpoint>& targets, time_point now) const {
  const bool wide = std::all_of(targets.begin(), targets.end(), [&](const endpoint& to) {
    const member_row* row = members_.present_at(to);
    return row == nullptr || row->path.may_be_wide(now, config_.probe_timeout);
  });
  return wide ? config_.datagram_max : safe_size();
}

/// Like `room_to`, for a repair. The missing data may have been lost because of its size, so only a measured path
/// counts.
std::size_t core::room_for_repair(const endpoint& to, time_point now) const {
  const member_row* row = members_.present_at(to);
  return row != nullptr && row->path.is_wide(now) ? config_.datagram_max : safe_size();
}

/// Measures the paths to these addresses after a datagram of `size` bytes, unless it is small or the paths are known.
void core::measure_paths(const std::vector<endpoint>& targets, std::size_t size, time_point now, effects_type& out) {
  if (size <= size_safe_) return;
  for (const endpoint& to : targets) {
    const member_row* found = members_.present_at(to);
    if (found == nullptr || !found->path.needs_measuring(now)) continue;
    member_row& row = *members_.find(found->key);
    row.path.measure(++last_sequence_, now);
    datagram_writer writer = begin_datagram(
        ping{.sequence = last_sequence_, .addressee = row.tag(), .sender = shorten(self_.id), .digests = own_digests()},
        config_.datagram_max);
    writer.fill(row.name());
    send_datagram(to, writer, out);
  }
}

// ---- datagrams over streams ----

/// Returns true if the member receives datagrams, as such or over a stream.
bool core::takes_datagrams(const member_row& row) noexcept {
  return !row.path.is_blocked() || row.facts->version_newest >= messages_version;
}

void core::wrap(const member_row& to, bytes_view datagram) {
  if (wrapped_.size() >= wrapped_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  ++counters_.datagrams_wrapped;
  wrapped_.push_back({to.key, bytes::copy(datagram)});
}

/// Runs after every input: sends the wrapped datagrams whose streams are up, and opens streams for the others.
void core::tend_wrapped(time_point now, effects_type& out) {
  std::erase_if(wrapped_, [&](const wrapped_datagram& one) {
    const member_row* to = members_.find(one.to);
    if (to == nullptr) return true;
    const auto by = std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) {
      return s.purpose == stream_purpose::datagrams && s.who == one.to;
    });
    if (by == streams_.end()) {
      stream* opened = open_stream(stream_purpose::datagrams, to->at(), now, out);
      if (opened != nullptr) opened->who = one.to;
      return opened == nullptr;
    }
    if (!by->up) return false;
    send_frame(*by, wrapped{shorten(self_.id), one.datagram}, out);
    by->deadline = now + config_.probe_interval;  // an idle stream occupies a place at the receiver
    return true;
  });
}

/// Drops the wrapped datagrams for a member whose stream broke. Like other datagrams, they may be lost.
void core::lose_wrapped(const node_id& to) {
  std::erase_if(wrapped_, [&](const wrapped_datagram& one) { return one.to == to; });
}

void core::on_wrapped(stream& by, const wrapped& m, time_point now, effects_type& out) {
  by.deadline = now + config_.stream_timeout;
  member_row* sender = members_.find(m.sender);
  if (sender == nullptr) {
    ++counters_.dropped_unknown_origin;
    return;
  }
  auto read = read_datagram(m.datagram.view(), cluster_);
  if (!read.error && is_of_probe(kind_of(read.value.body))) read.error = errc::malformed;
  if (read.error) return drop(read.error, connection::datagram(sender->at()));
  const bool is_small = m.datagram.size() <= size_safe_;  // a large one says nothing about the others
  if (is_small && !sender->path.is_blocked()) {
    sender->path.fails_there();
    check_on(*sender, out);  // the ack shows whether datagrams pass again
  }
  const endpoint from = sender->at();
  handle(connection::datagram(from), read.value, now, out);
}

}  // namespace artillery::membership
