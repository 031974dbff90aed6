#include "base/dns/dns_message.hpp"

#include "fuzz/targets.hpp"
#include "net/host/dns_answer.hpp"

namespace fuzz {
namespace {

using artillery::dns_message;
using artillery::dns_name;

/// Record data that is damaged is kept as bytes, and may have a meaning in another message. So the value may change
/// once, but the message stays readable.
void run_dns_message(bytes_view data) {
  static_cast<void>(artillery::net::parse_dns_answer(data));
  const auto decoded = artillery::decode_dns(data);
  if (!decoded) return;
  const input encoded = encode_dns(*decoded, 0xffff);
  if (!encoded.empty()) check(artillery::decode_dns(encoded).has_value(), "a decoded message can be encoded");
  for (const artillery::dns_question& each : decoded->questions)
    check(dns_name::parse(to_string(each.name)) == each.name, "a name can be written as text");
  for (const artillery::dns_record& each : decoded->answers) static_cast<void>(canonical_data(each));
}

std::vector<input> dns_messages() {
  const dns_name type = dns_name::parse("_ipp._tcp.local").value();
  const dns_name instance = dns_name::parse("B\\.1._ipp._tcp.local").value();
  const dns_name host = dns_name::parse("printer.local").value();
  dns_message answer;
  answer.response = true;
  answer.answers = {{type, artillery::dns_type::ptr, 1, false, 4500, instance}};
  answer.additionals = {{instance, artillery::dns_type::srv, 1, true, 120, artillery::dns_srv{0, 0, 631, host}},
                        {instance, artillery::dns_type::txt, 1, true, 4500, artillery::dns_txt{{"txtvers=1", ""}}},
                        {host, artillery::dns_type::a, 1, true, 120, artillery::dns_v4{192, 0, 2, 7}},
                        {host, artillery::dns_type::aaaa, 1, true, 120, artillery::dns_v6{0xfe, 0x80}},
                        {host, artillery::dns_type::nsec, 1, true, 120, artillery::dns_nsec{host, {1, 28}}},
                        {host, 13, 1, false, 120, std::string{"opaque"}}};
  dns_message query;
  query.questions = {{type, artillery::dns_type::ptr, 1, true}, {host}};
  query.answers = answer.answers;
  query.authorities = {{host, artillery::dns_type::a, 1, false, 120, artillery::dns_v4{192, 0, 2, 7}}};
  return {encode_dns(answer), encode_dns(query)};
}

}  // namespace

const target dns{"dns_message", run_dns_message, dns_messages};

}  // namespace fuzz
