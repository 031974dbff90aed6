#pragma once

#include "artillery/node.hpp"
#include "c/io/node_host.hpp"
#include "c/session_request.hpp"

namespace artillery::c_api {

/// Opens a session, and takes its lock if the request has one. Continues through outages, up to the request's timeout.
/// After a success, the host's table has the session under the number of `call`. Otherwise the session is closed.
void open_session(node& at, node_host::operation& call, const session_request& request);

}  // namespace artillery::c_api
