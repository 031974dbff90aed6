// A strand behaves the same over every kind of executor, although it has a short way for that of an io_context.
#include "net/strand.hpp"

#include <asio/dispatch.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/strand.hpp>
#include <asio/thread_pool.hpp>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "catch.hpp"

namespace {

using artillery::net::strand;

enum class kind_of_executor { plain, users_strand };

asio::any_io_executor executor_of(asio::io_context& context, kind_of_executor kind) {
  if (kind == kind_of_executor::plain) return context.get_executor();
  return asio::make_strand(context);
}

/// Calls `before_post` each time, which may throw or wait.
struct hooked_executor {
  template <class Function>
  void execute(Function function) const {
    (*before_post)();
    asio::post(*context, std::move(function));
  }
  [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*property*/) const { return *context; }
  static constexpr auto query(asio::execution::blocking_t /*property*/) { return asio::execution::blocking_t::never; }
  bool operator==(const hooked_executor&) const noexcept = default;

  asio::io_context* context;
  const std::function<void()>* before_post;
};

/// Calls a function when its context shuts down: after the services that were added later, and before the scheduler.
struct shutdown_hook final : asio::execution_context::service {
  static inline const asio::execution_context::id id;

  explicit shutdown_hook(asio::execution_context& owner) : asio::execution_context::service{owner} {}
  // Newer versions of Asio shut the services of an `io_context` down twice.
  void shutdown() override {
    if (const auto once = std::exchange(function, nullptr)) once();
  }

  std::function<void()> function;
};

bool drops_handlers(const strand& target) {
  const auto owned = std::make_shared<int>();
  asio::post(target, [owned] {});
  return owned.use_count() == 1;
}

}  // namespace

TEST_CASE("a strand returns the executor that it was given", "[net][strand]") {
  asio::io_context context;
  const auto given = executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand));
  const strand here{given};

  CHECK(here.user_executor() == given);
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

TEST_CASE("objects share a strand only on request", "[net][strand]") {
  asio::io_context context;
  const strand here{context.get_executor()};

  CHECK((strand{here.for_sharing()} == here));
  CHECK(strand{here.for_sharing()}.user_executor() == here.user_executor());
  CHECK_FALSE((strand{asio::any_io_executor{here}} == here));
}

TEST_CASE("hand-overs follow the handlers of their turn, before the event loop continues", "[net][strand]") {
  asio::io_context context;
  const strand here{executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand))};
  std::string order;

  hand_over(here, [&] {
    asio::post(here.user_executor(), [&] { order += " user"; });
    asio::post(here, [&] { order += " posted"; });
    hand_over(here, [&] { order += " one"; });
    asio::post(asio::any_io_executor{here.handing_over()}, [&] { order += " two"; });
    order += "first";
  });
  asio::post(here, [&] { order += " second"; });

  context.run_one();
  CHECK(order == "first second one two");
  context.run();
  CHECK(order == "first second one two user posted");
}

TEST_CASE("endless hand-overs do not starve other handlers", "[net][strand]") {
  asio::io_context context;
  const strand here{context.get_executor()};
  int rounds = 0;
  bool is_stopped = false;
  const std::function<void()> again = [&] {
    if (!is_stopped && ++rounds < 1000) hand_over(here, again);
  };

  asio::post(here, again);
  asio::post(context, [&] { asio::post(here, [&] { is_stopped = true; }); });
  context.run();

  CHECK(rounds == 1 + strand::hand_over_rounds_max);
}

TEST_CASE("calls that are submitted together precede their hand-overs", "[net][strand]") {
  asio::io_context context;
  const strand here{executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand))};
  std::string order;
  const auto call = [&] {
    if (order.empty()) hand_over(here, [&] { order += "send"; });
    order += "call ";
  };

  asio::post(here.user_executor(), [&] {
    for (int i = 0; i < 3; ++i) dispatch_task(here, artillery::detail::task::of(call));
  });
  context.run();

  CHECK(order == "call call call send");
}

TEST_CASE("an expected call runs in the same pass as the handler that makes it", "[net][strand]") {
  asio::io_context context;
  const strand here{context.get_executor()};
  std::string order;

  asio::post(here, [&] {
    here.expect_calls();
    asio::post(context, [&] {
      asio::post(context, [&] { order += ", next pass"; });
      hand_over(here, [&] { order += "call"; });
    });
  });
  context.run();

  CHECK(order == "call, next pass");
}

TEST_CASE("a strand continues in order after a handler throws", "[net][strand]") {
  asio::io_context context;
  const strand here{executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand))};
  std::string order;

  asio::post(context, [&] {
    asio::dispatch(here, [&] {
      hand_over(here, [&] {
        hand_over(here, [&] { order += " two"; });
        throw std::runtime_error{"of a handler"};
      });
      hand_over(here, [&] { order += "one"; });
    });
  });

  CHECK_THROWS_AS(context.run(), std::runtime_error);
  CHECK_FALSE(here.running_in_this_thread());
  context.run();
  CHECK(order == "one two");
}

TEST_CASE("a strand keeps its handlers if it cannot schedule a turn", "[net][strand]") {
  asio::io_context context;
  bool is_full = false;
  const std::function<void()> allocate = [&] {
    if (is_full) throw std::bad_alloc{};
  };
  const strand here{asio::any_io_executor{hooked_executor{&context, &allocate}}};
  std::string order;
  asio::post(here, [&] {
    asio::post(here, [&] { order += "kept"; });
    is_full = true;
  });
  CHECK_THROWS_AS(context.run(), std::bad_alloc);

  is_full = false;
  context.restart();
  asio::post(here, [&] { order += " next"; });
  context.run();

  CHECK(order == "kept next");
}

TEST_CASE("a context that is destroyed frees the handlers that own their strand", "[net][strand]") {
  const auto owned = std::make_shared<int>();
  {
    asio::io_context context;
    const strand here{executor_of(context, GENERATE(kind_of_executor::plain, kind_of_executor::users_strand))};
    const std::shared_ptr<void> posts_at_end{nullptr, [here, owned](void*) { asio::post(here, [here, owned] {}); }};
    dispatch_task(here, artillery::detail::task::of([&] { hand_over(here, [here, owned] {}); }));
    context.run_one();
    asio::post(here, [posts_at_end] {});
  }

  CHECK(owned.use_count() == 1);
}

TEST_CASE("a context that is destroyed first lets the post of another thread finish", "[net][strand]") {
  std::atomic<bool> is_posting{false};
  bool has_overlapped = false;
  std::function<void()> await_shutdown;
  std::thread poster;
  {
    asio::io_context context;
    asio::use_service<shutdown_hook>(static_cast<asio::execution_context&>(context)).function = [&] {
      has_overlapped = is_posting;
      poster.join();
      await_shutdown = nullptr;
    };
    await_shutdown = [&is_posting, probe = strand{context.get_executor()}] {
      is_posting = true;
      while (!drops_handlers(probe)) std::this_thread::yield();
      is_posting = false;
    };
    const strand here{asio::any_io_executor{hooked_executor{&context, &await_shutdown}}};
    poster = std::thread{[here] { asio::post(here, [] {}); }};
    while (!is_posting) std::this_thread::yield();
  }
  CHECK_FALSE(has_overlapped);
}

TEST_CASE("hand-overs and posts from several threads never overlap", "[net][strand]") {
  constexpr int handlers = 2000;
  asio::io_context context;
  const strand here{context.get_executor()};
  int count = 0;
  const auto twice = [&] {
    hand_over(here, [&] { ++count; });
    ++count;
  };
  for (int i = 0; i < handlers; ++i) {
    asio::post(context, [&] {
      asio::dispatch(asio::prefer(here, asio::execution::outstanding_work.tracked), twice);
      hand_over(here, twice);
    });
  }

  asio::thread_pool pool{3};
  for (int i = 0; i < 3; ++i) asio::post(pool, [&] { context.run(); });
  pool.join();

  CHECK(count == 4 * handlers);
}
