#include "membership/io/problem_log.hpp"

#include <algorithm>
#include <utility>

#include "membership/knobs.hpp"
#include "membership/retention.hpp"

namespace artillery::membership {
namespace {

/// Number of conflicts that are remembered, so that the log has each once.
constexpr std::size_t conflicts_logged_max = 256;

/// A node of another cluster that sent nothing for this long is no longer reported. Seeds are retried more often.
constexpr duration foreign_over_after = std::chrono::minutes{2};

/// A seed that was not missed for this long has answered, or was removed. `config::seed_retry_max` is shorter.
constexpr duration silent_seed_over_after = std::chrono::hours{1};

/// A map near the limit may become incomplete with every other write.
constexpr duration incomplete_over_after = std::chrono::hours{1};

/// A program that exceeds a limit usually does so many times.
constexpr duration refusals_over_after = std::chrono::minutes{10};

}  // namespace

problem_log::problem_log(const net::driver_base& network)
    : network_{network},
      foreign_{foreign_over_after},
      silent_seeds_{silent_seed_over_after},
      misnamed_{silent_seed_over_after},
      incomplete_{incomplete_over_after},
      oversized_{refusals_over_after},
      dropped_queries_{refusals_over_after} {}

void problem_log::check_tombstone(const config& settings) const {
  const duration safe = safe_tombstone_min(settings);
  if (settings.tombstone >= safe) return;
  const auto text = [](duration time) {
    return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count()) + " ms";
  };
  warn("tombstone is " + text(settings.tombstone) +
       ", so departed members may be listed as present again. With these timings, set it to at least " + text(safe));
}

void problem_log::log_incomplete(const member_map& map, std::size_t bytes_max, time_point now) {
  if (!incomplete_.is_news(map.owner, now)) return;
  warn("the map of " + map.name + " (" + to_short_string(map.owner) +
       ") is incomplete here: its newest version does not fit into the " + std::to_string(bytes_max) +
       " bytes for all maps. Raise maps_bytes_max (artillery agent --state-memory-max), or delete keys");
}

void problem_log::log_oversized(const oversized_message& what, time_point now) {
  if (!oversized_.is_news(what.to.id, now)) return;
  warn("a message of " + std::to_string(what.size) + " bytes was not sent, since " + what.to.name +
       " does not accept that size. Set the same message_size_max at all members");
}

void problem_log::log_dropped_query(time_point now) {
  if (!dropped_queries_.is_news(true, now)) return;
  warn("more than " + std::to_string(knobs::queries_heard_max.value()) +
       " queries of other members are open here, so the oldest can no longer be answered. Ask with a shorter timeout, "
       "or answer each query");
}

void problem_log::log_silent_seed(const endpoint& at, const std::string& seed, time_point now) {
  // If the seed has another cluster key, the log has that already.
  if (network_.lacks_common_key(at) || !silent_seeds_.is_news(at, now)) return;
  warn("no node answers at the seed " + seed +
       ": check the address, whether a node runs there, and whether firewalls pass TCP and UDP to it. A member whose "
       "`accept` rejects this node is silent, too. It is tried again until it answers");
}

void problem_log::log_unconfirmed(std::size_t present) const {
  warn(std::string{"this node has left, but no member has confirmed its last shared state or broadcasts: "} +
       (present == 0 ? "no other member is present. If others need them, check the seeds or discovery"
                     : "the members did not answer in time. If they need them, check the network") +
       ", and wait until the node is synchronised (async_wait_synced, or artillery join --wait) before you write");
}

void problem_log::check_seed(const endpoint& at, seed_kind kind, const endpoint& bind) {
  if (bind.is_loopback() && !at.is_loopback() && !std::exchange(is_confined_, true)) {
    warn("this node is bound to loopback, so members on other hosts, such as the seed " + to_string(at) +
         ", cannot reach it: set `bind` to an address of this host");
  }
  const bool takes_both = bind.is_v6() && bind.is_any();
  if (kind == seed_kind::given && !takes_both && at.is_v6() != bind.is_v6()) {
    warn("the seed " + to_string(at) + " has an " + (at.is_v6() ? "IPv6" : "IPv4") +
         " address, but this node is bound to " + to_string(bind) +
         ", so no UDP passes between the two: bind the node to [::], which takes both, or to an "
         "address of that kind");
  }
}

void problem_log::log_foreign(const endpoint& at, time_point now) {
  if (!foreign_.is_news(at, now)) return;
  warn("the node at " + to_string(at) +
       " belongs to another cluster, so its messages are dropped: if it should be a member "
       "here, give both nodes the same cluster name; otherwise remove the seed that connects "
       "them");
}

void problem_log::log_shared_address(const shared_address& found) const {
  const auto name = [](const member& one) { return one.name + " (" + to_short_string(one.id) + ")"; };
  const endpoint& at = found.second.at;
  const std::string cause = found.first.at == at ? "the members " + name(found.first) + " and " + name(found.second) +
                                                       " both advertise " + to_string(at)
                                                 : "the member " + name(found.second) + " advertises " + to_string(at) +
                                                       ", which is also an address of " + name(found.first);
  warn(cause + ", so others reach only one of them there. Set `advertise` of each to an address of its own");
}

/// Reports two running processes with one node id. The core repeats the event as long as both run; the log has it once.
void problem_log::log_conflict(const conflict& what) {
  if (what.first.id != what.second.id) return;
  const std::string text =
      "two running processes have the node id " + to_string(what.first.id) + ", at " + to_string(what.first.at) +
      " and " + to_string(what.second.at) + ". The other members list only one of them, at present " +
      to_string(what.second.at) +
      ". Give one of the two its own id: if a host or an agent's directory was copied, start the copy "
      "with an empty directory";
  const auto [one, other] = std::minmax({to_string(what.first.at), to_string(what.second.at)});
  if (conflicts_logged_.size() >= conflicts_logged_max) conflicts_logged_.clear();
  if (!conflicts_logged_.insert(to_string(what.first.id) + one + other).second) return;
  network_.log(log_level::error, text);
}

/// Reports once that a node was refused, since it has the certificate of another one.
void problem_log::log_misnamed(const misnamed_node& which, time_point now) {
  if (!misnamed_.is_news(which.certified, now)) return;
  warn("refused a connection with " + to_string(which.at) + ": its certificate has the node id " +
       to_string(which.certified) + ", but expected is " + to_string(which.who) +
       ". Give each node a certificate with its own id, or without one");
}

/// Reports a member that this node reaches only through others, since their keys differ. Returns false if that is not
/// known.
bool problem_log::log_other_key(const member& other) const {
  if (!network_.lacks_common_key(other.at)) return false;
  warn("this node and " + other.name + " at " + to_string(other.at) +
       " have no cluster key in common, so they drop each other's messages, and only other "
       "members connect them. Install the same key at both: artillery key install FILE");
  return true;
}

/// Reports that UDP or TCP does not reach a member, or does so again.
void problem_log::log_path(const path_news& what, const endpoint& own) const {
  if (!what.passes && what.who && log_other_key(*what.who)) return;
  const std::string whom = what.who ? what.who->name + " at " + to_string(what.who->at) : "all other members";
  const std::string between = "between this node, " + to_string(own) + ", and " + whom;
  const std::string both_ends =
      std::to_string(own.port()) + " of this host" +
      (what.who ? " and to port " + std::to_string(what.who->at.port()) + " of the other" : "");
  if (what.what == transport::tcp) {
    const std::string path = "from this node, " + to_string(own) + ", to " + whom;
    if (what.passes) return warn("TCP connections open again " + path);
    return warn("no TCP connections open " + path + ", but UDP passes. Large events " +
                (what.who ? "pass only through other members" : "do not pass") + ". Allow TCP to " +
                (what.who ? "port " + std::to_string(what.who->at.port()) + " of that host" : "their ports") +
                " in the firewalls, and forward it if a router translates addresses");
  }
  if (what.passes) return warn("UDP passes again " + between);
  if (what.what == transport::any) {
    return warn("neither UDP nor TCP passes " + between +
                ", but other members reach both. Messages between the two are lost, or take "
                "longer. Check the routes, and allow UDP and TCP to port " +
                both_ends + " in the firewalls, as well as the answers");
  }
  warn("UDP does not pass " + between + ", but TCP does. Their messages use TCP until UDP passes. Allow UDP to port " +
       both_ends + " in the firewalls, as well as the answers");
}

/// Reports that the advertised address of a member does not answer, or does so again.
void problem_log::log_way(const way_news& what) const {
  if (!what.is_reached && log_other_key(what.who)) return;
  const std::string name = what.who.name;
  const std::string at = to_string(what.who.at);
  if (!what.is_reached)
    return warn(name + " runs, since it answers other members, but it does not answer this node at " + at +
                ", the address that it advertises. Check the networks, routes and "
                "firewalls between the two, or set `advertise` of " +
                name + " to an address that this node reaches");
  if (what.who.reached_at.is_none()) return warn(name + " answers at " + at + " again");
  warn(name + " does not answer at " + at + ", the address that it advertises, but at " +
       to_string(what.who.reached_at) + ". This node uses the latter until the advertised address answers");
}

}  // namespace artillery::membership
