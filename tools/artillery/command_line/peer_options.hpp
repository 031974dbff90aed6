#pragma once

#include <CLI/App.hpp>

#include "bench/peers/peer.hpp"

namespace tool {

/// Adds --target and --redis-wait.
void add_peer_options(CLI::App& app, bench::peer_options& options);

}  // namespace tool
