#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/session_token.hpp"
#include "artillery/replication/types.hpp"
#include "replication/chain/branch_point.hpp"
#include "replication/wire/record.hpp"
#include "replication/wire/space_report.hpp"

// The frames of replication, on streams (docs/internals/wire-format.md, "Replication").
//
// The first frame from either side is a handshake: the start that all modules share, then the sender, its chain and its
// epoch. Every further frame starts with kind, flags, channel and the sender's epoch. Chain and incarnation are sent
// only in the handshake. That is safe, because a stream has the same two processes at its ends for all its life.

namespace artillery::replication {

enum class frame_kind : std::uint8_t {
  hello = 1,  // handshakes: these two kinds are in base's wire prefix
  welcome = 2,
  append = 3,           // records, down the chain
  ack = 4,              // the watermark, up the chain
  watermark_query = 5,  // to the tail
  watermark_reply = 6,
  read = 7,  // from clients
  read_reply = 8,
  write = 9,
  write_reply = 10,
  view_request = 11,
  view_reply = 12,
  ping = 13,
  pong = 14,
  checkpoint = 15,  // to a learner: the state that the records after it build on
  position = 16,    // from a learner: its progress
  committed = 17,   // the watermark, from the tail to a learner or the head
  lapsed = 18,      // to a neighbour: the authority does not renew this replica's lease
  durable = 19,     // down the chain: how far the records are on all disks above
  settings = 20,    // both ways, to peers that speak version 2: see peer_settings.hpp
  query = 21,       // from clients, to replicas that speak version 5: see model/query.hpp
  query_reply = 22,
  probe = 23,  // between members that speak version 6: like a ping, but the answer waits for the disk
  probe_reply = 24,
  call = 25,    // between nodes that speak version 6: a request, or its answer
  listen = 26,  // from a client to a tail that speaks version 6: the session whose writes the tail may answer
};
inline constexpr std::uint8_t frame_kind_max = 26;
/// A flag of an append: no replica above waits for the commit of these records. Older releases ignore it.
inline constexpr std::uint8_t flag_ack_may_wait = 1;
/// A flag of an append: at most the head waits for these commits, and it commits at the tail's `committed`.
inline constexpr std::uint8_t flag_notice_suffices = 2;

/// The newest version of these frames. Version 1 has no frames of kind `settings`. A peer that speaks only version 1
/// ends the stream when it receives one.
inline constexpr std::uint8_t stream_version = 7;
/// The oldest version with frames of kind `settings`.
inline constexpr std::uint8_t stream_version_with_settings = 2;
/// The oldest version in which replicas pass writes on towards the head, and may answer them with `unsettled`.
inline constexpr std::uint8_t stream_version_with_forwarding = 3;
/// The oldest version in which the tail sends `committed` to the head, too.
inline constexpr std::uint8_t stream_version_with_told_head = 4;
/// The oldest version with queries, plans, their outcomes, remarks of effects, and acknowledgement by the head.
inline constexpr std::uint8_t stream_version_with_plans = 5;
/// The oldest version with frames of kind `probe`.
inline constexpr std::uint8_t stream_version_with_probes = 6;
/// The oldest version in which a welcome describes the log to a restarted replica, a learner or a spare.
inline constexpr std::uint8_t stream_version_with_branches = 6;
/// The oldest version with records between the parts of a checkpoint, its progress, and the speed of a learner's disk.
inline constexpr std::uint8_t stream_version_with_interleaving = 6;
/// The oldest version with the space on disks in `settings` and in a welcome, and with the status `disk_full`.
inline constexpr std::uint8_t stream_version_with_space = 6;

/// The oldest version with records of more than `effects_of_version_5_max` effects, appends as suffixes, the status
/// `full`, and the refusal of a watch.
inline constexpr std::uint8_t stream_version_with_large_records = 6;
/// The oldest version with the plan and the query of the replicated log, and with `peer_settings::older`.
inline constexpr std::uint8_t stream_version_with_log = 6;
/// The oldest version with frames of kind `call`.
inline constexpr std::uint8_t stream_version_with_calls = 6;
/// The oldest version with frames of kind `listen`, and with the tail's replies to writes.
inline constexpr std::uint8_t stream_version_with_tail_answers = 6;
/// The oldest version with series of puts.
inline constexpr std::uint8_t stream_version_with_series = 6;
/// The oldest version in which a welcome tells a tight disk from a full one.
inline constexpr std::uint8_t stream_version_with_tight_disks = 7;

/// The outcome that a reply reports. These codes are part of the wire format and are never renumbered.
enum class reply_status : std::uint8_t {
  ok = 0,
  stale_epoch = 1,
  not_serving = 2,
  not_head = 3,
  busy = 4,
  unknown_session = 5,
  too_large = 6,
  invalid = 7,
  token_void = 8,
  // Of a write, since version 3: it may have been accepted; to be repeated under the same number.
  // Of a welcome, since version 6: the sender is passive (R14).
  unsettled = 9,
  full = 10,       // of a write, since version 6
  disk_full = 11,  // likewise
};
inline constexpr std::uint8_t reply_status_max = 11;

[[nodiscard]] std::error_code to_error(reply_status status) noexcept;

/// Values above this size follow all headers of their frame, as slices that are not copied. Smaller values are copied
/// into the headers, which costs less than a slice of their own.
inline constexpr std::size_t inline_value_max = 512;
/// Maximum number of records in one append.
inline constexpr std::size_t append_records_max = 4096;
/// Maximum number of effects of one record.
inline constexpr std::size_t effects_max = 32'768;
/// The same before `stream_version_with_large_records`.
inline constexpr std::size_t effects_of_version_5_max = 1024;
/// The same before `stream_version_with_plans`.
inline constexpr std::size_t effects_of_older_max = 64;
inline constexpr std::size_t frame_header_size = 12;
/// The largest value that any chain accepts, whatever its replicas are configured with.
inline constexpr std::size_t value_size_limit = std::size_t{64} << 20U;
/// Maximum size of what surrounds keys and values in a frame.
inline constexpr std::size_t frame_overhead_max = std::size_t{64} << 10U;

/// A frame as it is passed to a link: one buffer of headers, then slices.
struct frame {
  std::vector<std::byte> header;
  std::vector<bytes> body;

  void clear() noexcept {
    header.clear();
    body.clear();
  }
};

enum class link_role : std::uint8_t {
  client = 0,
  predecessor = 1,
  reader = 2,
  learner = 3,
  restarted = 4,  // R14: it asks to be dropped, or to compare logs, and is never accepted
};

struct hello {
  link_role role = link_role::client;
  std::uint64_t chain = 0;
  std::uint64_t epoch = 0;
  replica_id from;           // none for a client; but see `is_caller`
  endpoint at{};             // of a learner: where it listens; none: it does not ask to join, and only reports `former`
  std::uint64_t former = 0;  // of a learner: its incarnation until it was dropped; 0: none
  std::uint8_t speaks = stream_version;  // newest version; after decoding: the newest that both know

  /// Whether another node opens this stream for calls. An older release takes it for a client, and reports its version.
  [[nodiscard]] bool is_caller() const noexcept {
    return role == link_role::client && !from.node.is_none() && speaks >= stream_version_with_calls;
  }
  friend bool operator==(const hello&, const hello&) = default;
};

struct welcome {
  reply_status status = reply_status::ok;
  std::uint64_t chain = 0;
  std::uint64_t epoch = 0;
  replica_id from;
  version last;                          // the newest record held
  std::uint64_t commit = 0;              // the watermark that it knows
  std::uint8_t speaks = stream_version;  // newest version; after decoding: the newest that both know
  /// From the tail to a learner or a spare of its epoch, since version 6.
  std::optional<std::vector<branch_point>> branches{};
  std::optional<space_demand> space{};  ///< sent only together with `branches`

  friend bool operator==(const welcome&, const welcome&) = default;
};

struct frame_header {
  frame_kind kind{};
  std::uint8_t flags = 0;
  std::uint16_t channel = 0;
  std::uint64_t epoch = 0;
};

struct watermark_ack {
  std::uint64_t watermark = 0;
  bool tail_opened = false;   // in this epoch: only its replicas can hold a lease
  bool is_head_told = false;  // the tail has also sent this watermark directly to the head
};

struct watermark_query {
  std::uint64_t question = 0;
};

struct watermark_reply {
  std::uint64_t question = 0;
  reply_status status = reply_status::ok;
  std::uint64_t watermark = 0;
};

struct probe_reply {
  std::uint64_t unwritten = 0;  // bytes that wait for the disk; unless it is 0, the answer follows later
};

inline constexpr std::size_t call_size_max = std::size_t{48} << 20U;

struct call_message {
  reply_status status = reply_status::ok;  // of an answer; `not_serving`: the node runs no log
  bytes payload{};
};

struct read_request {
  std::uint64_t request = 0;
  consistency level;
  session_token after;
  bytes_view key;         // points into the frame
  bool is_query = false;  // `key` is an encoded query
};

struct read_reply {
  std::uint64_t request = 0;
  reply_status status = reply_status::ok;
  read_result result;
  std::uint32_t checksum = 0;
};

struct write_request {
  enum class kind : std::uint8_t { put = 0, erase = 1, open_session = 2, close_session = 3, plan = 4 };

  std::uint64_t request = 0;
  kind what = kind::put;
  std::uint64_t session = 0;
  std::uint64_t number = 0;
  std::uint64_t lowest = 0;
  condition when;
  bytes key;
  bytes value;  // of a plan: the encoded plan, which has no key and no condition
  std::uint32_t checksum = 0;
  bool is_acked_by_head = false;
};

struct write_reply {
  std::uint64_t request = 0;
  reply_status status = reply_status::ok;
  write_result result;
  std::uint64_t session = 0;  // the session that was opened; 0: this is another reply
  bytes outcome{};            // of a plan
  /// Set only by the tail, which does not know `request`. It names the write by `session` and this number.
  std::uint64_t number = 0;
};

struct listen_request {
  std::uint64_t session = 0;
};

// --- encoding: each clears `out` first ---
void encode(frame& out, std::uint32_t cluster, const hello& message);
void encode(frame& out, std::uint32_t cluster, const welcome& message);
/// Adds the sender's cluster to its welcome for a peer of another cluster.
void add_cluster_name(frame& welcome, std::string_view name);
/// Returns that name. Empty if an older release has sent the welcome.
[[nodiscard]] std::string cluster_name_of(bytes_view welcome);
/// Appends a record without its seq. Its epoch is at most `epoch`. `speaks`: the version of the stream.
void encode_record(frame& out, std::uint64_t epoch, const record& next, std::uint8_t speaks = stream_version);
/// Decodes `count` consecutive records that were encoded one after another with the epoch of the first.
[[nodiscard]] std::vector<record> decode_records(const frame& encoded, const version& first, std::uint32_t count);
/// Encodes consecutive records from `first_seq` on. None is of a later epoch than `epoch`.
class append_encoder {
public:
  append_encoder(frame& out, std::uint64_t epoch, std::uint64_t first_seq, std::uint8_t speaks = stream_version);
  void add(const record& next);
  /// Weight of the records so far.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t count() const noexcept { return count_; }
  void finish(std::uint8_t flags = 0);

private:
  frame& out_;
  std::uint64_t epoch_;
  std::uint8_t speaks_;
  std::size_t size_ = 0;
  std::uint32_t count_ = 0;
};
void encode(frame& out, std::uint64_t epoch, const watermark_ack& message);
void encode(frame& out, std::uint64_t epoch, const watermark_query& message);
void encode(frame& out, std::uint64_t epoch, const watermark_reply& message);
void encode(frame& out, std::uint64_t epoch, const probe_reply& message);
void encode(frame& out, std::uint64_t epoch, const read_request& message);
void encode(frame& out, std::uint64_t epoch, const read_reply& message);
void encode(frame& out, std::uint64_t epoch, const write_request& message);
void encode(frame& out, std::uint64_t epoch, const write_reply& message);
void encode(frame& out, std::uint64_t epoch, const listen_request& message);
void encode(frame& out, std::uint64_t epoch, const call_message& message);
void encode_durable(frame& out, std::uint64_t epoch, std::uint64_t seq);
void encode_bare(frame& out, frame_kind kind, std::uint64_t epoch);  // view_request, ping, pong, lapsed, probe
/// Bytes that make a frame fill a packet, also with jumbo frames.
inline constexpr std::size_t packet_padding = 9216;
/// Encodes a ping, pong or probe that is followed by zeros. A pong has as many as its ping.
void encode_padded(frame& out, frame_kind kind, std::uint64_t epoch, std::size_t padding);
/// Returns the number of bytes after a valid header, at most `packet_padding`.
[[nodiscard]] std::size_t padding_of(bytes_view in);
void encode_view(frame& out, std::uint64_t epoch, const view& message);
/// Appends only the view, for use outside a frame of its own.
void encode_view_body(std::vector<std::byte>& out, const view& message);

// --- decoding: returns nothing unless the whole input is well-formed ---
/// Decodes a first frame. If nothing is returned, `error` is the reason: another cluster, an unknown version, or
/// malformed.
[[nodiscard]] std::optional<hello> decode_hello(bytes_view in, std::uint32_t cluster, std::error_code& error);
[[nodiscard]] std::optional<welcome> decode_welcome(bytes_view in, std::uint32_t cluster, std::error_code& error);
/// Returns the cluster tag of a first frame, or 0 if it is none.
[[nodiscard]] std::uint32_t cluster_of(bytes_view first_frame) noexcept;
/// Decodes the start of every further frame.
[[nodiscard]] std::optional<frame_header> decode_header(bytes_view in) noexcept;
/// Decodes records. Large values share the memory of `in`, and small ones are copied.
/// `memory`: its elements are replaced; its memory is used again.
/// `shares_memory`: small keys and values are not copied. Whoever keeps one of them for long must copy it.
[[nodiscard]] std::optional<std::vector<record>> decode_append(const bytes& in, std::size_t value_size_max,
                                                               std::vector<record> memory = {},
                                                               bool shares_memory = false);
[[nodiscard]] std::optional<watermark_ack> decode_ack(bytes_view in) noexcept;
[[nodiscard]] std::optional<std::uint64_t> decode_durable(bytes_view in) noexcept;
[[nodiscard]] std::optional<watermark_query> decode_watermark_query(bytes_view in) noexcept;
[[nodiscard]] std::optional<watermark_reply> decode_watermark_reply(bytes_view in) noexcept;
[[nodiscard]] std::optional<probe_reply> decode_probe_reply(bytes_view in) noexcept;
/// Also returns nothing if the payload does not match its checksum.
[[nodiscard]] std::optional<call_message> decode_call(const bytes& in);
[[nodiscard]] std::optional<read_request> decode_read_request(bytes_view in) noexcept;
[[nodiscard]] std::optional<read_reply> decode_read_reply(const bytes& in);
[[nodiscard]] std::optional<write_request> decode_write_request(const bytes& in);
[[nodiscard]] std::optional<write_reply> decode_write_reply(bytes_view in);
[[nodiscard]] std::optional<listen_request> decode_listen(bytes_view in) noexcept;
[[nodiscard]] std::optional<view> decode_view(bytes_view in);
[[nodiscard]] std::optional<view> decode_view_body(bytes_view in);

}  // namespace artillery::replication
