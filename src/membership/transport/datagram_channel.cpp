#include "membership/transport/datagram_channel.hpp"

#include "membership/transport/datagram_room.hpp"

namespace artillery::membership {
namespace {

/// Most datagrams that answer one summary; the next summary requests the rest.
constexpr std::uint32_t repair_datagrams_max = 4;

}  // namespace

datagram_channel::datagram_channel(const config& settings)
    : cluster_{detail::cluster_tag(settings.cluster)},
      size_safe_{datagram_size_safe - encryption_overhead(settings)},
      size_max_{datagram_room(settings)},
      group_{settings.group},
      budget_{settings.bytes_per_second_max} {}

datagram_writer datagram_channel::begin(const message_body& body) {
  datagram_writer writer{buffer_, cluster_, safe_size(), size_max_};
  writer.begin(body);
  return writer;
}

datagram_writer datagram_channel::begin(const message_body& body, std::size_t limit) {
  datagram_writer writer{buffer_, cluster_, limit};
  writer.begin(body);
  return writer;
}

connection datagram_channel::way_to(const endpoint& to) const {
  connection way = connection::datagram(to);
  const bool is_from_there = !asked_.is_stream && asked_.peer == to;
  if (is_from_there) way.certified = asked_.certified;
  const bool is_answer = is_from_there && !asked_.local.is_any();
  // For a group, the system would choose the interface by the source address.
  const bool is_to_group = to == group_;
  way.local = is_answer ? asked_.local : is_to_group ? endpoint{} : source_;
  return way;
}

void datagram_channel::send(const connection& to, datagram_writer& writer, const step_context& step) {
  const bytes_view datagram = writer.seal();
  const member_row* row = writer.is_of_probe() ? nullptr : step.members.present_at(to.peer);
  // As a datagram, too: the path may be blocked in the other direction only.
  if (row != nullptr && row->path.is_blocked() && row->takes_datagrams()) wrap(*row, datagram, step.counted);
  ++step.counted.datagrams_sent;
  step.counted.datagram_bytes_sent += datagram.size();
  budget_.spend(datagram.size());
  step.out.send(to, datagram);
}

void datagram_channel::send_with_own_claim(const endpoint& to, const message_body& body, const step_context& step) {
  datagram_writer writer = begin(body);
  writer.add(step.self.own_claim());
  send(to, writer, step);
}

// ---- sizes ----

std::size_t datagram_channel::room_to(const std::vector<endpoint>& targets, const step_context& step) const {
  const bool wide = std::all_of(targets.begin(), targets.end(), [&](const endpoint& to) {
    const member_row* row = step.members.present_at(to);
    return row == nullptr || row->path.may_be_wide(step.now, step.settings.probe_timeout);
  });
  return wide ? size_max_ : safe_size();
}

std::size_t datagram_channel::room_for_repair(const endpoint& to, const step_context& step) const {
  const member_row* row = step.members.present_at(to);
  return row != nullptr && row->path.is_wide(step.now) ? size_max_ : safe_size();
}

std::uint32_t datagram_channel::repair_allowance() const noexcept {
  return budget_.allows_claims((repair_datagrams_max + 1) * size_max_) ? repair_datagrams_max : 1;
}

// ---- datagrams over streams ----

void datagram_channel::wrap(const member_row& to, bytes_view datagram, counters& counted) {
  if (wrapped_.size() >= wrapped_max) {
    ++counted.dropped_over_limit;
    return;
  }
  ++counted.datagrams_wrapped;
  wrapped_.push_back({to.key, bytes::copy(datagram)});
}

void datagram_channel::flush_wrapped(stream_table& streams, const step_context& step) {
  std::erase_if(wrapped_, [&](const wrapped_datagram& one) {
    const member_row* to = step.members.find(one.to);
    if (to == nullptr) return true;
    stream* by =
        streams.find_if([&](const stream& s) { return s.purpose == stream_purpose::datagrams && s.who == one.to; });
    if (by == nullptr) {
      stream* opened = streams.open(stream_purpose::datagrams, to->at(), step);
      if (opened != nullptr) opened->who = one.to;
      return opened == nullptr;
    }
    if (!by->up) return false;
    streams.send(*by, wrapped{step.self.name(), one.datagram}, step);
    by->deadline = step.now + step.settings.probe_interval;  // an idle stream occupies a place at the receiver
    return true;
  });
}

void datagram_channel::drop_wrapped(const node_id& to) {
  std::erase_if(wrapped_, [&](const wrapped_datagram& one) { return one.to == to; });
}

}  // namespace artillery::membership
