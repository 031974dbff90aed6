#pragma once

#include <cstdint>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "fuzz/datagrams.hpp"
#include "replication/model/log_window.hpp"
#include "replication/model/query.hpp"
#include "replication/model/request.hpp"
#include "replication/storage/made_up_items.hpp"
#include "replication/views/checkpoint.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/peer_settings.hpp"
#include "replication/wire/put_series.hpp"

// Frames of a chain of three replicas.

namespace fuzz {

namespace replication = artillery::replication;
using artillery::bytes;

inline constexpr std::string_view replica_cluster = "artillery";

[[nodiscard]] inline replication::replica_id replica_name(unsigned place) {
  return {{7, place + 1}, 1};
}
[[nodiscard]] inline artillery::endpoint replica_address(unsigned place) {
  return artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(place), 7000);
}

[[nodiscard]] inline replication::view chain_of_three() {
  replication::view made;
  made.chain = 1;
  made.epoch = 1;
  for (unsigned place = 0; place < 3; ++place) {
    made.replicas.push_back({replica_name(place), replica_address(place)});
    made.readers.push_back(replica_name(place));
  }
  made.leases = replication::lease_mode::timed;
  made.lease = std::chrono::seconds{1};
  return made;
}

inline input joined(const replication::frame& what) {
  input all = what.header;
  for (const bytes& part : what.body) all.insert(all.end(), part.view().begin(), part.view().end());
  return all;
}

/// A handshake is encoded with the tag of its cluster, and any other frame with its epoch.
[[nodiscard]] input encoded_frame(auto cluster_or_epoch, const auto& message) {
  replication::frame out;
  encode(out, cluster_or_epoch, message);
  return joined(out);
}

inline input encoded_records(std::uint64_t epoch, const std::vector<replication::record>& records) {
  replication::frame out;
  replication::append_encoder encoder{out, epoch, records.front().seq};
  for (const replication::record& each : records) encoder.add(each);
  encoder.finish();
  return joined(out);
}

inline input encoded_view(std::uint64_t epoch, const replication::view& what) {
  replication::frame out;
  encode_view(out, epoch, what);
  return joined(out);
}

inline void add_frames_of_clients(std::uint64_t epoch, std::vector<input>& all) {
  using namespace replication;
  const bytes value{"value"};
  const std::uint32_t checksum = artillery::detail::crc32c(value);
  all.push_back(encoded_frame(epoch, read_request{5, bounded(3U), {{1, 3}, {2, 9}}, artillery::as_bytes("key")}));
  all.push_back(encoded_frame(epoch, read_request{5, strong, {}, artillery::as_bytes("key")}));
  all.push_back(encoded_frame(epoch, read_reply{5, reply_status::ok, {value, {2, 9}, {2, 11}, true, false}, 77}));
  all.push_back(encoded_frame(
      epoch, write_request{5, write_request::kind::put, 7, 300, 299, condition::is({2, 9}), "key", value, checksum}));
  write_request open;
  open.what = write_request::kind::open_session;
  all.push_back(encoded_frame(epoch, open));
  all.push_back(encoded_frame(epoch, write_reply{5, reply_status::ok, {true, {2, 9}}, 3}));
}

inline void add_series_and_tail_answers(std::uint64_t epoch, std::vector<input>& all) {
  using namespace replication;
  const std::string large(600, 'x');
  const bytes series = encode_series(std::vector<key_value>{{"a", "1"}, {"b", large}, {"a", ""}});
  all.push_back(encoded_frame(
      epoch,
      write_request{5, write_request::kind::plan, 7, 300, 299, {}, {}, series, artillery::detail::crc32c(series)}));
  all.push_back(encoded_frame(epoch, listen_request{7}));
  all.push_back(encoded_frame(epoch, write_reply{.result = {true, {2, 9}}, .session = 7, .number = 300}));
}

inline input encoded_query_reply(std::uint64_t epoch, const replication::query_result& what) {
  replication::frame out;
  encode_query_reply(out, epoch, 5, what);
  return joined(out);
}

inline void add_plans_and_queries(std::uint64_t epoch, std::vector<input>& all) {
  using namespace replication;
  const lifetime soon = expires_after(std::chrono::milliseconds{5});
  transaction changes;
  changes.if_version("a", {2, 9}).if_present("b").put("a", "1", soon).add("n", -3).append("b", "x");
  changes.otherwise().erase("a").set_lifetime("b", ends_with(session_id{4}));
  for (const write_plan& plan :
       {write_plan{changes}, write_plan{command_call{"pop", "queue"}}, write_plan{range_erasure{{"a", "c"}}},
        write_plan{session_opening{std::chrono::seconds{1}, {3, 4}}}, write_plan{session_renewal{session_id{4}}},
        write_plan{session_closing{session_id{4}}}, write_plan{upload_opening{"a", 9}},
        write_plan{upload_piece{session_id{4}, 0, "piece"}}, write_plan{upload_ending{session_id{4}, "a", 5, 8, soon}},
        write_plan{chain_size{1, 3, false, {{3, 4}}}},
        write_plan{machines::log_append{.origin = {7, 1}, .packed = "\1x", .ends_at = 0, .term = epoch}},
        write_plan{machines::log_append{.origin = {7, 1}, .stored_in = epoch, .candidate = {1, 2}}},
        write_plan{machines::log_append{7, true, {7, 1}, "\1x", 1, 1, epoch, 1000}}}) {
    const bytes body = encode_plan(plan);
    all.push_back(encoded_frame(
        epoch,
        write_request{5, write_request::kind::plan, 7, 300, 299, {}, {}, body, artillery::detail::crc32c(body), true}));
  }
  all.push_back(encoded_frame(
      epoch,
      write_reply{5, reply_status::ok, {true, {2, 9}}, 0, encode_outcome({.numbers = {0, -3}, .value = "result"})}));
  for (const query& asked :
       {query{.keys = {"a", "b"}}, query{.what = query::kind::scan, .range = {"a", "c"}},
        query{.what = query::kind::changes, .after = {epoch, 1}}, query_of({{7, epoch, 1}, 1, 1000})}) {
    all.push_back(encoded_frame(epoch, read_request{5, strong, {}, encode_query(asked), true}));
  }
  query_result result;
  result.found = {{{"a", std::string(600, 'x'), {2, 9}, std::chrono::seconds{1}}, {"b"}}, {2, 9}, true, "cursor"};
  result.changes = {{change::kind::add, "n", "3", {2, 9}, {2, 8}}, {change::kind::expire, "a"}};
  all.push_back(encoded_query_reply(epoch, result));
  const bytes appended = machines::make_batch({7, 0, 0}, epoch, {7, 1}, artillery::as_bytes("\1x")).value().encoded;
  result = {.count = 1};
  result.found.objects = {{"", "log's id\2\1\1\77\1\1\1", {2, 9}}, {"", appended, {2, 9}}};
  all.push_back(encoded_query_reply(epoch, result));
}

/// One frame of each kind or more, with records from `seq` on.
inline std::vector<input> replication_frames(std::uint64_t epoch, std::uint64_t seq) {
  using namespace replication;
  std::vector<input> all;
  all.push_back(encoded_records(
      epoch, {storage_items::put(seq, "a", "small"), storage_items::put(seq + 1, "b", std::string(600, 'x')),
              storage_items::erase(seq + 2, "a")}));
  std::vector<record> expiring{storage_items::put(seq, "a", "brief"), storage_items::erase(seq + 1, "a")};
  expiring[0].effects.front().deadline = std::chrono::seconds{2};
  expiring[1].effects.front().deadline = artillery::duration{0};
  all.push_back(encoded_records(epoch, expiring));
  all.push_back(encoded_frame(epoch, watermark_ack{.watermark = seq, .tail_opened = true}));
  all.push_back(encoded_frame(epoch, watermark_query{17}));
  all.push_back(encoded_frame(epoch, watermark_reply{17, reply_status::ok, seq}));
  all.push_back(encoded_view(epoch, chain_of_three()));
  checkpoint_part part;
  part.base = {epoch, seq};
  all.push_back(encoded_frame(epoch, part));
  part = {.what = checkpoint_part::stage::sessions, .sessions = {storage_items::session(7, 9)}, .objects = {}};
  all.push_back(encoded_frame(epoch, part));
  part = {.what = checkpoint_part::stage::objects,
          .sessions = {},
          .objects = {storage_items::held("a", "v", 8), storage_items::held("b", std::string(600, 'x'), 9)}};
  all.push_back(encoded_frame(epoch, part));
  all.push_back(encoded_frame(epoch, learner_position{.last = {epoch, seq}, .parts = 4, .synced = seq}));
  part.progress = checkpoint_progress{40, std::chrono::seconds{3}};
  all.push_back(encoded_frame(epoch, part));
  all.push_back(
      encoded_frame(epoch, learner_position{.last = {epoch, seq}, .sync_time = std::chrono::milliseconds{3}}));
  all.push_back(
      encoded_frame(epoch, peer_settings{.value_size_max = 300, .takes = {300, {{3, 4}, 5}}, .replicas_wanted = 3}));
  replication::frame out;
  encode_committed(out, epoch, seq);
  all.push_back(joined(out));
  encode_durable(out, epoch, seq);
  all.push_back(joined(out));
  encode_bare(out, frame_kind::probe, epoch);
  all.push_back(joined(out));
  all.push_back(encoded_frame(epoch, probe_reply{.unwritten = seq}));
  add_frames_of_clients(epoch, all);
  add_plans_and_queries(epoch, all);
  all.push_back(encoded_frame(epoch, peer_settings{.older = {3, 4}}));
  all.push_back(encoded_frame(epoch, call_message{.payload = "report"}));
  add_series_and_tail_answers(epoch, all);
  return all;
}

}  // namespace fuzz
