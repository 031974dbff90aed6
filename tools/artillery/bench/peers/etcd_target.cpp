#include "bench/peers/etcd_target.hpp"

#include <algorithm>
#include <asio/io_context.hpp>
#include <optional>
#include <utility>

#include "admin/text/printable.hpp"
#include "bench/peers/etcd_api.hpp"
#include "bench/peers/first_contact.hpp"
#include "bench/peers/protobuf.hpp"

namespace tool::bench {
namespace {

/// What a member reports about itself and its cluster.
struct etcd_facts {
  std::string version;
  std::uint64_t cluster = 0;
  std::size_t voters = 0;
  std::size_t learners = 0;
  bool is_leader = false;
  target_limits limits{};
};

etcd_facts ask_etcd(const server_address& member, const run_scope& scope) {
  asio::io_context io;
  grpc_channel channel{io, member, first_contact_timeout(scope)};
  const auto ask = [&](std::string_view method, std::string request = {}) {
    std::optional<std::string> response;
    channel.call(method, std::move(request), [&](const grpc_reply& reply) {
      if (reply.is_lost) throw unreachable_peer("etcd", reply.error);
      if (!reply.error.empty()) throw failure{exit_code::failed, member.text() + ": " + explain_etcd_error(reply)};
      response = reply.message;
    });
    while (!response) io.run_one();
    return *response;
  };
  const auto field = [&](std::string_view message, unsigned number) {
    if (const auto found = protobuf::find(message, number)) return *found;
    throw unreachable_peer("etcd", member.text() + ": the response is malformed");
  };
  const std::string status = ask(etcd_api::status);
  if (field(status, etcd_api::status_is_learner).number != 0)
    throw failure{exit_code::failed,
                  "--target: " + member.text() + " is a learner, which serves no load: leave it out"};
  // Only a request for a key shows whether the member requires authentication.
  ask(etcd_api::range,
      protobuf::writer{}.bytes(etcd_api::request_key, scope.prefix).number(etcd_api::range_serializable, 1).take());
  const std::string_view header = field(status, etcd_api::response_header).bytes;
  constexpr std::size_t columns_max = 64;
  etcd_facts facts{
      .version = artillery::admin::printable(field(status, etcd_api::status_version).bytes, columns_max),
      .cluster = field(header, etcd_api::header_cluster_id).number,
      .is_leader = field(status, etcd_api::status_leader).number == field(header, etcd_api::header_member_id).number};
  const std::string members = ask(etcd_api::member_list);
  for (const std::string_view each : protobuf::find_each(members, etcd_api::member_list_members))
    ++(field(each, etcd_api::member_is_learner).number == 0 ? facts.voters : facts.learners);
  facts.limits.limit_room(field(status, etcd_api::status_size_quota).number,
                          field(status, etcd_api::status_size_in_use).number, "etcd's --quota-backend-bytes");
  return facts;
}

struct etcd_cluster {
  etcd_facts facts;                   ///< of the first endpoint
  std::optional<std::size_t> leader;  ///< if it is among the endpoints
};

etcd_cluster ask_etcd_cluster(const std::vector<server_address>& endpoints, const run_scope& scope) {
  etcd_cluster found;
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    const etcd_facts facts = ask_etcd(endpoints[i], scope);
    if (i == 0) found.facts = facts;
    if (facts.is_leader) found.leader = i;
    if (facts.cluster != found.facts.cluster)
      throw failure{exit_code::failed, "--target: " + endpoints.front().text() + " and " + endpoints[i].text() +
                                           " belong to different clusters: give members of one"};
  }
  return found;
}

class etcd_target final : public target {
public:
  etcd_target(asio::io_context& io, std::vector<server_address> endpoints, run_scope scope, etcd_reads reads)
      : io_{io},
        endpoints_{std::move(endpoints)},
        scope_{std::move(scope)},
        reads_{reads},
        cluster_{ask_etcd_cluster(endpoints_, scope_)} {}

  [[nodiscard]] std::unique_ptr<client> connect(std::uint64_t number) override {
    const std::size_t reader = number % endpoints_.size();
    const std::size_t writer = cluster_.leader.value_or(reader);
    const auto reads = open_channel(reader);
    return make_etcd_client({reads, writer == reader ? reads : open_channel(writer)}, scope_, reads_);
  }

  [[nodiscard]] system_description describe() const override { return describe(cluster_); }
  [[nodiscard]] system_description survey() const override { return describe(ask_etcd_cluster(endpoints_, scope_)); }

  [[nodiscard]] target_limits limits() const override {
    target_limits limits = cluster_.facts.limits;
    if (cluster_.leader && endpoints_.size() > 1) limits.connections_per_client = 2;
    return limits;
  }

private:
  [[nodiscard]] system_description describe(const etcd_cluster& cluster) const {
    const etcd_facts& facts = cluster.facts;
    const std::string kind = facts.learners == 0 ? "member" : "voting member";
    const std::string quorum =
        facts.voters == 1 ? "the only " + kind : "a quorum of " + std::to_string(facts.voters) + ' ' + kind + 's';
    const std::size_t used = std::min<std::size_t>(scope_.clients, endpoints_.size());
    std::string readers = std::to_string(used) + " members";
    if (used <= 1) readers = cluster.leader == 0U ? "the leader" : "a follower";
    return {.name = "etcd",
            .version = facts.version.empty() ? "unknown" : facts.version,
            .guarantees = "Writes: fsynced by " + quorum + " (unknown whether --unsafe-no-fsync is set). Reads: " +
                          (reads_ == etcd_reads::linearizable ? "linearizable" : "serializable, so possibly stale") +
                          ", at " + readers + '.',
            .replicas = facts.voters,
            .is_durable = true,
            .may_miss = reads_ == etcd_reads::serializable};
  }

  [[nodiscard]] std::shared_ptr<grpc_channel> open_channel(std::size_t endpoint) const {
    return std::make_shared<grpc_channel>(io_, endpoints_[endpoint], scope_.timeout);
  }

  asio::io_context& io_;
  std::vector<server_address> endpoints_;
  run_scope scope_;
  etcd_reads reads_;
  etcd_cluster cluster_;  ///< at the start
};

}  // namespace

std::unique_ptr<target> open_etcd(asio::io_context& io, const std::vector<server_address>& endpoints,
                                  const run_scope& scope, etcd_reads reads) {
  return std::make_unique<etcd_target>(io, endpoints, scope, reads);
}

}  // namespace tool::bench
