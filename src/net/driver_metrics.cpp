#include "net/driver_metrics.hpp"

#include <array>

#include "base/metrics.hpp"

namespace artillery::net {
namespace {

constexpr std::array datagram_rows{std::to_array<detail::metric_row<datagram_counters>>({
    {"datagrams_sent", &datagram_counters::sent, "Datagrams sent"},
    {"datagram_bytes_sent", &datagram_counters::bytes_sent, "Bytes sent in datagrams"},
    {"datagrams_received", &datagram_counters::received, "Datagrams received"},
    {"datagram_bytes_received", &datagram_counters::bytes_received, "Bytes received in datagrams"},
    {"datagrams_queued", &datagram_counters::queued, "Datagrams that waited for room in the send buffer of the system"},
    {"datagrams_dropped", &datagram_counters::dropped_full, "Datagrams that were not sent or not accepted, by reason",
     "reason", "full"},
    {"datagrams_dropped", &datagram_counters::dropped_error, "Datagrams that were not sent or not accepted, by reason",
     "reason", "error"},
    {"datagrams_dropped", &datagram_counters::truncated, "Datagrams that were not sent or not accepted, by reason",
     "reason", "truncated"},
    {"datagram_receive_errors", &datagram_counters::receive_errors,
     "Errors of the system while datagrams were received"},
})};

constexpr std::array stream_rows{std::to_array<detail::metric_row<stream_counters>>({
    {"frames_sent", &stream_counters::frames_sent, "Frames sent over TCP"},
    {"frames_received", &stream_counters::frames_received, "Frames received over TCP"},
    {"frames_shared", &stream_counters::frames_shared, "Always 0: shards do not share connections"},
    {"frames_dropped", &stream_counters::frames_dropped, "Frames dropped because the connection had ended"},
    {"stream_bytes_sent", &stream_counters::bytes_sent, "Bytes sent over TCP"},
    {"stream_bytes_received", &stream_counters::bytes_received, "Bytes received over TCP"},
    {"stream_writes", &stream_counters::writes, "System calls that sent data over TCP"},
    {"stream_reads", &stream_counters::reads, "System calls that received data over TCP"},
    {"streams_accepted", &stream_counters::accepted, "Connections accepted"},
    {"streams_connected", &stream_counters::connected, "Connections opened"},
    {"streams_refused", &stream_counters::refused, "Connections refused because there were too many"},
    {"streams_broken", &stream_counters::broken, "Connections that ended with an error or were closed by the peer"},
    {"streams_unproven", &stream_counters::unproven,
     "Connections closed because the two ends have no key in common, or because only one has keys"},
    {"stream_congestions", &stream_counters::congestions, "Times that the send queue of a connection became long"},
    {"stream_overflows", &stream_counters::overflows, "Connections closed because their send queue was full"},
    {"stream_oversized_received", &stream_counters::oversized_received,
     "Connections closed because a received frame was too large"},
    {"stream_oversized_sent", &stream_counters::oversized_sent,
     "Connections closed because a frame to send was too large"},
    {"stream_accept_errors", &stream_counters::accept_errors,
     "Connections that could not be accepted, mostly for lack of file descriptors"},
    {"stream_connect_failures", &stream_counters::connect_failures, "Attempts to connect that failed"},
    {"stream_connect_timeouts", &stream_counters::connect_timeouts, "Attempts to connect that timed out"},
    {"streams_not_opened", &stream_counters::not_opened,
     "Attempts to connect that failed because this host lacked resources"},
})};

}  // namespace

void add(datagram_counters& sum, const datagram_counters& one) {
  sum.sent += one.sent;
  sum.bytes_sent += one.bytes_sent;
  sum.received += one.received;
  sum.bytes_received += one.bytes_received;
  sum.queued += one.queued;
  sum.dropped_full += one.dropped_full;
  sum.dropped_error += one.dropped_error;
  sum.truncated += one.truncated;
  sum.receive_errors += one.receive_errors;
  for (const auto& [code, count] : one.send_errors) sum.send_errors[code] += count;
}

void add(stream_counters& sum, const stream_counters& one) {
  for (const auto& row : stream_rows) sum.*row.value += one.*row.value;
}

void visit_counts(const std::string& component, const transport_counts& counts, const metric_sink& visit) {
  const std::string prefix = component + ".net.";
  detail::visit_rows(datagram_rows, counts.datagrams, visit, prefix);
  const std::string name = prefix + "datagram_send_errors";
  for (const auto& [code, count] : counts.datagrams.send_errors) {
    visit({name, metric_kind::counter, count, "Datagrams that the system refused to send, by error number (errno)",
           "errno", std::to_string(code)});
  }
  detail::visit_rows(stream_rows, counts.streams, visit, prefix);
  visit(detail::gauge(prefix + "streams", counts.open_streams, "Connections that are open or being opened"));
  visit(detail::counter(prefix + "datagrams_without_port", counts.datagrams_without_port,
                        "Datagrams dropped because their socket was closed"));
  visit(detail::counter(prefix + "deadlines_in_past", counts.deadlines_in_past,
                        "Deadlines that stayed in the past, which is a bug in artillery"));
}

}  // namespace artillery::net
