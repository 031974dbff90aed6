#include "replication/wire/peer_settings.hpp"

#include "replication/model/reserved.hpp"
#include "replication/wire/frame_parts.hpp"

namespace artillery::replication {
namespace {

/// The tags of the fields. A number is never reused.
enum class field : std::uint64_t {
  value_size_max = 1,
  takes = 2,
  results_per_session_max = 3,
  replicas_wanted = 4,
  replicas_min = 5,
  disks = 6,
  effects_max = 7,
  tags = 8,
  space = 9,
  older = 10,
  with_disk = 11,
  damaged = 12,
  unfit = 13,
  lacks_memory = 16,
  backlogged = 17,
  size = 18
};

void put_number(writer& out, field tag, std::uint64_t value) {
  std::vector<std::byte> bytes;
  writer{bytes}.put_varint(value);
  out.put_varint(static_cast<std::uint64_t>(tag)).put_sized(bytes_view{bytes});
}

std::uint64_t take_number(bytes_view in, bool& is_sound) noexcept {
  reader body{in};
  const std::uint64_t value = body.take_varint();
  if (!body.complete()) is_sound = false;
  return value;
}

disks_in_chain take_disks(bytes_view in, bool& is_sound) noexcept {
  const std::uint64_t number = take_number(in, is_sound);
  return number > static_cast<std::uint64_t>(disks_in_chain::some) ? disks_in_chain::unknown
                                                                   : static_cast<disks_in_chain>(number);
}

value_limit take_limit(bytes_view in, bool& is_sound) noexcept {
  reader body{in};
  value_limit result;
  result.size = body.take_varint();
  result.set_by.node = body.take_node_id();
  result.set_by.incarnation = body.take_varint();
  if (!body.complete()) is_sound = false;
  return result;
}

std::vector<std::uint64_t> take_tags(bytes_view in, bool& is_sound) {
  reader body{in};
  std::vector<std::uint64_t> tags(in.size() / sizeof(std::uint64_t));
  for (std::uint64_t& each : tags) each = body.take<std::uint64_t>();
  if (!body.complete()) is_sound = false;
  return tags;
}

space_report take_space(bytes_view in, bool& is_sound) noexcept {
  reader body{in};
  const space_report result{body.take_varint(), body.take_varint(), body.take_node_id()};
  if (!body.complete() || result.tight > view_replicas_max) is_sound = false;
  return result;
}

node_id take_older_node(bytes_view in, bool& is_sound) noexcept {
  reader body{in};
  const node_id result = body.take_node_id();
  if (!body.complete()) is_sound = false;
  return result;
}

std::string remedy_for(std::string_view setting) {
  if (setting == "value_size_max")
    return "the smaller limit applies to the whole chain, and larger values are refused; set both to the same number";
  if (setting == "replicas_wanted")
    return "only the setting of the chain's tail applies, so the number of replicas depends on which node is the tail; "
           "set both to the same number (expect, of an artillery::node)";
  if (setting == "replicas_min")
    return "only the setting of the chain's head applies, so the number of copies of a write depends on which node is "
           "the head; set both to the same number";
  if (setting == "chain") return "one of the two has the wrong chain number, or the address of another chain";
  return "set both to the same number";
}

std::string cause_and_remedy(const event& abandoned) {
  const std::string behind = "it fell more than " + std::to_string(abandoned.own) + " bytes behind";
  switch (abandoned.cause) {
    case copy_failure::link_lost:
      return "its connection ended, or the chain changed. If this repeats, check that node's log and the network";
    case copy_failure::store_failed: return "the store of this replica failed. Repair the store";
    case copy_failure::older_release:
      return behind + ", and its older release takes no writes during a copy. Upgrade that node, or write less";
    case copy_failure::slow_disk: return behind + ", and its disk is slow, full or hangs. Check that disk";
    case copy_failure::stalled: return behind + " while it did not answer. Check that host, its disk and the network";
    case copy_failure::none:
    case copy_failure::outrun: break;
  }
  return behind + ", since the writes outran it. Write less, or give that node a faster network or host";
}

}  // namespace

void encode(frame& out, std::uint64_t epoch, const peer_settings& message) {
  const bool has_effects = message.effects_max != effects_of_older_max;
  const bool has_space = message.space != space_report{};
  const std::uint64_t fields = 6U + (has_space ? 1U : 0U) + (has_effects ? 1U : 0U) + (message.tags.empty() ? 0U : 1U) +
                               (message.older.is_none() ? 0U : 1U) + (message.with_disk == 0 ? 0U : 1U) +
                               (message.marks == defect_marks{} ? 0U : 3U);
  writer header = begin(out, frame_kind::settings, epoch);
  header.put_varint(fields + (message.space.lacks_memory ? 1U : 0U) + (message.size.serial == 0 ? 0U : 1U));
  put_number(header, field::value_size_max, message.value_size_max);
  std::vector<std::byte> takes;
  writer{takes}.put_varint(message.takes.size).put(message.takes.set_by.node);
  writer{takes}.put_varint(message.takes.set_by.incarnation);
  header.put_varint(static_cast<std::uint64_t>(field::takes)).put_sized(bytes_view{takes});
  put_number(header, field::results_per_session_max, message.results_per_session_max);
  put_number(header, field::replicas_wanted, message.replicas_wanted);
  put_number(header, field::replicas_min, message.replicas_min);
  put_number(header, field::disks, static_cast<std::uint64_t>(message.disks));
  if (has_effects) put_number(header, field::effects_max, message.effects_max);
  if (has_space) {
    std::vector<std::byte> space;
    writer{space}.put_varint(message.space.room).put_varint(message.space.tight).put(message.space.full);
    header.put_varint(static_cast<std::uint64_t>(field::space)).put_sized(bytes_view{space});
  }
  if (message.space.lacks_memory) put_number(header, field::lacks_memory, 1);
  if (!message.older.is_none())
    header.put_varint(static_cast<std::uint64_t>(field::older))
        .put_varint(2 * sizeof(std::uint64_t))
        .put(message.older);
  if (message.with_disk != 0) put_number(header, field::with_disk, message.with_disk);
  if (message.marks != defect_marks{}) {
    put_number(header, field::damaged, message.marks.damaged);
    put_number(header, field::unfit, message.marks.unfit);
    put_number(header, field::backlogged, message.marks.backlogged);
  }
  if (message.size.serial != 0)
    header.put_varint(static_cast<std::uint64_t>(field::size)).put_sized(encode_row(message.size).view());
  if (message.tags.empty()) return;
  header.put_varint(static_cast<std::uint64_t>(field::tags)).put_varint(message.tags.size() * sizeof(std::uint64_t));
  for (const std::uint64_t each : message.tags) header.put(each);
}

std::optional<peer_settings> decode_settings(bytes_view in) {
  reader body = body_of(in);
  if (body.left() > settings_size_max) return std::nullopt;
  peer_settings result;
  bool is_sound = true;
  bool lacks_memory = false;
  constexpr std::size_t field_size_min = 2;
  const std::size_t fields = body.take_count(settings_size_max, field_size_min);
  for (std::size_t i = 0; i < fields; ++i) {
    const std::uint64_t tag = body.take_varint();
    const bytes_view value = body.take_sized(settings_size_max);
    if (body.failed()) return std::nullopt;
    switch (static_cast<field>(tag)) {
      case field::value_size_max: result.value_size_max = take_number(value, is_sound); break;
      case field::takes: result.takes = take_limit(value, is_sound); break;
      case field::results_per_session_max: result.results_per_session_max = take_number(value, is_sound); break;
      case field::replicas_wanted: result.replicas_wanted = take_number(value, is_sound); break;
      case field::replicas_min: result.replicas_min = take_number(value, is_sound); break;
      case field::disks: result.disks = take_disks(value, is_sound); break;
      case field::effects_max: result.effects_max = take_number(value, is_sound); break;
      case field::tags: result.tags = take_tags(value, is_sound); break;
      case field::space: result.space = take_space(value, is_sound); break;
      case field::lacks_memory: lacks_memory = take_number(value, is_sound) != 0; break;
      case field::older: result.older = take_older_node(value, is_sound); break;
      case field::with_disk: result.with_disk = take_number(value, is_sound); break;
      case field::damaged: result.marks.damaged = take_number(value, is_sound); break;
      case field::unfit: result.marks.unfit = take_number(value, is_sound); break;
      case field::backlogged: result.marks.backlogged = take_number(value, is_sound); break;
      case field::size: result.size = decode_chain_size(value).value_or(chain_size{}); break;
      default: break;  // a field of a later release
    }
  }
  if (!body.complete() || !is_sound) return std::nullopt;
  result.space.lacks_memory = lacks_memory;
  return result;
}

std::string explain(const settings_difference& what, std::string_view who) {
  const std::string name{what.setting};
  if (what.setting == "cluster") {
    return std::string{who} +
           " belongs to a cluster with another name: one of the two has the wrong `cluster`, or the address of "
           "another cluster";
  }
  if (what.setting == "certificate") {
    return std::string{who} +
           " was refused as a replica: its certificate has another role or another node id; give it a certificate with "
           "the role replica and its own node id";
  }
  return name + " is " + std::to_string(what.own) + " here and " + std::to_string(what.others) + " at " +
         std::string{who} + ": " + remedy_for(what.setting);
}

std::string explain(const event& what) {
  const std::string who =
      what.other.node.is_none() ? "a client or unknown node" : "replica " + to_string(what.other.node);
  if (what.what == event::kind::settings_differ) return explain({what.setting, what.own, what.others}, who);
  if (what.what == event::kind::learner_unreachable) {
    return who + " receives the chain's data, but does not accept connections at " + to_string(what.at) +
           ", so it cannot become a replica of the chain: let firewalls pass TCP to this port, or correct the address "
           "that the node advertises. The chain tries again automatically";
  }
  if (what.what == event::kind::replica_slow) {
    return who +
           " has fallen behind, so this replica proposes a chain without it. It returns automatically when it keeps "
           "up. Check that it runs, and the disk, the load and the network of its host";
  }
  if (what.what == event::kind::replica_lagging)
    return who + " keeps answering late: check the disk, the load and the network of its host";
  if (what.what == event::kind::copy_abandoned) {
    return "the copy for " + who + " at " + to_string(what.at) + " was given up: " + cause_and_remedy(what) +
           ". The chain tries again automatically";
  }
  if (what.what != event::kind::value_refused) return {};
  const std::string size = what.own == 0 ? "" : " of " + std::to_string(what.own) + " bytes";
  return who + " closes the connection whenever it receives a value" + size +
         ": its value_size_max is probably smaller, and its older release cannot report that; raise value_size_max "
         "there, or run this release there";
}

}  // namespace artillery::replication
