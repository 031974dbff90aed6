#include "node/life_cycle/peer_report.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::detail {

namespace {

constexpr std::uint8_t lineage_format = 1;
constexpr std::size_t pending_size_max = 600;
/// An id, a name and an address for each replica and voter of the largest chain.
constexpr std::size_t missing_max = 42;
constexpr std::size_t missing_size_max = 256;
constexpr std::size_t listed_voters_max = 32;

}  // namespace

bytes encode_lineage(const lineage& known) {
  std::vector<std::byte> content;
  writer out{content};
  out.put(lineage_format).put(known.genesis).put(known.origin).put(known.parent).put(known.generation);
  out.put(known.fork.epoch).put(known.fork.seq).put(known.overrules).put(static_cast<std::uint8_t>(known.is_stopped));
  const replication::version next = known.next_fork.value_or(replication::version{});
  out.put(static_cast<std::uint8_t>(known.next_fork.has_value())).put(next.epoch).put(next.seq);
  out.put(crc32c(content));
  return bytes::copy(content);
}

lineage decode_lineage(bytes_view in) {
  reader body{in};
  const auto format = body.take<std::uint8_t>();
  lineage known;
  for (std::uint64_t* each : {&known.genesis, &known.origin, &known.parent, &known.generation, &known.fork.epoch,
                              &known.fork.seq, &known.overrules})
    *each = body.take<std::uint64_t>();
  known.is_stopped = body.take<bool>();
  const bool is_forcing = body.take<bool>();
  const replication::version next{body.take<std::uint64_t>(), body.take<std::uint64_t>()};
  if (is_forcing) known.next_fork = next;
  const auto checksum = body.take<std::uint32_t>();
  const bool is_intact =
      body.complete() && format == lineage_format && checksum == crc32c(in.first(in.size() - sizeof checksum));
  return is_intact ? known : lineage{};
}

/// Release 0.4 reads the first part, up to `pending`. Release 0.5 reads up to `missing`.
bytes encode_peer_report(const peer_report& report) {
  std::vector<std::byte> text;
  writer out{text};
  out.put_sized(encode_size_record(report.known).view()).put_varint(report.has_size ? report.epoch : 0);
  out.put_varint(report.replicas_min);
  for (const bool each : {report.can_host, report.is_sound, report.is_durable, report.has_log()})
    out.put(static_cast<std::uint8_t>(each));
  out.put_sized(report.pending.substr(0, pending_size_max));

  out.put_sized(encode_lineage(report.lineage).view()).put_varint(report.voters);
  for (const std::uint64_t each : {report.view_epoch, report.epoch, report.last.epoch, report.last.seq, report.commit})
    out.put_varint(each);
  for (const bool each : {report.is_leaving, report.is_blocked, report.keeps_vote, report.holds_log})
    out.put(static_cast<std::uint8_t>(each));
  const std::size_t missing = std::min(report.missing.size(), missing_max);
  out.put(static_cast<std::uint8_t>(report.recovery)).put(static_cast<std::uint8_t>(report.log)).put_varint(missing);
  for (std::size_t i = 0; i < missing; ++i) out.put_sized(report.missing[i].substr(0, missing_size_max));
  if (!report.voter_port) return bytes::copy(text);
  out.put(*report.voter_port);
  for (const std::vector<node_id>* list : {&report.named_voters, &report.newest_voters}) {
    const std::size_t count = std::min(list->size(), listed_voters_max);
    out.put_varint(count);
    for (std::size_t i = 0; i < count; ++i) out.put((*list)[i]);
  }
  out.put_varint(report.voters_epoch);
  return bytes::copy(text);
}

/// Releases before 0.4 send an empty answer. Later ones may append fields.
std::optional<peer_report> decode_peer_report(std::string_view text) {
  if (text.empty()) return peer_report{.runs = peer_report::release::before_0_4};
  reader in{as_bytes(text)};
  peer_report report{.known = decode_size_record(in.take_sized(text.size()))};
  report.epoch = in.take_varint();
  report.has_size = report.epoch != 0;
  report.replicas_min = static_cast<std::size_t>(in.take_varint());
  for (bool* each : {&report.can_host, &report.is_sound, &report.is_durable}) *each = in.take<bool>();
  report.log = in.take<bool>() ? log_copy::complete : log_copy::none;
  report.pending = as_text(in.take_sized(pending_size_max));
  if (in.left() == 0) {
    report.runs = peer_report::release::of_0_4;
    report.view_epoch = report.epoch;
    report.keeps_vote = report.is_durable;
    return in.failed() ? std::nullopt : std::optional{std::move(report)};
  }

  report.lineage = decode_lineage(in.take_sized(text.size()));
  report.voters = static_cast<std::size_t>(in.take_varint());
  for (std::uint64_t* each : {&report.view_epoch, &report.epoch, &report.last.epoch, &report.last.seq, &report.commit})
    *each = in.take_varint();
  for (bool* each : {&report.is_leaving, &report.is_blocked, &report.keeps_vote, &report.holds_log})
    *each = in.take<bool>();
  report.recovery = std::min(static_cast<recovery_stage>(in.take<std::uint8_t>()), recovery_stage::acts);
  report.log = static_cast<log_copy>(in.take<std::uint8_t>());
  if (report.log > log_copy::complete) report.log = log_copy::incomplete;
  report.missing.resize(in.take_count(missing_max, 1));
  for (std::string& each : report.missing) each = as_text(in.take_sized(missing_size_max));
  if (in.left() != 0) {
    report.voter_port = in.take<std::uint16_t>();
    for (std::vector<node_id>* list : {&report.named_voters, &report.newest_voters}) {
      list->resize(in.take_count(listed_voters_max, sizeof(node_id)));
      for (node_id& each : *list) each = in.take_node_id();
    }
    report.voters_epoch = in.take_varint();
  }
  return in.failed() ? std::nullopt : std::optional{std::move(report)};
}

std::uint64_t take_decimal(std::string_view& text) noexcept {
  std::uint64_t value = 0;
  const char* const end = std::from_chars(text.data(), text.data() + text.size(), value).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return value;
}

void read_copy_answer(std::string_view text, std::uint64_t unnamed_epoch, peer_report& into) {
  if (text.starts_with("none ")) {
    text.remove_prefix(text.find(' ') + 1);
    into.view_epoch = take_decimal(text);
    into.can_host = into.can_host || into.is_older();
    return;
  }
  const bool has_epoch = text.find('@') != std::string_view::npos;
  if (text.ends_with(" complete")) into.log = log_copy::complete;
  into.commit = take_decimal(text);
  into.last.seq = take_decimal(text);
  into.last.epoch = has_epoch ? take_decimal(text) : unnamed_epoch;
}

}  // namespace artillery::detail
