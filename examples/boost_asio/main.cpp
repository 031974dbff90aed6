// A program with Boost.Asio. artillery stays in settings.cpp, and results come back to this file's io_context.
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <iostream>

#include "settings.hpp"

/// Returns a handler that calls `next` in `context`. The context keeps running until then.
static settings::handler in(boost::asio::io_context& context, settings::handler next) {
  return [work = boost::asio::make_work_guard(context), next = std::move(next)](std::error_code error,
                                                                                std::string value) mutable {
    boost::asio::post(work.get_executor(), [next, error, value = std::move(value)] { next(error, value); });
    work.reset();
  };
}

int main() {
  boost::asio::io_context context;
  settings shared;  // ends before the context, to which its handlers refer
  std::string limit;

  const auto on_read = [&](std::error_code error, const std::string& value) {
    std::cout << "limit: " << (error ? error.message() : value) << '\n';
    limit = value;
  };
  const auto on_written = [&](std::error_code error, const std::string& /*value*/) {
    if (error) return on_read(error, {});
    shared.read("limit", in(context, on_read));
  };
  shared.put("limit", "100", in(context, on_written));
  context.run();
  return limit == "100" ? 0 : 1;
}
