#pragma once

/// @file
/// Includes the main headers of all modules. Code inside the library includes the individual headers instead.

#include "artillery/asio_endpoint.hpp"
#include "artillery/bytes.hpp"
#include "artillery/chains.hpp"
#include "artillery/clock.hpp"
#include "artillery/discovery.hpp"
#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/error.hpp"
#include "artillery/fail_point.hpp"
#include "artillery/health.hpp"
#include "artillery/interfaces.hpp"
#include "artillery/logging.hpp"
#include "artillery/membership.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node.hpp"
#include "artillery/node/backup.hpp"
#include "artillery/node/directory.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication.hpp"
#include "artillery/replication/backup.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "artillery/sim.hpp"
#include "artillery/version.hpp"
