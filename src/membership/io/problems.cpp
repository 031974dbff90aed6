// Problems of the cluster's configuration and network, which the log reports with their remedies.
#include <algorithm>

#include "membership/io/cluster_state.hpp"

namespace artillery::membership {
namespace {

/// Number of conflicts that are remembered, so that the log has each once.
constexpr std::size_t conflicts_logged_max = 256;

}  // namespace

/// Reports two running processes with one node id. The core repeats the event as long as both run; the log has it once.
void cluster::state::log_conflict(const conflict& what) {
  if (what.first.id != what.second.id) return;
  const std::string text =
      "two running processes have the node id " + to_string(what.first.id) + ", at " + to_string(what.first.at) +
      " and " + to_string(what.second.at) + ". The other members list only one of them, at present " +
      to_string(what.second.at) +
      ". Give one of the two its own id: if a machine or an agent's directory was copied, start the copy "
      "with an empty directory";
  const auto [one, other] = std::minmax({to_string(what.first.at), to_string(what.second.at)});
  if (conflicts_logged_.size() >= conflicts_logged_max) conflicts_logged_.clear();
  if (!conflicts_logged_.insert(to_string(what.first.id) + one + other).second) return;
  log(log_level::error, text);
}

/// Reports once that a node was refused, since it has the certificate of another one.
void cluster::state::log_misnamed(const misnamed_node& which, time_point now) {
  if (!misnamed_.is_news(which.certified, now)) return;
  log(log_level::warning, "refused a connection with " + to_string(which.at) + ": its certificate has the node id " +
                              to_string(which.certified) + ", but expected is " + to_string(which.who) +
                              ". Give each node a certificate with its own id, or without one");
}

/// Reports a member that this node reaches only through others, since their keys differ. Returns false if that is not
/// known.
bool cluster::state::log_other_key(const member& other) const {
  if (!lacks_common_key(other.at)) return false;
  log(log_level::warning, "this node and " + other.name + " at " + to_string(other.at) +
                              " have no cluster key in common, so they drop each other's messages, and only other "
                              "members connect them. Install the same key at both: artillery key install FILE");
  return true;
}

/// Reports that UDP or TCP does not reach a member, or does so again.
void cluster::state::log_path(const path_news& what) const {
  if (!what.passes && what.who && log_other_key(*what.who)) return;
  const endpoint own = seen.self().at;
  const std::string whom = what.who ? what.who->name + " at " + to_string(what.who->at) : "all other members";
  const std::string between = "between this node, " + to_string(own) + ", and " + whom;
  const std::string both_ends =
      std::to_string(own.port()) + " of this machine" +
      (what.who ? " and to port " + std::to_string(what.who->at.port()) + " of the other" : "");
  if (what.what == transport::tcp) {
    const std::string path = "from this node, " + to_string(own) + ", to " + whom;
    if (what.passes) return log(log_level::warning, "TCP connections open again " + path);
    return log(log_level::warning,
               "no TCP connections open " + path + ", but UDP passes. Reliable messages do not pass" +
                   (what.who ? ", and large events only through other members" : ", nor do large events") +
                   ". Allow TCP to " +
                   (what.who ? "port " + std::to_string(what.who->at.port()) + " of that machine" : "their ports") +
                   " in the firewalls, and forward it if a router translates addresses");
  }
  if (what.passes) return log(log_level::warning, "UDP passes again " + between);
  if (what.what == transport::any) {
    return log(log_level::warning, "neither UDP nor TCP passes " + between +
                                       ", but other members reach both. Messages between the two are lost, or take "
                                       "longer. Check the routes, and allow UDP and TCP to port " +
                                       both_ends + " in the firewalls, as well as the answers");
  }
  log(log_level::warning, "UDP does not pass " + between +
                              ", but TCP does. Their messages use TCP until UDP passes. Allow UDP to port " +
                              both_ends + " in the firewalls, as well as the answers");
}

/// Reports that the advertised address of a member does not answer, or does so again.
void cluster::state::log_way(const way_news& what) const {
  if (!what.is_reached && log_other_key(what.who)) return;
  const std::string name = what.who.name;
  const std::string at = to_string(what.who.at);
  if (!what.is_reached)
    return log(log_level::warning,
               name + " runs, since it answers other members, but it does not answer this node at " + at +
                   ", the address that it advertises. Check the networks, routes and "
                   "firewalls between the two, or set `advertise` of " +
                   name + " to an address that this node reaches");
  if (what.who.reached_at.is_none()) return log(log_level::warning, name + " answers at " + at + " again");
  log(log_level::warning, name + " does not answer at " + at + ", the address that it advertises, but at " +
                              to_string(what.who.reached_at) +
                              ". This node uses the latter until the advertised address answers");
}

}  // namespace artillery::membership
