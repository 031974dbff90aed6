// A strand behaves the same over every kind of executor, although it has a short way for that of an io_context.
#include "net/inner_executor.hpp"

#include <asio/dispatch.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/strand.hpp>
#include <asio/thread_pool.hpp>
#include <optional>
#include <string>

#include "catch.hpp"
#include "net/strand.hpp"

namespace {

using artillery::net::strand;

enum class kind_of_executor { plain, users_strand };

asio::any_io_executor executor_of(asio::io_context& context, kind_of_executor kind) {
  if (kind == kind_of_executor::plain) return context.get_executor();
  return asio::make_strand(context);
}

}  // namespace

TEST_CASE("a strand returns the executor that it was given", "[net][strand]") {
  asio::io_context context;
  const auto given = executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand));
  const strand here{given};

  CHECK(here.get_inner_executor().given() == given);
  CHECK(&asio::query(here, asio::execution::context) == &context);
}

TEST_CASE("a posted handler runs after the current one, and a dispatched one at once", "[net][strand]") {
  asio::io_context context;
  const auto given = executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand));
  const strand posted_to{given};
  const strand dispatched_to{given};
  std::string order;

  asio::post(given, [&] {
    asio::post(posted_to, [&] { order += " posted"; });
    asio::dispatch(dispatched_to, [&] { order += "dispatched"; });
    order += " end";
  });
  context.run();

  CHECK(order == "dispatched end posted");
}

TEST_CASE("the handlers of a strand run within the user's own strand", "[net][strand]") {
  asio::io_context context;
  const auto own = asio::make_strand(context);
  bool is_within = false;

  asio::post(strand{asio::any_io_executor{own}}, [&] { is_within = own.running_in_this_thread(); });
  context.run();

  CHECK(is_within);
}

TEST_CASE("work that is counted on a strand keeps its context running", "[net][strand]") {
  asio::io_context context;
  const strand here{executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand))};
  std::optional work{asio::prefer(here, asio::execution::outstanding_work.tracked)};

  context.poll();
  CHECK_FALSE(context.stopped());

  const strand without_work = asio::prefer(*work, asio::execution::outstanding_work.untracked);
  work.reset();
  context.poll();
  CHECK(context.stopped());
}

TEST_CASE("a strand over a pool of threads runs one handler at a time", "[net][strand]") {
  constexpr int handlers = 2000;
  asio::thread_pool pool{3};
  const strand here{asio::any_io_executor{pool.get_executor()}};
  int count = 0;

  for (int i = 0; i < handlers; ++i) asio::post(pool, [&] { asio::dispatch(here, [&] { ++count; }); });
  pool.join();

  CHECK(count == handlers);
}
