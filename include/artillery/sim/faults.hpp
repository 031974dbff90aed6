#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "artillery/clock.hpp"

/// @file
/// Faults of a simulated world. Fault rates are in thousandths (per mille). By default, there are no faults.

namespace artillery::sim {

/// Behaviour of the link from one host to another, in one direction. Rates are in thousandths.
struct link_faults {
  duration delay_min = std::chrono::microseconds{100};  ///< minimum delay of each message
  /// Mean of the additional delay, which is distributed exponentially.
  duration delay_mean = std::chrono::microseconds{200};
  std::uint32_t loss = 0;         ///< rate of lost datagrams
  std::uint32_t duplication = 0;  ///< rate of datagrams that arrive twice, up to a minute apart
  std::uint32_t reorder = 0;      ///< rate of datagrams with an additional delay of up to `reorder_delay`
  duration reorder_delay = std::chrono::milliseconds{20};  ///< see `reorder`
  std::uint32_t stream_reset = 0;                          ///< rate of stream frames that break the stream
  std::uint32_t corruption = 0;                            ///< rate of datagrams in which one bit is flipped
  std::size_t datagram_max = 65'507;  ///< maximum size of a datagram in bytes; larger datagrams are dropped
  /// Rate of datagrams that are accompanied by garbage, which no host has sent: random bytes, or a real datagram that
  /// is truncated, has flipped bits, or is joined with part of the previous datagram.
  std::uint32_t garbage = 0;
  /// Rate of stream frames that are accompanied by garbage of the same kinds. TCP itself does not produce garbage, but
  /// a faulty or hostile peer may.
  std::uint32_t stream_garbage = 0;
  /// Bandwidth of each stream on this link, in bytes per millisecond. Frames that exceed the bandwidth wait at the
  /// sender (see `stream_limits`). 0 (default) means unlimited.
  std::uint64_t stream_bytes_per_ms = 0;
  /// If true, a frame arrives only after the time that its transmission takes at this bandwidth. The receiver gets a
  /// call of `program::transfer` for each part of a long frame. If false (default), a frame arrives without this delay,
  /// and only later frames wait.
  bool stream_frames_take_time = false;
  /// Longest stream frame that passes, in bytes, as on a path with a wrong MTU. A longer one stalls its stream like a
  /// blocked link, until the faults change. 0 (default) means unlimited. For datagrams, see `datagram_max`.
  std::size_t stream_frame_max = 0;
  /// If true, attempts to open a stream in this direction get no answer, as with a firewall at the receiver. Streams
  /// that the receiver opens work in both directions.
  bool blocks_new_streams = false;
};

/// Limits of a stream's send queue, as in Artillery's real transport. Above `queue_bytes_high` bytes, the sender's link
/// is `congested`. When the queue has shrunk to `queue_bytes_low` bytes, the link is `writable` again. Above
/// `queue_bytes_max` bytes, the link goes down, and the queued frames are lost. A frame longer than `frame_size_max`
/// bytes also takes the link down.
struct stream_limits {
  std::size_t queue_bytes_high = std::size_t{1} << 20U;   ///< above it, the link is `congested`
  std::size_t queue_bytes_low = std::size_t{256} << 10U;  ///< at or below it, the link is `writable` again
  std::size_t queue_bytes_max = std::size_t{64} << 20U;   ///< above it, the link goes down
  std::size_t frame_size_max = std::size_t{16} << 20U;    ///< longest frame, in bytes
};

/// Behaviour of a host's disk. A record survives every crash if its `persist` call completed without an error. Only bit
/// rot can damage such a record. A crash leaves all other records complete, partly overwritten, or lost.
/// It tears them in sectors of 512 bytes. Rates are in thousandths.
struct disk_faults {
  /// Mean duration of a `persist` call; one in eight calls takes no time.
  duration delay_mean = std::chrono::milliseconds{1};
  /// Rate of `persist` calls whose sync fails. These calls complete with `std::errc::io_error`. Their records never
  /// become durable, even if later syncs succeed. Linux behaves in this way when it cannot write a page back to the
  /// disk.
  std::uint32_t sync_failure = 0;
  /// Rate of `persist` calls that write only the first part and then fail with `io_error`.
  std::uint32_t short_write = 0;
  std::uint32_t bit_rot = 0;  ///< rate of records in which one bit is flipped when the disk is read
  /// Size of the disk in bytes. If the disk is full, a `persist` call completes with `std::errc::no_space_on_device`.
  /// Sometimes the part that still fitted remains on the disk.
  std::uint64_t capacity = std::uint64_t{1} << 40U;
};

/// Point at which a process is killed: see `world::crash_at_event`. Inputs are, for example, messages, timers and
/// calls.
struct crash_point {
  /// Number of inputs that are still handled completely; with 0, the process dies in the next input.
  std::uint64_t inputs = 0;
  std::uint64_t effects = 0;       ///< number of effects of the last input that are still carried out
  bool machine_goes_dark = false;  ///< true for a power failure (`world::power_off`); false for `world::crash`
};

/// Counters of a run, which show the faults and the load that the run has reached. The counters only increase.
struct world_counters {
  std::uint64_t events = 0;               ///< number of deliveries, timers, calls and faults
  std::uint64_t datagrams_sent = 0;       ///< including those that were lost later
  std::uint64_t datagram_bytes_sent = 0;  ///< size of these datagrams
  std::uint64_t datagrams_lost = 0;  ///< datagrams lost because of link faults, a blocked link, a crash or their size
  std::uint64_t datagrams_duplicated = 0;  ///< see `link_faults::duplication`
  std::uint64_t frames_sent = 0;           ///< messages on streams
  std::uint64_t frame_bytes_sent = 0;      ///< size of these frames
  std::uint64_t streams_opened = 0;        ///< attempts to connect
  std::uint64_t streams_broken = 0;        ///< streams that a fault or a limit ended
  std::uint64_t streams_congested = 0;     ///< times that a send queue passed `stream_limits::queue_bytes_high`
  std::uint64_t garbage = 0;               ///< messages that no host has sent, including injected messages
  std::uint64_t crashes = 0;               ///< including power cuts
  std::uint64_t pauses = 0;                ///< see `world::pause`
  std::uint64_t suspensions = 0;           ///< see `world::suspend`
  std::uint64_t persists = 0;              ///< `persist` calls
  std::uint64_t disk_errors = 0;           ///< `persist` calls that completed with an error
  std::uint64_t records_torn = 0;          ///< records that a crash damaged or removed before they were durable
  std::uint64_t bits_rotten = 0;           ///< see `disk_faults::bit_rot`
};

}  // namespace artillery::sim
