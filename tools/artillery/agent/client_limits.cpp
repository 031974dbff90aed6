#include "agent/client_limits.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <string>

#include "artillery/node/types.hpp"
#include "exit_code.hpp"

namespace tool::agent {

namespace {

constexpr rlim_t engine_files_min = 20;  // RocksDB takes no fewer

std::string warn_of_few_files(rlim_t limit, std::size_t engines, rlim_t of_each) {
  constexpr rlim_t few = 64;
  if (engines == 0 || of_each >= few) return {};
  return "the limit of " + std::to_string(limit) + " open files leaves " + std::to_string(of_each) +
         " to each RocksDB engine of this agent (up to " + std::to_string(engines) + "). " +
         (of_each < engine_files_min ? "Its replicas can fail for lack of files"
                                     : "With more table files than that, reads become slow") +
         ". Raise the limit (ulimit -Hn)";
}

}  // namespace

client_limits make_room_for_clients(bool has_redis, std::size_t threads, std::size_t commands_max,
                                    std::size_t engines) {
  // Clients leave this many open files to the node, or half of all, if that is less.
  constexpr rlim_t files_of_node = 2048;
  constexpr rlim_t wanted = client_limits::wanted;
  const rlim_t of_threads = 3 * (threads - 1);  // for the event loop of each further one
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return {wanted, wanted, commands_max};
  const rlim_t engines_want = engines * client_limits::engine_files_wanted;
  const rlim_t needed = (has_redis ? 2 : 1) * wanted + files_of_node + engines_want + of_threads + commands_max;
  const rlimit raised{std::clamp(needed, files.rlim_cur, files.rlim_max), files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  if (of_threads > files.rlim_cur / 2)
    throw failure{exit_code::failed, std::to_string(threads) + " threads need a limit of at least " +
                                         std::to_string(2 * of_threads) + " open files, but it is " +
                                         std::to_string(files.rlim_cur) +
                                         ". Raise it (ulimit -Hn), or lower --threads"};
  const rlim_t left = files.rlim_cur - of_threads;
  const rlim_t of_node = std::min(files_of_node, left / 2);
  // Engines get half of the node's files, and then up to a quarter of the clients'.
  const rlim_t from_clients = std::min(engines_want - std::min(engines_want, of_node / 2), (left - of_node) / 4);
  const rlim_t of_each_engine = (of_node / 2 + from_clients) / std::max<rlim_t>(engines, 1);
  const rlim_t room = left - of_node - from_clients;
  const rlim_t of_redis = has_redis ? std::min(wanted, room) : 0;
  // Commands get half of the node's files, and then those that the replica does not need for its minimum.
  const rlim_t replica_min = artillery::node_config{}.clients_max;
  const rlim_t from_node = std::min<rlim_t>(commands_max, of_node / 2);
  const rlim_t rest = room - of_redis;
  const rlim_t from_rest = std::min<rlim_t>(commands_max - from_node, rest - std::min(rest, replica_min));
  return {of_redis, std::clamp(rest - from_rest, replica_min, wanted), from_node + from_rest,
          std::max(of_each_engine, engine_files_min), warn_of_few_files(files.rlim_cur, engines, of_each_engine)};
}

}  // namespace tool::agent
