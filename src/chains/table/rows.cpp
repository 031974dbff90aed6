#include "chains/table/rows.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "chains/knobs.hpp"
#include "replication/wire/message.hpp"

namespace artillery::chains {

namespace {

constexpr std::uint8_t row_format = 1;
/// The cluster's row has the same fields in this format. Releases up to 0.5 stop at it: they would begin chains with
/// leases, and drop a further field when they write the row.
constexpr std::uint8_t format_without_leases = 2;
constexpr std::size_t zone_size_max = 1024;
constexpr std::string_view view_prefix = "view/";
constexpr std::string_view alone_prefix = "alone/";
constexpr std::string_view restart_prefix = "restart/";
constexpr std::string_view wanted_prefix = "wanted/";
constexpr std::string_view node_prefix = "node/";
constexpr std::string_view sources_key = "sources";

template <class Write>
bytes encode_row(Write write, std::uint8_t format = row_format) {
  std::vector<std::byte> row;
  detail::writer out{row};
  out.put(format);
  write(out, row);
  return bytes::copy(row);
}

std::optional<std::size_t> chain_in(std::string_view key, std::string_view prefix) {
  if (!key.starts_with(prefix)) return std::nullopt;
  std::size_t index = 0;
  const auto [end, error] = std::from_chars(key.data() + prefix.size(), key.data() + key.size(), index);
  const bool is_valid = error == std::errc{} && end == key.data() + key.size() && index < replication::chains_max;
  return is_valid ? std::optional{index} : std::nullopt;
}

cluster_row take_cluster(detail::reader& in) {
  cluster_row row;
  row.id = in.take<std::uint64_t>();
  row.count = in.take<std::uint16_t>();
  row.copies = in.take<std::uint8_t>();
  row.source = in.take<std::uint64_t>();
  row.backup = in.take<std::uint64_t>();
  if (in.left() != 0) row.epoch_floor = in.take<std::uint64_t>();
  if (in.left() != 0) {
    row.resized_at = in.take<std::uint64_t>();
    row.is_alone = in.take<bool>();
  }
  if (row.id == 0 || row.count == 0 || row.copies == 0 || row.copies > replication::view_replicas_max) in.fail();
  return row;
}

std::vector<node_id> take_nodes(detail::reader& in) {
  std::vector<node_id> nodes(in.take_count(replication::view_replicas_max, 1));
  for (node_id& each : nodes) each = in.take_node_id();
  if (nodes.empty() || std::set(nodes.begin(), nodes.end()).size() != nodes.size()) in.fail();
  return nodes;
}

void put_nodes(const std::vector<node_id>& nodes, detail::writer& out) {
  out.put_varint(nodes.size());
  for (const node_id& each : nodes) out.put(each);
}

std::vector<chain_source> take_sources(detail::reader& in) {
  std::vector<chain_source> all(in.take_count(replication::chains_max, 3));
  for (chain_source& each : all) each = {take_nodes(in), {in.take_varint(), in.take_varint()}};
  return all;
}

/// The row of 0.3 ends after the zone.
node_row take_node(detail::reader& in, const replication::version& version) {
  node_row row{.is_draining = in.take<bool>(), .version = version};
  row.zone = as_text(in.take_sized(zone_size_max));
  if (in.left() == 0) return row;
  row.replicas_min = in.take<std::uint8_t>();
  if (in.take<bool>()) row.free_bytes = in.take_varint();
  for (std::size_t left = in.take_count(replication::chains_max, 3); left != 0; --left) {
    const std::size_t chain = in.take<std::uint16_t>();
    row.data_bytes[chain] = in.take_varint();
  }
  for (std::size_t left = in.take_count(replication::chains_max, 3); left != 0; --left) {
    const std::size_t chain = in.take<std::uint16_t>();
    row.stalls[chain] = stall_cause{in.take<std::uint8_t>()};
  }
  return row;
}

/// Returns false if the row is malformed. Later releases may append fields, except to a view.
bool decode_row(const table_row& row, table_rows& into) {
  detail::reader in{row.value};
  const auto format = in.take<std::uint8_t>();
  const bool has_format = format == row_format || (format == format_without_leases && row.key == cluster_key);
  if (row.key == cluster_key) {
    into.cluster = take_cluster(in);
    into.cluster.has_leases = format != format_without_leases;
  } else if (row.key == sources_key) {
    into.sources = take_sources(in);
  } else if (const auto chain = chain_in(row.key, view_prefix)) {
    auto found = replication::decode_view_body(in.rest());
    if (!found || replication::check_view(*found)) return false;
    into.views[*chain] = {*std::move(found), row.version};
  } else if (const auto restarted = chain_in(row.key, alone_prefix)) {
    auto found = replication::decode_view_body(in.rest());
    if (!found) return false;
    into.lone_views[*restarted] = *std::move(found);
  } else if (const auto reopened = chain_in(row.key, restart_prefix)) {
    into.restarts[*reopened] = {in.take_varint(), in.take_varint()};
  } else if (const auto index = chain_in(row.key, wanted_prefix)) {
    into.wanted[*index] = {take_nodes(in), row.version};
  } else if (row.key.starts_with(node_prefix)) {
    const auto id = parse_node_id(std::string_view{row.key}.substr(node_prefix.size()));
    if (!id) return false;
    into.nodes[*id] = take_node(in, row.version);
  } else {
    return true;
  }
  return has_format && !in.failed();
}

/// All other code takes the index of a chain to be below their number. So such a row counts as an unknown key.
void drop_unknown_chains(table_rows& rows) {
  const auto drop = [count = rows.cluster.count](auto& by_chain) {
    by_chain.erase(by_chain.lower_bound(count), by_chain.end());
  };
  drop(rows.views);
  drop(rows.lone_views);
  drop(rows.restarts);
  drop(rows.wanted);
  for (auto& [node, each] : rows.nodes) {
    drop(each.data_bytes);
    drop(each.stalls);
  }
}

bool has_node(const std::vector<replication::member>& members, const node_id& node) noexcept {
  return std::ranges::any_of(members, [&](const replication::member& each) { return each.id.node == node; });
}

}  // namespace

bool wanted_row::has(const node_id& node) const noexcept {
  return std::ranges::find(nodes, node) != nodes.end();
}

const replication::view& table_rows::view_of(std::size_t chain) const noexcept {
  static const replication::view none;
  const auto found = views.find(chain);
  return found == views.end() ? none : found->second.view;
}

const wanted_row& table_rows::wanted_of(std::size_t chain) const noexcept {
  static const wanted_row none;
  const auto found = wanted.find(chain);
  return found == wanted.end() ? none : found->second;
}

replication::version table_rows::version_of(std::string_view key) const {
  const auto found = writes.find(std::string{key});
  return found == writes.end() ? replication::version{} : found->second.version;
}

bool table_rows::has_restarted_before(std::size_t chain, std::uint64_t seq) const noexcept {
  const auto lone = lone_views.find(chain);
  const auto restart = restarts.find(chain);
  return lone != lone_views.end() && restart != restarts.end() && restart->second.epoch == lone->second.epoch &&
         restart->second.seq < seq;
}

std::string view_key(std::size_t chain) {
  return std::string{view_prefix} + std::to_string(chain);
}

std::string wanted_key(std::size_t chain) {
  return std::string{wanted_prefix} + std::to_string(chain);
}

std::string replaced_key(std::uint64_t cluster) {
  return "replaced/" + std::to_string(cluster);
}

std::string stamp_key(const node_id& node) {
  return "stamp/" + to_string(node);
}

std::string notice_key(const node_id& node) {
  return "notice/" + to_string(node);
}

table_rows decode_rows(const std::vector<table_row>& rows, const node_id& self) {
  const std::string own_stamp = stamp_key(self);
  const std::string own_notice = notice_key(self);
  table_rows found;
  for (const table_row& each : rows) {
    found.writes[each.key] = {each.version, detail::crc32c(each.value)};
    if (each.key == changed_key) found.changed = each.version;
    if (each.key == own_stamp) found.stamp = each.version;
    if (each.key == own_notice) found.notice = each.version;
    if (!decode_row(each, found)) found.unreadable = each.key;
  }
  if (found.cluster.count != 0) drop_unknown_chains(found);
  if (!found.cluster.is_rebuilt()) return found;
  std::erase_if(found.views, [&](const auto& each) { return each.second.view.epoch < found.cluster.epoch_floor; });
  std::erase_if(found.lone_views, [&](const auto& each) { return each.second.epoch < found.cluster.epoch_floor; });
  std::erase_if(found.wanted, [&](const auto& each) { return !found.views.contains(each.first); });
  return found;
}

// --- writes ---

void table_update::change(std::string key, const replication::version& expected, std::optional<bytes> value) {
  write_.conditions.push_back({key, expected});
  write_.changes.push_back({std::move(key), std::move(value)});
}

void table_update::found(const cluster_row& row, const replication::version& before) {
  const auto put_fields = [&](detail::writer& out, auto&) {
    out.put(row.id).put(static_cast<std::uint16_t>(row.count)).put(static_cast<std::uint8_t>(row.copies));
    out.put(row.source).put(row.backup);
    const bool has_size = row.resized_at != 0 || row.is_alone;
    if (row.is_rebuilt() || has_size) out.put(row.epoch_floor);
    if (has_size) out.put(row.resized_at).put(static_cast<std::uint8_t>(row.is_alone));
  };
  change(std::string{cluster_key}, before, encode_row(put_fields, row.has_leases ? row_format : format_without_leases));
}

void table_update::resize(const table_rows& before, std::size_t copies, std::uint64_t time_of_day) {
  cluster_row next = before.cluster;
  next.copies = copies;
  next.resized_at = std::max(next.resized_at + 1, time_of_day);
  next.is_alone = false;
  found(next, before.version_of(cluster_key));
}

void table_update::replace_sources(const table_rows& before, const std::vector<chain_source>& next) {
  const bytes row = encode_row([&](detail::writer& out, auto&) {
    out.put_varint(next.size());
    for (const chain_source& each : next) {
      put_nodes(each.nodes, out);
      out.put_varint(each.last.epoch).put_varint(each.last.seq);
    }
  });
  change(std::string{sources_key}, before.version_of(sources_key), next.empty() ? std::nullopt : std::optional{row});
}

void table_update::replace_view(std::size_t chain, const view_row& before, const replication::view& next) {
  const bytes body =
      encode_row([&](detail::writer&, std::vector<std::byte>& row) { replication::encode_view_body(row, next); });
  change(view_key(chain), before.version, body);
  if (next.replicas.size() == 1 && before.view.replicas.size() > 1)
    write_.changes.push_back({std::string{alone_prefix} + std::to_string(chain), body});
  for (const auto* members : {&before.view.replicas, &before.view.learners, &next.replicas, &next.learners}) {
    for (const replication::member& each : *members) touched_.insert(stamp_key(each.id.node));
  }
}

void table_update::note_restart(std::size_t chain, std::uint64_t epoch, std::uint64_t last) {
  write_.changes.push_back({std::string{restart_prefix} + std::to_string(chain),
                            encode_row([&](detail::writer& out, auto&) { out.put_varint(epoch).put_varint(last); })});
}

void table_update::replace_wanted(std::size_t chain, const wanted_row& before, const std::vector<node_id>& next) {
  change(wanted_key(chain), before.version, encode_row([&](detail::writer& out, auto&) { put_nodes(next, out); }));
  for (const auto* nodes : {&before.nodes, &next}) {
    for (const node_id& each : *nodes) touched_.insert(notice_key(each));
  }
}

void table_update::put_node(const node_id& node, const node_row& row) {
  change(
      std::string{node_prefix} + to_string(node), row.version, encode_row([&](detail::writer& out, auto&) {
        out.put(static_cast<std::uint8_t>(row.is_draining)).put_sized(row.zone);
        out.put(static_cast<std::uint8_t>(row.replicas_min)).put(static_cast<std::uint8_t>(row.free_bytes.has_value()));
        if (row.free_bytes) out.put_varint(*row.free_bytes);
        out.put_varint(row.data_bytes.size());
        for (const auto& [chain, size] : row.data_bytes) out.put(static_cast<std::uint16_t>(chain)).put_varint(size);
        out.put_varint(row.stalls.size());
        for (const auto& [chain, cause] : row.stalls)
          out.put(static_cast<std::uint16_t>(chain)).put(static_cast<std::uint8_t>(cause));
      }));
}

void table_update::require_node(const node_id& node, const node_row& row) {
  write_.conditions.push_back({std::string{node_prefix} + to_string(node), row.version});
}

void table_update::erase_node(const node_id& node, const node_row& row) {
  change(std::string{node_prefix} + to_string(node), row.version, std::nullopt);
  write_.changes.push_back({stamp_key(node), std::nullopt});
  write_.changes.push_back({notice_key(node), std::nullopt});
  erases_nodes_ = true;
}

bool table_update::is_full() const noexcept {
  return knobs::table_changes_max.is_reached_by(write_.changes.size() + touched_.size());
}

table_write table_update::finish() const {
  table_write whole = write_;
  for (const std::string& each : touched_) whole.changes.push_back({each, bytes{}});
  std::uint32_t checksum = 0;
  for (const table_write::change& each : write_.changes)
    checksum = detail::crc32c(each.value.value_or(bytes{}), detail::crc32c(as_bytes(each.key), checksum));
  whole.changes.push_back(
      {std::string{changed_key}, encode_row([&](detail::writer& out, auto&) { out.put(checksum); })});
  return whole;
}

// --- views ---

bool has_replica_at(const replication::view& chain, const node_id& node) noexcept {
  return has_node(chain.replicas, node);
}

bool lists(const replication::view& chain, const node_id& node) noexcept {
  return has_node(chain.replicas, node) || has_node(chain.learners, node);
}

bool is_in_place(const replication::view& chain, const wanted_row& wanted) noexcept {
  return chain.learners.empty() && chain.replicas.size() == wanted.nodes.size() &&
         std::ranges::all_of(wanted.nodes, [&](const node_id& each) { return has_replica_at(chain, each); });
}

}  // namespace artillery::chains
