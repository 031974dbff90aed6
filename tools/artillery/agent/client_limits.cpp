#include "agent/client_limits.hpp"

#include <sys/resource.h>

#include <algorithm>

#include "artillery/node/types.hpp"

namespace tool::agent {

client_limits make_room_for_clients(bool has_redis) {
  // Clients leave this many open files to the node, or half of all, if that is less.
  constexpr rlim_t files_of_node = 2048;
  constexpr rlim_t wanted = client_limits::wanted;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return {wanted, wanted};
  const rlim_t needed = (has_redis ? 2 : 1) * wanted + files_of_node;
  const rlimit raised{std::clamp(needed, files.rlim_cur, files.rlim_max), files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  const rlim_t room = files.rlim_cur - std::min(files_of_node, files.rlim_cur / 2);
  const rlim_t of_redis = has_redis ? std::min(wanted, room) : 0;
  return {of_redis, std::clamp<rlim_t>(room - of_redis, artillery::node_config{}.clients_max, wanted)};
}

}  // namespace tool::agent
