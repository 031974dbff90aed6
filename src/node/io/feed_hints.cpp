#include "artillery/detail/event_feed.hpp"
#include "artillery/node/forward_hints.hpp"
#include "node/peer_hints.hpp"

namespace artillery {

void forward_hint(const membership::event& what, replication::replica& replica) {
  if (const auto hint = detail::hint_of(what)) replica.hint(hint->about, hint->what);
}

namespace detail {

void start_forward_hints(membership::cluster& cluster, replication::replica& replica,
                         completion<void(std::error_code)> done) {
  feed<membership::event>(
      cluster, [&replica](const membership::event& what) { forward_hint(what, replica); }, std::move(done));
}

}  // namespace detail
}  // namespace artillery
