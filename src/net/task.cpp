#include "artillery/detail/task.hpp"

#include <asio/dispatch.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <typeinfo>
#include <utility>

namespace artillery {

void detail::post_task(const asio::any_io_executor& executor, task what) {
#ifndef ASIO_NO_TYPEID
  // The usual executor needs no indirect calls, and one allocation less.
  using plain = asio::io_context::executor_type;
  if (executor.target_type() == typeid(plain)) return asio::post(*executor.target<plain>(), std::move(what));
#endif
  asio::post(executor, std::move(what));
}

void detail::dispatch_task(const asio::any_io_executor& executor, task what) {
  asio::dispatch(executor, std::move(what));
}

}  // namespace artillery
