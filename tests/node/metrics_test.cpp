// Tests that every module describes its metrics, and that programs which read them by name find the same names as
// before.
#include <algorithm>
#include <array>
#include <cctype>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/prometheus.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "node/node_world.hpp"

using namespace artillery;
using namespace node_world;

namespace {

/// Names at commit 27cdf93, without those of the transports.
constexpr std::array released_names{std::to_array<std::string_view>({"node.running",
                                                                     "node.chain_formed",
                                                                     "node.malformed_tags",
                                                                     "discovery.services_known",
                                                                     "discovery.nodes_known",
                                                                     "discovery.interfaces",
                                                                     "discovery.received",
                                                                     "discovery.echoes",
                                                                     "discovery.dropped.malformed",
                                                                     "discovery.dropped.foreign_cluster",
                                                                     "discovery.dropped.checksum",
                                                                     "discovery.dropped.unsupported",
                                                                     "discovery.dropped.off_link",
                                                                     "discovery.announcements_stale",
                                                                     "discovery.announcements_refused",
                                                                     "discovery.services_evicted",
                                                                     "discovery.questions_repeated",
                                                                     "discovery.questions_limited",
                                                                     "discovery.sent.announcements",
                                                                     "discovery.sent.goodbyes",
                                                                     "discovery.sent.questions",
                                                                     "discovery.sent.offers",
                                                                     "discovery.send_errors",
                                                                     "discovery.events_lost",
                                                                     "membership.members_present",
                                                                     "membership.datagrams_sent",
                                                                     "membership.datagram_bytes_sent",
                                                                     "membership.datagrams_received",
                                                                     "membership.frames_sent",
                                                                     "membership.frames_received",
                                                                     "membership.dropped.malformed",
                                                                     "membership.dropped.unsupported_version",
                                                                     "membership.dropped.wrong_cluster",
                                                                     "membership.dropped.checksum_mismatch",
                                                                     "membership.dropped.unknown_origin",
                                                                     "membership.dropped.over_limit",
                                                                     "membership.refused_forged",
                                                                     "membership.refused_by_application",
                                                                     "membership.id_conflicts",
                                                                     "membership.conflicts",
                                                                     "membership.probes",
                                                                     "membership.probes_unanswered",
                                                                     "membership.probes_indirect",
                                                                     "membership.suspicions",
                                                                     "membership.refutations",
                                                                     "membership.failures_declared",
                                                                     "membership.pauses_noticed",
                                                                     "membership.gossips_sent",
                                                                     "membership.group_datagrams_sent",
                                                                     "membership.push_pulls",
                                                                     "membership.view_repairs",
                                                                     "membership.event_repairs",
                                                                     "membership.gossips_delayed",
                                                                     "membership.events_delayed",
                                                                     "membership.events_broadcast",
                                                                     "membership.events_received",
                                                                     "membership.events_duplicate",
                                                                     "membership.events_skipped",
                                                                     "membership.events_fetched",
                                                                     "membership.messages_sent",
                                                                     "membership.messages_received",
                                                                     "membership.messages_duplicate",
                                                                     "membership.queries_asked",
                                                                     "membership.queries_heard",
                                                                     "membership.answers_sent",
                                                                     "membership.answers_received",
                                                                     "replication.writes",
                                                                     "replication.duplicate_writes",
                                                                     "replication.failed_conditions",
                                                                     "replication.refused_busy",
                                                                     "replication.refused_epoch",
                                                                     "replication.local_reads",
                                                                     "replication.dirty_reads",
                                                                     "replication.stale_reads",
                                                                     "replication.held_back_reads",
                                                                     "replication.lease_waits",
                                                                     "replication.void_tokens",
                                                                     "replication.watermark_queries",
                                                                     "replication.watermark_answers",
                                                                     "replication.appended_records",
                                                                     "replication.append_frames",
                                                                     "replication.resent_records",
                                                                     "replication.acks",
                                                                     "replication.links_opened",
                                                                     "replication.links_lost",
                                                                     "replication.hints",
                                                                     "replication.views",
                                                                     "replication.proposals",
                                                                     "replication.gates_waited",
                                                                     "replication.gates_ended_early",
                                                                     "replication.gates_confirmed",
                                                                     "replication.freezes",
                                                                     "replication.learners_promoted",
                                                                     "replication.learners_expelled",
                                                                     "replication.checkpoints",
                                                                     "replication.records_from_disk",
                                                                     "replication.malformed",
                                                                     "replication.checksum_mismatches",
                                                                     "replication.store_failures",
                                                                     "replication.objects",
                                                                     "replication.epoch",
                                                                     "replication.last",
                                                                     "replication.commit",
                                                                     "replication.dirty_objects",
                                                                     "replication.window_bytes",
                                                                     "replication.sessions",
                                                                     "replication.stopped",
                                                                     "replication.client.reads",
                                                                     "replication.client.writes",
                                                                     "replication.client.local_reads",
                                                                     "replication.client.retries",
                                                                     "replication.client.refused_busy",
                                                                     "replication.client.outcomes_unknown",
                                                                     "replication.client.timed_out",
                                                                     "replication.client.sessions",
                                                                     "replication.client.views",
                                                                     "replication.client.links_opened",
                                                                     "replication.client.links_lost",
                                                                     "replication.client.malformed",
                                                                     "replication.client.checksum_mismatches"})};

constexpr std::array released_quorum_names{std::to_array<std::string_view>(
    {"quorum.ballots", "quorum.contentions", "quorum.short_reads", "quorum.reads_without_ballot",
     "quorum.questions_given_up", "quorum.questions_dropped", "quorum.answers_malformed", "quorum.voter.promises",
     "quorum.voter.accepts", "quorum.voter.refusals", "quorum.voter.renewals", "quorum.voter.renewals_refused",
     "quorum.voter.reports", "quorum.voter.strangers", "quorum.voter.other_chain", "quorum.voter.overflows",
     "quorum.voter.malformed", "quorum.voter.failed_writes", "quorum.misdirected"})};

/// These follow "replication.net." and "replication.client.net.".
constexpr std::array released_transport_names{std::to_array<std::string_view>({"datagrams_sent",
                                                                               "datagram_bytes_sent",
                                                                               "datagrams_received",
                                                                               "datagram_bytes_received",
                                                                               "datagrams_queued",
                                                                               "datagrams_dropped.full",
                                                                               "datagrams_dropped.error",
                                                                               "datagrams_dropped.truncated",
                                                                               "datagram_receive_errors",
                                                                               "frames_sent",
                                                                               "frames_received",
                                                                               "frames_dropped",
                                                                               "stream_bytes_sent",
                                                                               "stream_bytes_received",
                                                                               "stream_writes",
                                                                               "stream_reads",
                                                                               "streams_accepted",
                                                                               "streams_connected",
                                                                               "streams_refused",
                                                                               "streams_broken",
                                                                               "stream_congestions",
                                                                               "stream_overflows",
                                                                               "stream_oversized_received",
                                                                               "stream_oversized_sent",
                                                                               "stream_accept_errors",
                                                                               "stream_connect_failures",
                                                                               "stream_connect_timeouts",
                                                                               "streams_not_opened",
                                                                               "streams",
                                                                               "datagrams_without_port",
                                                                               "deadlines_in_past"})};

template <class Object>
std::vector<std::string> names_of(const Object& object) {
  std::vector<std::string> names;
  object.metrics([&names](std::string_view name, std::uint64_t) { names.emplace_back(name); });
  return names;
}

/// Checks that Prometheus accepts the metrics of an object, and that each has a meaning.
template <class Object>
void check_descriptions(const Object& object) {
  std::set<std::string> seen;
  object.visit_metrics([&seen](const metric& one) {
    INFO(one.name);
    CHECK_FALSE(one.help.empty());
    CHECK(one.label.empty() == one.label_value.empty());
    CHECK(std::all_of(one.name.begin(), one.name.end(), [](char each) {
      return std::islower(static_cast<unsigned char>(each)) != 0 || each == '.' || each == '_';
    }));
    CHECK(seen.insert(std::string{one.name} + ' ' + std::string{one.label_value}).second);
  });
}

/// Returns the names in `expected` that `found` lacks.
std::vector<std::string> missing_from(std::vector<std::string> found, std::vector<std::string> expected) {
  std::sort(expected.begin(), expected.end());
  std::sort(found.begin(), found.end());
  std::vector<std::string> missing;
  std::set_difference(expected.begin(), expected.end(), found.begin(), found.end(), std::back_inserter(missing));
  return missing;
}

}  // namespace

TEST_CASE("the metrics include the names that programs of earlier releases read", "[node][metrics]") {
  world all;
  auto& one = all.start(all.config(1));
  // The figures of the transports are copied a little later than the others.
  const auto has_all = [&] {
    return names_of(*one.node).size() >= released_names.size() + 2 * released_transport_names.size();
  };
  REQUIRE(all.until([&] { return one.last<chain_formed>() != nullptr; }));
  REQUIRE_FALSE(all.error_of([&](auto done) {
    one.node->async_put("k", "v",
                        [done = std::move(done)](std::error_code error, const auto&) mutable { done(error); });
  }));
  REQUIRE(has_all());

  std::vector<std::string> expected{released_names.begin(), released_names.end()};
  for (const char* prefix : {"replication.net.", "replication.client.net."}) {
    for (const std::string_view each : released_transport_names) expected.push_back(prefix + std::string{each});
  }
  CHECK(missing_from(names_of(*one.node), expected).empty());
  check_descriptions(*one.node);

  const replication::quorum_authority voter{all.context.get_executor(), replication::quorum_config{}};
  CHECK(missing_from(names_of(voter), {released_quorum_names.begin(), released_quorum_names.end()}).empty());
  check_descriptions(voter);
}
