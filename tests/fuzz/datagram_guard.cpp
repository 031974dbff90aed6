#include "tls/datagram/datagram_guard.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/codec/cursor.hpp"
#include "base/random.hpp"
#include "fuzz/conversation.hpp"
#include "fuzz/targets.hpp"
#include "tls/datagram/contact_datagram.hpp"
#include "tls/ring_keys.hpp"

// Two nodes with the same keys, on a network that loses, repeats, changes and makes up datagrams.

namespace fuzz {
namespace {

namespace net = artillery::net;
namespace tls = artillery::tls;
using artillery::bytes;
using artillery::connection;
using artillery::endpoint;

constexpr unsigned guarded_nodes = 2;
constexpr std::string_view guard_purpose = "fuzz";

enum class guard_event : std::uint8_t {
  send,           ///< the node sends the bytes to the other one
  send_to_group,  ///< likewise to everybody
  send_to_self,
  arrive,    ///< all datagrams that are on their way, and the answers
  lose,      ///< likewise
  repeat,    ///< an earlier datagram arrives at the node, perhaps again
  redirect,  ///< likewise, from another address
  change,    ///< likewise, from the right address, but with other bytes
  forge,     ///< likewise, with a valid tag if it is a first contact: a member sent it
  make_up,   ///< the bytes arrive as a datagram
  wait,
  restart,
  set_clock,
  change_keys,
  answer,  ///< the node sends the bytes to the one whose message came last
  count
};

/// The input has four bytes before the bytes of each event: event and node, a number, and the size.
struct guard_step {
  guard_event what{};
  unsigned node = 0;
  unsigned number = 0;
  bytes_view data;

  [[nodiscard]] static std::optional<guard_step> take(artillery::detail::reader& in) {
    if (in.left() == 0) return std::nullopt;
    const unsigned how = in.take<std::uint8_t>();
    guard_step step{static_cast<guard_event>(how / guarded_nodes % static_cast<unsigned>(guard_event::count)),
                    how % guarded_nodes,
                    in.take<std::uint8_t>(),
                    {}};
    const auto size = in.take<std::uint16_t>();
    step.data = in.take_raw(std::min<std::size_t>(size, in.left()));
    return in.failed() ? std::nullopt : std::optional{step};
  }
  void add_to(input& talk) const {
    artillery::detail::writer out{talk};
    out.put(static_cast<std::uint8_t>(static_cast<unsigned>(what) * guarded_nodes + node));
    out.put(static_cast<std::uint8_t>(number)).put(static_cast<std::uint16_t>(data.size())).put_raw(data);
  }
};

endpoint address_of(unsigned node) {
  return endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(node + 1), 7946);
}

const endpoint group_address = endpoint::v4(239, 0, 0, 1, 7946);

/// The first two bytes are an offset, from which on the others are combined with the datagram. Without others, the
/// datagram ends there.
bytes changed(bytes_view datagram, bytes_view how) {
  input content = copy_of(datagram);
  artillery::detail::reader in{how};
  const auto offset = std::min<std::size_t>(in.take<std::uint16_t>(), content.size());
  const bytes_view mask = in.rest().first(std::min(in.left(), content.size() - offset));
  for (std::size_t i = 0; i < mask.size(); ++i) content[offset + i] ^= mask[i];
  if (mask.empty()) content.resize(offset);
  return bytes::copy(content);
}

class hostile_network {
public:
  hostile_network() {
    for (unsigned i = 0; i < guarded_nodes; ++i) restart(i);
  }
  hostile_network(const hostile_network&) = delete;
  hostile_network& operator=(const hostile_network&) = delete;
  ~hostile_network() = default;

  void apply(const guard_step& next);

  [[nodiscard]] std::optional<artillery::time_point> next_deadline() const {
    std::optional<artillery::time_point> first;
    for (const node& each : nodes_) {
      const auto due = each.guard->next_deadline();
      if (due && (!first || *due < *first)) first = due;
    }
    return first;
  }

private:
  struct node final : net::datagram_guard::effects {
    void send(const connection& to, bytes_view content) override { in->take(*this, to.peer, content); }
    void deliver(const connection& from, const bytes& content) override {
      in->check_message(*this, from.peer, content);
      asked_by = from;
      asked_by_start = from.certified.node.is_none() ? 0 : in->datagrams_[*in->arriving_].start;
    }
    void refuse(const connection& /*from*/, net::datagram_refusal /*why*/) override {}

    hostile_network* in = nullptr;
    unsigned index = 0;
    unsigned start = 0;
    artillery::duration clock_ahead{};
    std::optional<connection> asked_by;
    unsigned asked_by_start = 0;
    std::shared_ptr<tls::key_ring> keys = tls::ring_of(1);
    std::unique_ptr<net::datagram_guard> guard;
  };

  struct message {
    unsigned from;
    endpoint to;
    input content;
    unsigned only_for;  // start of a node; 0: any
  };

  struct datagram {
    unsigned from;
    endpoint to;
    bytes content;
    unsigned start;                   // of the sender
    std::vector<unsigned> opened_by;  // starts of nodes
  };

  void send(node& from, const connection& to, bytes_view content, unsigned only_for = 0);
  void take(const node& from, const endpoint& to, bytes_view content);
  void arrive();
  void repeat(node& at, const guard_step& how);
  void receive(node& at, const endpoint& from, const bytes& content, bool is_to_group);
  void receive_invalid(node& at, const endpoint& from, const bytes& content, bool is_to_group);
  void check_message(const node& at, const endpoint& from, const bytes& content);
  void restart(unsigned index);
  void change_keys(node& of, unsigned how);
  [[nodiscard]] static std::optional<bytes> with_valid_tag(const node& from, bytes_view content);
  [[nodiscard]] net::guard_time time_of(const node& at) const {
    return {now_, now_.time_since_epoch() + std::chrono::hours{400'000} + at.clock_ahead};
  }

  artillery::time_point now_{std::chrono::hours{24}};
  std::array<node, guarded_nodes> nodes_;
  unsigned starts_ = 0;
  std::vector<message> messages_;
  std::vector<datagram> datagrams_;
  std::size_t on_the_way_ = 0;  // the first of them; all later ones are, too
  std::size_t bytes_sent_ = 0;
  bool is_misled_ = false;  // a datagram has arrived elsewhere, so a node may take another one for its peer
  std::optional<std::size_t> arriving_;  // index of the datagram that a node is receiving, unless it was changed
};

// --- what nodes send, and what they receive ---

void hostile_network::send(node& from, const connection& to, bytes_view content, unsigned only_for) {
  input numbered;
  artillery::detail::writer{numbered}.put(static_cast<std::uint32_t>(messages_.size())).put_raw(content);
  messages_.push_back({from.index, to.peer, numbered, only_for});
  if (to.peer == group_address)
    from.guard->send_to_group(to, numbered, {}, time_of(from), from);
  else
    from.guard->send(to, numbered, {}, time_of(from), from);
}

void hostile_network::take(const node& from, const endpoint& to, bytes_view content) {
  bytes_sent_ += content.size();
  datagrams_.push_back({from.index, to, bytes::copy(content), from.start, {}});
}

void hostile_network::check_message(const node& at, const endpoint& from, const bytes& content) {
  check(arriving_.has_value(), "only datagrams that a node has sent open");
  datagram& by = datagrams_[*arriving_];
  const bool is_to_group = by.to == group_address;
  check(is_to_group || is_misled_ || (by.to == address_of(at.index) && from == address_of(by.from)),
        "a datagram opens only at its receiver, and under the address of its sender");
  const auto seen = std::find(by.opened_by.begin(), by.opened_by.end(), at.start);
  check(seen == by.opened_by.end() && (is_to_group || by.opened_by.empty()), "a datagram opens once");
  by.opened_by.push_back(at.start);
  artillery::detail::reader in{content};
  const auto number = in.take<std::uint32_t>();
  check(!in.failed() && number < messages_.size(), "a message arrives whole");
  const message& sent = messages_[number];
  check(sent.from == by.from && sent.to == by.to && bytes_view{content}.size() == sent.content.size() &&
            std::equal(sent.content.begin(), sent.content.end(), content.view().begin()),
        "a message arrives as it was sent");
  check(sent.only_for == 0 || sent.only_for == at.start, "an answer opens only at the process that asked");
}

// --- what the network does ---

void hostile_network::receive(node& at, const endpoint& from, const bytes& content, bool is_to_group) {
  if (is_to_group)
    at.guard->receive_from_group(connection::datagram(from), content, time_of(at), at);
  else
    at.guard->receive(connection::datagram(from), content, time_of(at), at);
}

void hostile_network::receive_invalid(node& at, const endpoint& from, const bytes& content, bool is_to_group) {
  const std::size_t before = bytes_sent_;
  receive(at, from, content, is_to_group);
  check(bytes_sent_ - before <= content.size(), "the answer to an invalid datagram is not larger");
}

void hostile_network::arrive() {
  const std::size_t end_max = datagrams_.size() + 100 * (datagrams_.size() - on_the_way_);
  while (on_the_way_ < datagrams_.size()) {
    check(on_the_way_ <= end_max, "nodes do not answer each other without end");
    arriving_ = on_the_way_++;
    const datagram next = datagrams_[*arriving_];
    for (node& each : nodes_) {
      const bool is_to_group = next.to == group_address;
      if (is_to_group || next.to == address_of(each.index))
        receive(each, address_of(next.from), next.content, is_to_group);
    }
  }
  arriving_.reset();
}

/// The number says which datagram: 0 is the newest.
void hostile_network::repeat(node& at, const guard_step& how) {
  if (how.number >= datagrams_.size()) return;
  const std::size_t which = datagrams_.size() - 1 - how.number;
  const datagram chosen = datagrams_[which];
  const bool is_to_group = chosen.to == group_address;
  const endpoint from = address_of(how.what == guard_event::redirect ? guarded_nodes : chosen.from);
  is_misled_ |=
      how.what == guard_event::redirect || how.what == guard_event::forge || chosen.to != address_of(at.index);
  const bool is_changed = how.what == guard_event::change || how.what == guard_event::forge;
  bytes content = is_changed ? changed(chosen.content, how.data) : chosen.content;
  if (how.what == guard_event::forge) {
    if (const auto forged = with_valid_tag(nodes_[chosen.from], content))
      return receive(at, from, *forged, is_to_group);
  }
  if (content != chosen.content) return receive_invalid(at, from, content, is_to_group);
  arriving_ = which;
  receive(at, from, content, is_to_group);
  arriving_.reset();
}

/// Returns a first contact as a member would have sent it.
std::optional<bytes> hostile_network::with_valid_tag(const node& from, bytes_view content) {
  const auto header = artillery::detail::take_sealed_header(content);
  const tls::purpose_keys keys{from.keys, guard_purpose};
  if (!header || content.size() != tls::contact_size || !keys.has(header->key)) return std::nullopt;
  tls::cookie_token token{};
  std::copy_n(content.begin() + artillery::detail::sealed_header_size, token.size(), token.begin());
  return bytes::copy(write_contact(*header, token, keys));
}

void hostile_network::restart(unsigned index) {
  node& which = nodes_[index];
  which.in = this;
  which.index = index;
  which.start = ++starts_;
  which.asked_by.reset();
  which.guard =
      tls::guard_datagrams(which.keys, guard_purpose, [random = artillery::detail::random{starts_}](auto into) mutable {
        for (std::byte& each : into) each = static_cast<std::byte>(random.next());
      });
}

void hostile_network::change_keys(node& of, unsigned how) {
  const tls::cluster_key key = tls::key_of(static_cast<unsigned char>(1 + how % 2));
  switch (how / 2 % 3) {
    case 0: static_cast<void>(of.keys->install(key)); break;
    case 1: static_cast<void>(of.keys->use(key.id())); break;
    default: static_cast<void>(of.keys->retire(key.id())); break;
  }
}

void hostile_network::apply(const guard_step& next) {
  node& at = nodes_[next.node];
  const unsigned other = (next.node + 1) % guarded_nodes;
  switch (next.what) {
    case guard_event::send: return send(at, connection::datagram(address_of(other)), next.data);
    case guard_event::send_to_group: return send(at, connection::datagram(group_address), next.data);
    case guard_event::send_to_self: return send(at, connection::datagram(address_of(next.node)), next.data);
    case guard_event::answer:
      if (at.asked_by) send(at, *at.asked_by, next.data, at.asked_by_start);
      return;
    case guard_event::arrive: return arrive();
    case guard_event::lose: on_the_way_ = datagrams_.size(); return;
    case guard_event::repeat:
    case guard_event::redirect:
    case guard_event::change:
    case guard_event::forge: return repeat(at, next);
    case guard_event::make_up:
      return receive_invalid(at, address_of(other), bytes::copy(next.data), next.number % 2 != 0);
    case guard_event::wait:
      return pass(*this, now_, std::chrono::milliseconds{1U << next.number % 20}, [&] {
        for (node& each : nodes_) each.guard->expire(time_of(each), each);
      });
    case guard_event::restart: return restart(next.node);
    case guard_event::set_clock:
      at.clock_ahead = std::chrono::seconds{artillery::detail::reader{next.data}.take<std::int32_t>()};
      return;
    case guard_event::change_keys: return change_keys(at, next.number);
    case guard_event::count: return;
  }
}

void run_datagram_guard(bytes_view data) {
  hostile_network network;
  artillery::detail::reader in{data};
  while (const auto next = guard_step::take(in)) network.apply(*next);
}

std::vector<input> conversations_of_guards() {
  using enum guard_event;
  const bytes_view text = artillery::as_bytes("a message of ordinary length");
  constexpr std::array one_bit{std::byte{27}, std::byte{0}, std::byte{1}};
  constexpr std::array two_days{std::byte{0}, std::byte{0xa3}, std::byte{2}, std::byte{0}};
  const std::vector<guard_step> contact{{send, 0, 0, text}, {arrive, 0, 0, {}}, {send, 1, 0, text}, {arrive, 0, 0, {}}};
  const std::vector<std::vector<guard_step>> endings{
      {{repeat, 0, 0, {}}, {repeat, 1, 0, {}}, {redirect, 0, 0, {}}, {change, 0, 0, one_bit}, {make_up, 1, 0, text}},
      {{send, 0, 0, text}, {lose, 0, 0, {}}, {wait, 0, 16, {}}, {change, 1, 0, one_bit}, {arrive, 0, 0, {}}},
      {{restart, 1, 0, {}}, {send, 0, 0, text}, {arrive, 0, 0, {}}, {send, 0, 0, text}, {arrive, 0, 0, {}}},
      {{forge, 0, 3, one_bit}, {forge, 1, 4, one_bit}, {arrive, 0, 0, {}}},
      {{answer, 0, 0, text},
       {arrive, 0, 0, {}},
       {restart, 1, 0, {}},
       {answer, 0, 0, text},
       {arrive, 0, 0, {}},
       {send, 1, 0, text},
       {arrive, 0, 0, {}},
       {answer, 0, 0, text},
       {repeat, 0, 0, {}},
       {arrive, 0, 0, {}}},
      {{change_keys, 0, 1, {}},
       {change_keys, 1, 1, {}},
       {change_keys, 0, 3, {}},
       {send, 0, 0, text},
       {arrive, 0, 0, {}}},
      {{send_to_group, 0, 0, text},
       {arrive, 0, 0, {}},
       {set_clock, 0, 0, two_days},
       {send_to_group, 0, 0, text},
       {arrive, 0, 0, {}},
       {repeat, 1, 0, {}},
       {send_to_self, 1, 0, text},
       {arrive, 0, 0, {}}}};
  std::vector<input> all;
  for (const auto& ending : endings) {
    input& talk = all.emplace_back();
    for (const guard_step& each : contact) each.add_to(talk);
    for (const guard_step& each : ending) each.add_to(talk);
  }
  return all;
}

}  // namespace

const target datagram_guard{"datagram_guard", run_datagram_guard, conversations_of_guards};

}  // namespace fuzz
