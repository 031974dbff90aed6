#pragma once

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <type_traits>
#include <utility>

#include "artillery/detail/async.hpp"

namespace artillery::detail {

/// Returns the handler for an operation of a part that carries out an operation of the user. It passes the results on
/// to the user, and the user's slot cancels it.
template <class... Args>
[[nodiscard]] auto forwarding(completion<void(Args...)> to) {
  const asio::cancellation_slot slot = to.slot();
  return asio::bind_cancellation_slot(
      slot, [to = std::move(to)](std::decay_t<Args>... results) mutable { to(std::move(results)...); });
}

}  // namespace artillery::detail
