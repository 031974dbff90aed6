#include "artillery/detail/task.hpp"

#include <asio/dispatch.hpp>
#include <asio/post.hpp>
#include <utility>

#include "net/strand.hpp"

namespace artillery {

void detail::post_task(const asio::any_io_executor& executor, task what) {
  asio::post(executor, std::move(what));
}

void detail::dispatch_task(const asio::any_io_executor& executor, task what) {
  asio::dispatch(executor, std::move(what));
}

void net::dispatch_task(const strand& executor, detail::task what) {
  asio::dispatch(executor, std::move(what));
}

}  // namespace artillery
