#pragma once

#include "admin/control/lock_times.hpp"
#include "admin/control/message.hpp"
#include "admin/control/peer.hpp"
#include "admin/control/reply.hpp"
#include "admin/control/transaction_words.hpp"

namespace tool::control {

// The client shares the definitions of the protocol with the server.
using namespace artillery::admin::control;  // NOLINT(google-build-using-namespace)

}  // namespace tool::control
