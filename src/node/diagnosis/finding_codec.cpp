#include "node/diagnosis/finding_codec.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "base/codec/cursor.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::detail {

namespace {

constexpr std::uint8_t findings_format = 1;
constexpr std::size_t sent_finding_size_min = 5;

/// These concern a whole chain, so several nodes may report the same one.
bool is_outage_of_chain(finding_code code) noexcept {
  return code == finding_code::chain_unavailable || code == finding_code::too_few_replicas;
}

}  // namespace

bytes encode_findings(std::vector<finding> all, const node_id& self, std::uint64_t table) {
  std::erase_if(all, [&self](const finding& each) {
    // A node without a replica does not know `replicas_min`.
    return each.is_remote || each.severity == finding_severity::notice ||
           (each.node != self && each.code != finding_code::too_few_replicas);
  });
  std::ranges::sort(all, {}, [](const finding& each) {
    return std::tuple{each.severity != finding_severity::critical, each.code, each.chain, std::string_view{each.cause}};
  });
  all.resize(std::min(all.size(), sent_findings_max));
  std::vector<std::byte> encoded;
  writer out{encoded};
  out.put(findings_format).put_varint(all.size());
  for (const finding& each : all) {
    out.put(static_cast<std::uint8_t>(each.code)).put(static_cast<std::uint8_t>(each.severity));
    out.put_varint(each.chain ? *each.chain + 1 : 0);
    out.put_sized(std::string_view{each.cause}.substr(0, sent_text_size_max));
    out.put_sized(std::string_view{each.remedy}.substr(0, sent_text_size_max));
  }
  if (table != 0) out.put_varint(table);
  return bytes::copy(encoded);
}

std::optional<std::vector<finding>> decode_findings(bytes_view answer, const node_id& from, std::uint64_t table) {
  reader in{answer};
  if (in.take<std::uint8_t>() != findings_format) return std::nullopt;
  std::vector<finding> all(in.take_count(sent_findings_max, sent_finding_size_min));
  for (finding& each : all) {
    const auto number = in.take<std::uint8_t>();
    const auto severity = static_cast<finding_severity>(in.take<std::uint8_t>());
    const std::uint64_t chain = in.take_varint();
    std::string cause{as_text(in.take_sized(sent_text_size_max))};
    std::string remedy{as_text(in.take_sized(sent_text_size_max))};
    if (chain > replication::chains_max || cause.empty()) return std::nullopt;
    const finding_code code = number < finding_codes ? static_cast<finding_code>(number) : finding_code::other;
    each = make_finding(code, is_outage_of_chain(code) ? node_id{} : from, std::move(cause), std::move(remedy));
    each.severity = std::min(severity, finding_severity::critical);
    if (chain != 0) each.chain = static_cast<std::size_t>(chain - 1);
    if (code != finding_code::chain_unavailable) each.stops_writes = each.stops_reads = each.forbids_stop = false;
    each.is_remote = true;
  }
  if ((in.left() == 0 ? 0 : in.take_varint()) != table)
    std::erase_if(all, [](const finding& each) { return is_outage_of_chain(each.code); });
  return in.failed() ? std::nullopt : std::optional{std::move(all)};
}

}  // namespace artillery::detail
