#pragma once

#include <string>

#include "artillery/metrics.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/stream/framed_stream.hpp"

// The counters of the transports under their public names.

namespace artillery::net {

/// Adds the counters of one socket to a sum.
void add(datagram_counters& sum, const datagram_counters& one);
void add(stream_counters& sum, const stream_counters& one);

/// The figures of all transports of a driver.
struct transport_counts {
  datagram_counters datagrams;
  stream_counters streams;
  std::size_t open_streams = 0;
  std::uint64_t datagrams_without_port = 0;
  std::uint64_t deadlines_in_past = 0;
};

/// The names start with "<component>.net.".
void visit_counts(const std::string& component, const transport_counts& counts, const metric_sink& visit);

}  // namespace artillery::net
