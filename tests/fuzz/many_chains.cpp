// What a node with many chains reads: the rows of the table, and the reports and tags of other nodes.
#include <algorithm>
#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "base/codec/cursor.hpp"
#include "chains/backup/transfer.hpp"
#include "chains/diagnosis.hpp"
#include "chains/placement/planner.hpp"
#include "chains/rebuild/inventory.hpp"
#include "chains/reports.hpp"
#include "fuzz/targets.hpp"
#include "node/diagnosis/finding_codec.hpp"
#include "node/life_cycle/peer_report.hpp"

namespace fuzz {
namespace {

namespace chains = artillery::chains;

chains::settings two_chains() {
  return {.id = {1, 1}, .count = 2, .copies = 2, .lease = std::chrono::seconds{1}};
}

/// Three members. The first one has this tag.
chains::host_list hosts_with_tag(const std::string& tag) {
  std::vector<artillery::membership::member> members(3);
  for (std::size_t i = 0; i < members.size(); ++i) {
    members[i].id = {1, i + 1};
    members[i].at = artillery::endpoint::v4(127, 0, 0, static_cast<std::uint8_t>(i + 1), 7000);
    members[i].tags[std::string{artillery::node_config::chains_tag}] = i == 0 ? tag : "2 7001 0 1";
  }
  chains::host_list hosts;
  hosts.update(members, two_chains().count, {});
  return hosts;
}

// --- rows ---

/// The input is a list of keys and values, each after its length.
std::vector<chains::table_row> table_in(bytes_view data) {
  std::vector<chains::table_row> rows;
  artillery::detail::reader in{data};
  while (true) {
    const std::string key{artillery::as_text(in.take_sized(data.size()))};
    const bytes_view value = in.take_sized(data.size());
    if (in.failed()) return rows;
    rows.push_back({key, artillery::bytes::copy(value), {1, rows.size() + 1}});
  }
}

std::vector<chains::table_row> rows_written_by(const chains::table_update& update) {
  std::vector<chains::table_row> rows;
  for (const auto& each : update.finish().changes) {
    if (each.value) rows.push_back({each.key, *each.value, {1, 1}});
  }
  return rows;
}

/// A node stops at a row that it cannot read. It plans and reports with all others.
void run_table_rows(bytes_view data) {
  const chains::table_rows table = chains::decode_rows(table_in(data), two_chains().id);
  if (!table.unreadable.empty() || table.cluster.count != two_chains().count) return;
  const chains::host_list hosts = hosts_with_tag("2 7001 0 1");
  check(chains::status_of(two_chains(), table, hosts, nullptr, {}).chains.size() == 2, "the status has all chains");
  const auto next = rows_written_by(chains::plan(table, hosts, two_chains(), {}, 0));
  check(chains::decode_rows(next, {}).unreadable.empty(), "the planner writes rows that can be read");
}

std::vector<input> example_tables() {
  const chains::host_list hosts = hosts_with_tag("2 7001 0 1");
  chains::table_update update;
  update.found({.id = 7, .count = 2, .copies = 2});
  std::vector<input> all;
  input table;
  while (!update.empty()) {
    for (const auto& each : rows_written_by(update))
      artillery::detail::writer{table}.put_sized(each.key).put_sized(each.value.view());
    all.push_back(table);
    update = chains::plan(chains::decode_rows(table_in(table), {}), hosts, two_chains(), {}, 0);
  }
  check(chains::decode_rows(table_in(table), {}).views.size() == 2, "the last example has all views");
  return all;
}

// --- reports ---

void check_inventory(bytes_view data) {
  static_cast<void>(chains::decode_question(data));
  const auto found = chains::decode_inventory(data);
  if (!found) return;
  const auto again = chains::decode_inventory(chains::encode_inventory(*found));
  check(again && chains::encode_inventory(*again) == chains::encode_inventory(*found), "the encoding stays the same");
}

void run_chains_report(bytes_view data) {
  check_inventory(data);
  const auto encode = [](const chains::node_report& report) { return copy_of(chains::encode_report(report)); };
  const auto report = chains::decode_report(data);
  if (!report) return;
  check(report->size() <= data.size(), "a report is in proportion to its input");
  const auto again = chains::decode_report(encode(*report));
  check(again && encode(*again) == encode(*report), "the encoding stays the same");
  const chains::survey_answers answers{{two_chains().id, *report}};
  const auto known = chains::status_of(two_chains(), {}, hosts_with_tag("2 7001 0 1"), &answers, {});
  check(known.hosts.front().has_answered, "the status takes any report");
}

std::vector<input> example_reports() {
  return {copy_of(chains::encode_report({})),
          copy_of(chains::encode_inventory({.cluster = 7, .copies = {{1, {true, false, {3, 9}, 4}}}})),
          copy_of(chains::encode_report({{0, 17, {1000, 64'000, 1'000'000}, false}, {1, 0, {}, true}}))};
}

void run_findings(bytes_view data) {
  if (const auto answer = artillery::detail::decode_peer_report(artillery::as_text(data)))
    check(answer->known.size.keep.size() <= answer->known.size.replicas, "a size has places for the nodes to keep");
  for (const auto& each :
       artillery::detail::decode_findings(data, {1, 1}).value_or(std::vector<artillery::finding>{})) {
    check(!to_string(each.code).empty() && !to_string(each.severity).empty(), "codes and severities are known");
    check(each.cause.size() <= data.size() && !each.text().empty(), "a finding is in proportion to its input");
  }
}

std::vector<input> example_findings() {
  return {copy_of(artillery::detail::encode_findings({{.chain = 3, .cause = "cause", .remedy = "remedy"}}, {})),
          copy_of(artillery::detail::encode_peer_report(
              {.known = {7, {1, 3}}, .lineage = {7, 3, 3, 9}, .missing = {"a"}, .pending = "text"}))};
}

// --- backups ---

struct transfer_effects final : artillery::effects<chains::backup_receiver::event> {
  void send(const artillery::connection&, bytes_view header, std::span<const artillery::bytes>) override {
    sent = copy_of(header);
  }
  void open(std::uint64_t, const artillery::endpoint&) override {}
  void close(std::uint64_t) override {}
  void persist(artillery::operation, std::span<const artillery::bytes>) override {}
  void deliver(chains::backup_receiver::event what) override { ends += what.end ? 1 : 0; }

  input sent;
  int ends = 0;
};

chains::backup_receiver connected_receiver(transfer_effects& out) {
  chains::backup_receiver receiver{7, 1, {artillery::endpoint{}}};
  receiver.expire({}, out);
  receiver.link(artillery::connection::stream(1), artillery::link_state::up, {}, out);
  return receiver;
}

void run_backup_frame(bytes_view data) {
  static_cast<void>(chains::decode_backup_request(data, 7));
  transfer_effects out;
  chains::backup_receiver receiver = connected_receiver(out);
  for (std::size_t i = 0; i <= chains::backup_frames_max; ++i)
    receiver.receive(artillery::connection::stream(1), artillery::bytes::copy(data), {}, out);
  check(out.ends == 1, "a transfer ends once, at the latest when its sender exceeds the window");
}

std::vector<input> example_backup_frames() {
  transfer_effects out;
  connected_receiver(out);
  return {out.sent, input(8, std::byte{1}), input(42, std::byte{2})};
}

// --- tags ---

void run_host_tag(bytes_view data) {
  const chains::host_list hosts = hosts_with_tag(std::string{artillery::as_text(data)});
  const chains::host_list::host* const known = hosts.find(two_chains().id);
  check((known != nullptr) == hosts.dissenters().empty(), "a member with the tag is a host, or is reported");
  if (known == nullptr) return;
  check(!known->is_present || known->at.port() != 0, "a host that is present has a port");
  const std::string text = to_string(known->tag);
  check(to_string(hosts_with_tag("2 " + text).find(two_chains().id)->tag) == text, "the encoding stays the same");
}

std::vector<input> example_host_tags() {
  std::vector<input> all;
  for (const chains::host_tag& each : {chains::host_tag{}, {7001, 99, true}, {7001, 99, false, 5}}) {
    for (const char* count : {"2 ", "3 "}) all.push_back(copy_of(artillery::as_bytes(count + to_string(each))));
  }
  return all;
}

}  // namespace

const target backup_frame{"backup_frame", run_backup_frame, example_backup_frames};
const target chains_report{"chains_report", run_chains_report, example_reports};
const target findings{"findings", run_findings, example_findings};
const target host_tag{"host_tag", run_host_tag, example_host_tags};
const target table_rows{"table_rows", run_table_rows, example_tables};

}  // namespace fuzz
