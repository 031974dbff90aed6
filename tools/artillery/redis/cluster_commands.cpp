// For clients in cluster mode. They see one shard with all slots: the agent, which passes each call to its chain.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "artillery/replication/slots.hpp"
#include "redis/commands.hpp"
#include "redis/conversation.hpp"

namespace tool::redis {
namespace {

constexpr std::int64_t last_slot = artillery::replication::slot_count - 1;

/// The only node of the shard.
struct shard_node {
  /// The address is that of the connection, since the agent may listen at all addresses of its machine.
  explicit shard_node(const conversation& in) : id{in.chain().shared().node_id}, port{in.local().port()} {
    constexpr std::size_t id_size = 40;
    id.resize(id_size, '0');
    const std::string address = artillery::to_string(in.local().without_scope());
    host = address.substr(0, address.rfind(':'));
    std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  }

  std::string id;
  std::string host;
  std::uint16_t port;
};

void write_slots(reply_writer to, const shard_node& self, const arguments& /*request*/) {
  to.list(1).list(3).number(0).number(last_slot);
  to.list(4).text(self.host).number(self.port).text(self.id).map(0);
}

/// Some clients rely on this order of the fields.
void write_shards(reply_writer to, const shard_node& self, const arguments& /*request*/) {
  to.list(1).map(2).text("slots").list(2).number(0).number(last_slot).text("nodes").list(1).map(7);
  to.text("id").text(self.id).text("port").number(self.port).text("ip").text(self.host);
  to.text("endpoint").text(self.host).text("role").text("master");
  to.text("replication-offset").number(0).text("health").text("online");
}

/// The number after `@` is the port for other nodes of Redis. There is none.
void write_nodes(reply_writer to, const shard_node& self, const arguments& /*request*/) {
  to.plain_text(self.id + ' ' + self.host + ':' + std::to_string(self.port) + "@0 myself,master - 0 0 0 connected 0-" +
                std::to_string(last_slot) + '\n');
}

/// The state is always `ok`. Otherwise clients would not even use the chains that answer.
void write_cluster_info(reply_writer to, const shard_node& /*self*/, const arguments& /*request*/) {
  to.plain_text(
      "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\ncluster_slots_pfail:0\r\n"
      "cluster_slots_fail:0\r\ncluster_known_nodes:1\r\ncluster_size:1\r\ncluster_current_epoch:0\r\n"
      "cluster_my_epoch:0\r\ncluster_stats_messages_sent:0\r\ncluster_stats_messages_received:0\r\n");
}

void write_own_id(reply_writer to, const shard_node& self, const arguments& /*request*/) {
  to.text(self.id);
}

void write_key_slot(reply_writer to, const shard_node& /*self*/, const arguments& request) {
  to.number(static_cast<std::int64_t>(artillery::replication::slot_of_key(request[2])));
}

void write_replicas(reply_writer to, const shard_node& self, const arguments& request) {
  request[2] == self.id ? to.list(0) : to.error("ERR Unknown node " + std::string{request[2]});
}

struct cluster_subcommand {
  std::string_view name;
  std::size_t words;
  void (*write)(reply_writer to, const shard_node& self, const arguments& request);
};

constexpr auto cluster_subcommands = std::to_array<cluster_subcommand>({{"info", 2, write_cluster_info},
                                                                        {"keyslot", 3, write_key_slot},
                                                                        {"myid", 2, write_own_id},
                                                                        {"nodes", 2, write_nodes},
                                                                        {"replicas", 3, write_replicas},
                                                                        {"shards", 2, write_shards},
                                                                        {"slaves", 3, write_replicas},
                                                                        {"slots", 2, write_slots}});

}  // namespace

void describe_cluster(conversation& in, const arguments& request) {
  const auto* const found = std::find_if(cluster_subcommands.begin(), cluster_subcommands.end(),
                                         [&](const cluster_subcommand& one) { return is_word(request[1], one.name); });
  if (found == cluster_subcommands.end())
    throw command_error{"ERR unknown subcommand '" + std::string{request[1]} +
                        "': CLUSTER supports INFO, KEYSLOT, MYID, NODES, REPLICAS, SHARDS and SLOTS. `artillery "
                        "status` shows the shards"};
  if (request.size() != found->words) throw command_error{wrong_arity("cluster|" + std::string{found->name})};
  in.reply([&](reply_writer to) { found->write(to, shard_node{in}, request); });
}

}  // namespace tool::redis
