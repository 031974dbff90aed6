#include "artillery/detail/task.hpp"

#include <asio/dispatch.hpp>
#include <asio/post.hpp>
#include <utility>

namespace artillery {

void detail::post_task(const asio::any_io_executor& executor, task what) {
  asio::post(executor, std::move(what));
}

void detail::dispatch_task(const asio::any_io_executor& executor, task what) {
  asio::dispatch(executor, std::move(what));
}

}  // namespace artillery
