// Runs two hosts with the modules that the build selects, and connects these modules where that is possible.
#include <unistd.h>

#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <string>

#ifdef HAS_DISCOVERY
#include <artillery/discovery.hpp>
#endif
#ifdef HAS_REPLICATION
#include <artillery/replication.hpp>
#endif
#if defined(HAS_DISCOVERY) && defined(HAS_MEMBERSHIP)
#include <artillery/node/forward_seeds.hpp>
#endif
#if defined(HAS_MEMBERSHIP) && defined(HAS_REPLICATION)
#include <artillery/node/forward_hints.hpp>
#endif

using namespace artillery;

int main() {
  asio::io_context context;
  const auto holds_soon = [&context](const auto& holds) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    while (!holds() && context.run_one_until(end) > 0) {
    }
    return holds();
  };
  endpoint offered = endpoint::v4(127, 0, 0, 1, 631);

#ifdef HAS_MEMBERSHIP
  membership::config member = membership::config::local();
  member.bind = endpoint::v4(127, 0, 0, 1, 0);
  membership::cluster first{context.get_executor(), member};
  membership::cluster second{context.get_executor(), member};
  for (membership::cluster* each : {&first, &second}) each->async_run(asio::detached);
  if (!holds_soon([&] { return !first.local_endpoint().is_none(); })) return 1;
  offered = first.local_endpoint();
#endif

#ifdef HAS_REPLICATION
  replication::replica_config of_replica;
  of_replica.self = {node_id{1, 2}, 1};
  replication::replica replica{context.get_executor(), of_replica};
  replica.async_run(asio::detached);
  if (!holds_soon([&] { return !replica.local_endpoint().is_none(); })) return 2;
#endif

#ifdef HAS_DISCOVERY
  discovery::config of_beacon;
  of_beacon.cluster = "combined-" + std::to_string(::getpid());
  of_beacon.interfaces = {"lo"};
  discovery::beacon offering{context.get_executor(), of_beacon};
  discovery::beacon looking{context.get_executor(), of_beacon};
  for (discovery::beacon* each : {&offering, &looking}) each->async_run(asio::detached);
  discovery::service peer;
  peer.type = peer.protocol = peer.name = "peer";
  peer.endpoints = {offered};
  offering.announce(peer);
  looking.browse("peer");
#endif

#if defined(HAS_MEMBERSHIP) && defined(HAS_REPLICATION)
  bool has_forwarding_ended = false;
  async_forward_hints(second, replica, [&](std::error_code) { has_forwarding_ended = true; });
#endif
#if defined(HAS_DISCOVERY) && defined(HAS_MEMBERSHIP)
  async_forward_seeds(looking, second, asio::detached);
#elif defined(HAS_MEMBERSHIP)
  second.add_seed(offered);
#else
  bool is_found = false;
  looking.async_wait_event([&](std::error_code error) { is_found = !error; });
  if (!holds_soon([&] { return is_found; })) return 3;
#endif

#ifdef HAS_MEMBERSHIP
  if (!holds_soon([&] { return second.members().size() == 2; })) return 4;
#endif
#if defined(HAS_MEMBERSHIP) && defined(HAS_REPLICATION)
  context.poll();
  if (has_forwarding_ended || second.try_next_event()) return 5;  // it must have taken the event of that member
#endif
  return 0;
}
