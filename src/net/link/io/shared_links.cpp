#include "net/link/io/shared_links.hpp"

namespace artillery::net {

void shared_links::access::wake() const {
  set().take_changed(owner_.changed_);
  for (const channel_id& each : owner_.changed_) {
    const auto found = owner_.streams_.find(each);
    if (found != owner_.streams_.end()) found->second.strand->post(found->second.run);
  }
  if (!set().needs_flush() || owner_.is_flush_posted_) return;
  // The flush follows all handlers that are ready now, so their frames share a write.
  owner_.flusher_.strand->post(owner_.flusher_.run);
  owner_.is_flush_posted_ = true;
}

void shared_links::access::flush(time_point now, network_effects& out) const {
  owner_.is_flush_posted_ = false;
  set().flush(now, out);
}

}  // namespace artillery::net
