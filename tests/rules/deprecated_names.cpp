// Checks that each deprecated name of the public headers still means the same as its new name.
#include <asio/use_future.hpp>
#include <concepts>
#include <future>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/discovery.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/error.hpp"
#include "artillery/membership.hpp"
#include "artillery/node.hpp"
#include "artillery/node/backup.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "artillery/sim.hpp"

// A program may declare these by their old names before it includes a header.
namespace artillery::replication {
struct voter_place;
}
namespace artillery::sim {
struct happening;
}

namespace artillery {
namespace {

template <class Value>
constexpr bool has_both_queries(const Value& empty, const Value& set) {
  return empty.is_none() && empty.none() && !set.is_none() && !set.none();
}
static_assert(has_both_queries(endpoint{}, endpoint::v4(127, 0, 0, 1, 7400)));
static_assert(has_both_queries(node_id{}, node_id{1, 2}));
static_assert(has_both_queries(replication::version{}, replication::version{1, 2}));
static_assert(has_both_queries(replication::session_token{}, replication::session_token{{1, 2}, {}}));

static_assert(errc::other_genesis == errc::genesis_mismatch);
static_assert(replication::local_read::outcome::ask == replication::local_read::outcome::inconclusive);
static_assert(replication::event::kind::displaced == replication::event::kind::replaced);
static_assert(replication::tail_state::gated == replication::tail_state::waiting_for_leases);
static_assert(sim::trace_event::kind::mend == sim::trace_event::kind::uncut);
static_assert(sim::trace_event::kind::clog == sim::trace_event::kind::hold);
static_assert(sim::trace_event::kind::unclog == sim::trace_event::kind::release);

static_assert(std::same_as<replication::voter_place, replication::voter_address>);
static_assert(std::same_as<sim::happening, sim::trace_event>);

using replication::consistency;
static_assert(consistency::within(duration{5}) == consistency::bounded_time(duration{5}));
static_assert(consistency::lacking(5) == consistency::bounded_records(5));
static_assert(consistency::any() == consistency::eventual());

// These functions cannot run at compile time, so only their types are compared.
static_assert(std::same_as<decltype(&replication::replica::stay), decltype(&replication::replica::cancel_retire)>);
static_assert(std::same_as<decltype(&sim::world::mend), decltype(&sim::world::uncut)>);
static_assert(std::same_as<decltype(&sim::world::clog), decltype(&sim::world::hold)>);
static_assert(std::same_as<decltype(&sim::world::unclog), decltype(&sim::world::release)>);
static_assert(std::same_as<decltype(&give_hint), decltype(&forward_hint)>);

using std::declval;
using beacon = discovery::beacon&;
using cluster = membership::cluster&;
using replica = replication::replica&;
static_assert(std::same_as<decltype(async_feed_seeds(declval<beacon>(), declval<cluster>(), asio::use_future)),
                           decltype(async_forward_seeds(declval<beacon>(), declval<cluster>(), asio::use_future))>);
static_assert(std::same_as<decltype(async_feed_hints(declval<cluster>(), declval<replica>(), asio::use_future)),
                           decltype(async_forward_hints(declval<cluster>(), declval<replica>(), asio::use_future))>);

using backup_future = std::future<replication::backup_info>;
static_assert(std::same_as<decltype(async_back_up(declval<const node&>(), "file", asio::use_future)), backup_future>);
static_assert(
    std::same_as<decltype(async_back_up(declval<const node&>(), replication::backup_sink{}, asio::use_future)),
                 backup_future>);
static_assert(requires(node& at) {
  use_key(at, 1);
  retire_key(at, 1, key_change::forced);
  disregard_other_keys(at);
});

/// Here, the members of `node` hide the free functions.
struct derived_node : node {
  static_assert(requires(node& at) {
    async_back_up(at, "file", asio::use_future);
    async_back_up(at, replication::backup_sink{}, asio::use_future);
    use_key(at, 1);
    retire_key(at, 1, key_change::forced);
  });
};

}  // namespace
}  // namespace artillery
