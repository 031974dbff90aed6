#include "discovery/mdns/mdns_core.hpp"

#include "base/dns/dns_message.hpp"
#include "fuzz/conversation.hpp"
#include "fuzz/targets.hpp"

// A node with a service, which receives any messages of multicast DNS from others on its link.

namespace fuzz {
namespace {

namespace discovery = artillery::discovery;

class lost_mdns_messages final : public discovery::mdns_effects {
public:
  void send(const artillery::connection& /*to*/, bytes_view message,
            std::span<const artillery::bytes> /*body*/) override {
    check(artillery::decode_dns(message).has_value(), "a node sends only valid messages");
  }
  void open(std::uint64_t /*number*/, const artillery::endpoint& /*to*/) override {}
  void close(std::uint64_t /*number*/) override {}
  void persist(artillery::operation /*op*/, std::span<const artillery::bytes> /*slices*/) override {}
  void deliver(discovery::mdns_event /*what*/) override {}
};

void run_mdns_core(bytes_view data) {
  artillery::time_point now{std::chrono::seconds{1000}};
  lost_mdns_messages out;
  discovery::mdns_core core{{{1, 1}, "default", "host"}, artillery::detail::random{7}};
  core.links_changed({{1, {{artillery::endpoint::v4(10, 0, 0, 1, 0), 24}}, false, true, false}}, now, out);
  discovery::service own;
  own.type = "http";
  own.protocol = "tcp";
  own.name = "page";
  own.instance = {5, 5};
  own.endpoints = {artillery::endpoint::v4(0, 0, 0, 0, 80)};
  core.announce(own, now, out);
  core.browse("http", now, out);
  conversation messages{data};
  for (conversation::step next; messages.next(next);) {
    pass(core, now, next.after, [&] { core.expire(now, out); });
    const auto sender = artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(2 + next.peer), 5353);
    core.receive(artillery::connection::datagram(sender, 1), next.message, now, out);
  }
}

std::vector<input> conversations_of_mdns() {
  using namespace artillery;
  const dns_name type = dns_name::parse("_http._tcp.local").value();
  const dns_name instance = dns_name::parse("page._http._tcp.local").value();
  const dns_name host = dns_name::parse("host.local").value();
  dns_message answer;
  answer.response = true;
  answer.authoritative = true;
  answer.answers = {{type, dns_type::ptr, 1, false, 4500, instance},
                    {instance, dns_type::srv, 1, true, 120, dns_srv{0, 0, 80, host}},
                    {instance, dns_type::txt, 1, true, 4500, dns_txt{{"id=1"}}},
                    {host, dns_type::a, 1, true, 120, dns_v4{10, 0, 0, 9}}};
  dns_message query;
  query.questions = {{type, dns_type::ptr, 1, true}, {instance}, {host}};
  dns_message probe;
  probe.questions = {{instance, dns_type::any, 1, true}};
  probe.authorities = {{instance, dns_type::srv, 1, false, 120, dns_srv{0, 0, 81, host}}};
  std::vector<input> all;
  for (const std::uint8_t wait : {std::uint8_t{0}, std::uint8_t{8}, std::uint8_t{12}}) {
    input talk;
    for (const dns_message& each : {probe, query, answer, query}) {
      conversation::add(talk, way::datagram, 1, wait, encode_dns(each));
    }
    all.push_back(std::move(talk));
  }
  return all;
}

}  // namespace

const target mdns_core{"mdns_core", run_mdns_core, conversations_of_mdns};

}  // namespace fuzz
