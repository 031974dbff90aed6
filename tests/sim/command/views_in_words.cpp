#include <memory>
#include <optional>
#include <string>

#include "artillery/replication/types.hpp"
#include "chain_in_words.hpp"
#include "notation.hpp"
#include "replication/model/query.hpp"
#include "rooms_in_words.hpp"
#include "run_words.hpp"
#include "scenarios/register_words.hpp"
#include "scenarios/replication_words.hpp"
#include "worlds/history/objects_model.hpp"
#include "worlds/objects/objects_swarm.hpp"
#include "worlds/views/view_swarm.hpp"

namespace simulator {

namespace sim = artillery::sim;
namespace replication = artillery::replication;

namespace {

/// Names the hosts in the order in which the run adds them: replicas and spares, an unknown peer, clients. With voters,
/// these follow, then for each replica the part of its process that sends requests to them. The last host is one more
/// client.
std::string name_of_host(const sim::view_swarm& s, sim::host which) {
  const auto numbered = [&which](const char* kind) { return kind + std::to_string(which + 1); };
  if (which < s.hosts()) return numbered("r");
  which -= s.hosts();
  if (which == 0) return "unknown";
  which -= 1;
  if (which < s.chain.clients) return numbered("c");
  which -= s.chain.clients;
  if (s.voted) {
    if (which < s.voted->voters) return numbered("v");
    which -= s.voted->voters;
    if (which < s.hosts()) return numbered("p");
  }
  return "last-writer";
}

std::string authority_text(const sim::view_swarm& s) {
  if (s.voted) {
    return counted(s.voted->voters, "voter") + "; disk writes take " + tool::to_text(s.voted->disks.delay_mean) +
           " on average; requests fail after " + tool::to_text(s.voted->proposer.patience) +
           "; links to voters: " + faults_text(s.voted->links);
  }
  return "ideal, without voters; answers within " + tool::to_text(2 * s.authority.delay_max) + "; loses " +
         std::to_string(s.authority.lost) + "/1000 of the messages; hides " + std::to_string(s.authority.unknown) +
         "/1000 of the outcomes" + (s.authority.fences ? "; a read cancels earlier proposals" : "") +
         (s.authority.tells_quiet ? "; allows gates to end early" : "");
}

std::string forcing_text(const sim::forcing_manners& how) {
  return std::string{"at one replica"} + (how.is_left_out ? " that was removed before and does not know it" : "") +
         (how.is_mistaken ? ", although the voters still exist" : "") + "; the nodes of the old chain continue for " +
         time_text(how.aftermath);
}

std::string stores_text(const sim::replica_driving& how) {
  return "copied to new replicas in " + counted(how.store_parts, "part") + ", up to " + time_text(how.copy_takes_max) +
         " each";
}

void add_view_choices(drawn& to, const sim::view_swarm& s) {
  for (std::size_t i = 0; i < s.faults.size(); ++i) {
    const sim::view_fault& one = s.faults[i];
    using kind = sim::view_fault::kind;
    const bool has_length = one.what != kind::none && one.what != kind::say_failed && one.what != kind::ask_change;
    to.emplace_back(choice_text(s.chain.fault_events.size() + i, one.at),
                    std::string{sim::view_fault::kind_names[static_cast<std::size_t>(one.what)]} +
                        (has_length ? " for " + time_text(one.length) : ""));
  }
  if (!s.voted) return;
  for (const auto& one : s.voted->faults) {
    using kind = sim::voted_manners::fault::kind;
    const auto name = sim::voted_manners::fault::kind_names[static_cast<std::size_t>(one.what)];
    to.emplace_back("at " + time_text(one.at), "v" + std::to_string(one.draw % s.voted->voters + 1) + ": " +
                                                   std::string{name} +
                                                   (one.what == kind::none ? "" : " for " + time_text(one.length)));
  }
}

/// Returns nothing for other frames than queries and their replies.
std::optional<std::string> query_frame_text(const artillery::bytes& frame) {
  const auto header = replication::decode_header(frame);
  if (header && header->kind == replication::frame_kind::query) {
    const auto request = replication::decode_read_request(frame);
    const auto asked = request ? replication::decode_query(request->key) : std::nullopt;
    if (!asked) return std::nullopt;
    if (asked->what == replication::query::kind::changes) return "changes after " + sim::position_text(asked->after);
    return "query " + std::to_string(request->request) + " (" + artillery::scenarios::level_text(request->level) + ")";
  }
  if (!header || header->kind != replication::frame_kind::query_reply) return std::nullopt;
  const auto reply = replication::decode_query_reply(frame);
  if (!reply) return std::nullopt;
  const replication::query_result& result = reply->result;
  if (result.refusal) return "refused: " + result.refusal.message();
  const std::string found = result.changes.empty() ? counted(result.found.objects.size(), "object")
                                                   : counted(result.changes.size(), "change");
  return found + " as of " + sim::position_text(result.found.as_of);
}

drawn view_swarm_drawn(const sim::view_swarm& s, const std::string& load) {
  const replication::replica_config& replica = s.chain.replica;
  drawn lines{
      {"faults", families_text(s.chain.families)},
      {"nodes", chain_nodes_text(s.chain) + ", " + counted(s.spares, "spare node")},
      {"leases", s.leases == replication::lease_mode::none ? "none" : "of " + tool::to_text(s.lease)},
      {"authority", authority_text(s)},
      {"disks", s.sync_takes_max ? "writes are durable after at most " + tool::to_text(*s.sync_takes_max) : "none"},
      {"stores", stores_text(s.chain.driving.front())},
      {"timeouts", "a neighbour counts as failed after " + tool::to_text(replica.failed_after) +
                       "; the tail suspends commits for up to " + tool::to_text(replica.freeze_max) +
                       "; requests to the authority are repeated after " + tool::to_text(replica.authority_timeout)},
      {"load", load},
      {"limits", chain_limits_text(s.chain) + "; a backlog of " + std::to_string(replica.backlog_bytes_max) +
                     " bytes for new replicas"},
      {"network", faults_text(s.chain.faults)},
      {"fault phase", time_text(s.chain.fault_phase) + (s.stays_down ? "; one host stays down afterwards" : "")}};
  if (s.forcing) lines.emplace_back("forced chain", forcing_text(*s.forcing));
  if (s.same_names) lines.emplace_back("incarnations", "a host starts all its processes with the same one");
  add_chain_choices(lines, s.chain);
  add_view_choices(lines, s);
  add_blocks(lines, s.chain.fault_events.size() + s.faults.size());
  return lines;
}

std::string objects_load_text(const sim::objects_swarm& s) {
  const sim::chain_swarm& chain = s.views.chain;
  const bool expires = s.mix.lifetime_max > artillery::duration{0};
  return counted(chain.operations, "call") + " of each client, with pauses of up to " + time_text(chain.think_max) +
         "; watches: " + std::to_string(s.mix.watches) + ", with a history of " +
         std::to_string(chain.replica.history_bytes_max) + " bytes; " +
         (expires ? "lifetimes of up to " + time_text(s.mix.lifetime_max) : "no lifetimes") +
         (s.mix.has_sessions ? "; sessions" : "") + (s.mix.has_uploads ? "; uploads" : "");
}

}  // namespace

drawn views_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::view_swarm s = sim::draw_view_swarm(seed, options);
  return view_swarm_drawn(s, chain_load_text(s.chain));
}

drawn objects_drawn(std::uint64_t seed, const sim::run_options& options) {
  const sim::objects_swarm s = sim::draw_objects_swarm(seed, options);
  return view_swarm_drawn(s.views, objects_load_text(s));
}

room_words views_words(std::uint64_t seed, const sim::run_options& options) {
  const auto swarm = std::make_shared<const sim::view_swarm>(sim::draw_view_swarm(seed, options));
  const auto words = std::make_shared<artillery::scenarios::replication_words>();
  for (std::size_t i = 0; i < swarm->hosts(); ++i) words->name_node({1, i + 1}, name_of_host(*swarm, i));
  return {.name_of = [swarm](sim::host which) { return name_of_host(*swarm, which); },
          .text_of =
              [words](const artillery::scenarios::utterance& what) {
                const auto query = what.on_stream && !what.first ? query_frame_text(what.message) : std::nullopt;
                if (query) return *query;
                if (what.on_stream) return words->describe(what).text;
                return artillery::scenarios::describe_register(
                           what, sim::voted_cluster,
                           [&words](const replication::replica_id& who) { return words->name_of(who); })
                    .text;
              }};
}

}  // namespace simulator
