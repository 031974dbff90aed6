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
  std::size_t members = 0;
  bool is_leader = false;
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
  // Only a request for a key shows whether the member requires authentication.
  ask(etcd_api::range,
      protobuf::writer{}.bytes(etcd_api::request_key, scope.prefix).number(etcd_api::range_serializable, 1).take());
  const std::string_view header = field(status, etcd_api::response_header).bytes;
  constexpr std::size_t columns_max = 64;
  return {
      .version = artillery::admin::printable(field(status, etcd_api::status_version).bytes, columns_max),
      .cluster = field(header, etcd_api::header_cluster_id).number,
      .members = field(ask(etcd_api::member_list), etcd_api::member_list_members).count,
      .is_leader = field(status, etcd_api::status_leader).number == field(header, etcd_api::header_member_id).number};
}

class etcd_target final : public target {
public:
  etcd_target(asio::io_context& io, std::vector<server_address> endpoints, run_scope scope, etcd_reads reads)
      : io_{io}, endpoints_{std::move(endpoints)}, scope_{std::move(scope)}, reads_{reads} {
    for (std::size_t i = 0; i < endpoints_.size(); ++i) {
      const etcd_facts facts = ask_etcd(endpoints_[i], scope_);
      if (i == 0) facts_ = facts;
      if (facts.is_leader) leader_ = i;
      if (facts.cluster != facts_.cluster)
        throw failure{exit_code::failed, "--target: " + endpoints_.front().text() + " and " + endpoints_[i].text() +
                                             " belong to different clusters: give members of one"};
    }
  }

  [[nodiscard]] std::unique_ptr<client> connect() override {
    const std::size_t reader = clients_++ % endpoints_.size();
    const std::size_t writer = leader_.value_or(reader);
    const auto reads = open_channel(reader);
    return make_etcd_client({reads, writer == reader ? reads : open_channel(writer)}, scope_, reads_);
  }

  [[nodiscard]] system_description describe() const override {
    const std::string quorum =
        facts_.members == 1 ? "the only member" : "a quorum of " + std::to_string(facts_.members) + " members";
    const std::size_t used = std::min(clients_, endpoints_.size());
    std::string readers = std::to_string(used) + " members";
    if (used <= 1) readers = leader_ == 0U ? "the leader" : "a follower";
    return {.name = "etcd",
            .version = facts_.version.empty() ? "unknown" : facts_.version,
            .guarantees = "Writes: fsynced by " + quorum + " (unknown whether --unsafe-no-fsync is set). Reads: " +
                          (reads_ == etcd_reads::linearizable ? "linearizable" : "serializable, so possibly stale") +
                          ", at " + readers + '.',
            .replicas = facts_.members,
            .is_durable = true};
  }

private:
  [[nodiscard]] std::shared_ptr<grpc_channel> open_channel(std::size_t endpoint) const {
    return std::make_shared<grpc_channel>(io_, endpoints_[endpoint], scope_.timeout);
  }

  asio::io_context& io_;
  std::vector<server_address> endpoints_;
  run_scope scope_;
  etcd_reads reads_;
  etcd_facts facts_;  ///< of the first endpoint
  std::optional<std::size_t> leader_;
  std::size_t clients_ = 0;
};

}  // namespace

std::unique_ptr<target> open_etcd(asio::io_context& io, const std::vector<server_address>& endpoints,
                                  const run_scope& scope, etcd_reads reads) {
  return std::make_unique<etcd_target>(io, endpoints, scope, reads);
}

}  // namespace tool::bench
