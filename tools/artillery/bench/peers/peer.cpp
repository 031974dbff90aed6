#include "bench/peers/peer.hpp"

#include "bench/peers/etcd_target.hpp"
#include "bench/peers/peer_url.hpp"
#include "bench/peers/redis_target.hpp"
#include "exit_code.hpp"

namespace tool::bench {

std::unique_ptr<target> open_peer(asio::io_context& io, const peer_options& options, const run_scope& scope,
                                  const artillery::replication::consistency& level) {
  const peer_url url = parse_peer_url(options.address);
  if (url.protocol == peer_protocol::redis) return open_redis(io, url.servers.front(), scope, options);
  if (options.wait != redis_wait::automatic)
    throw failure{exit_code::wrong_use, "--redis-wait: does not apply to etcd: leave the option out"};
  // A serializable read has no bound on its staleness, so the bounded levels need linearizable reads.
  const bool is_eventual = level.what() == artillery::replication::consistency::kind::eventual;
  return open_etcd(io, url.servers, scope, is_eventual ? etcd_reads::serializable : etcd_reads::linearizable);
}

std::string peer_arguments(const peer_options& options) {
  if (options.address.empty()) return {};
  const std::string quote = options.address.find('[') == std::string::npos ? "" : "'";
  std::string words = " --target " + quote + options.address + quote;
  if (options.wait != redis_wait::automatic)
    words.append(" --redis-wait ").append(redis_wait_names.at(static_cast<std::size_t>(options.wait)));
  return options.allows_eviction ? words + " --allow-eviction" : words;
}

}  // namespace tool::bench
