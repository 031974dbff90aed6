#include "admin/control/dispatcher.hpp"

#include <string>

#include "admin/control/reply.hpp"
#include "admin/requests/request_fields.hpp"

namespace artillery::admin {

void dispatcher::handle(const control::message& request, const reply_handler& done) const {
  try {
    const std::string name = text_field(request.head, "op");
    for (const auto& [operation, call] : handlers_) {
      if (operation == name) return call(request, done);
    }
    throw bad_field{
        "'op' must be one of members, tags, join, advertise, forget, leave, status, metrics, can_stop, event, send, "
        "query, answer, watch, get, put, cas, del, txn, read, scan, count, del_range, changes, lock, put_stream, "
        "get_stream, limits, backup, chain, drain, authority, key, group_event, state_write, state_get, state_list, "
        "state_watch, state_write_ttl, wait_synced, chain_restore, resize, wait_settled, "
        "state_maps, owners, owners_watch, log_entry, log_skip, reload and monitor"};
  } catch (const bad_field& wrong) {
    done(control::error_reply(control::bad_request, wrong.what()), std::nullopt);
  }
}

bool dispatcher::accepts(std::string_view operation) const noexcept {
  return has_started_ || operation == "status" || operation == "watch" || operation == "monitor" ||
         operation == "leave";
}

void dispatcher::node_started() {
  has_started_ = true;
  for (const auto& retry : std::exchange(waiting_, {})) retry();
}

}  // namespace artillery::admin
