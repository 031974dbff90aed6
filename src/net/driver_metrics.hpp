#pragma once

#include <string>

#include "artillery/metrics.hpp"
#include "net/datagram_socket.hpp"
#include "net/framed_stream.hpp"

// The counters of the transports under their public names.

namespace artillery::net {

/// Adds the counters of one socket to a sum.
void add(datagram_counters& sum, const datagram_counters& one);
void add(stream_counters& sum, const stream_counters& one);

void visit_counters(const std::string& prefix, const datagram_counters& counters, const metric_sink& visit);
void visit_counters(const std::string& prefix, const stream_counters& counters, const metric_sink& visit);

}  // namespace artillery::net
