#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/strand.hpp>

#include "artillery/detail/task.hpp"
#include "net/inner_executor.hpp"

namespace artillery::net {

/// Runs the handlers of one object, one at a time.
using strand = asio::strand<inner_executor>;

/// Like `asio::dispatch`, but compiled once.
void dispatch_task(const strand& executor, detail::task what);

}  // namespace artillery::net
