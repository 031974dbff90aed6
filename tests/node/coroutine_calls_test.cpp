// Tests each asynchronous call in a `co_await` whose arguments are temporaries.
#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <deque>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "artillery/discovery.hpp"
#include "artillery/membership.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "catch.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using asio::use_awaitable;
using task = asio::awaitable<void>;

namespace {

/// Long enough to need memory on the heap.
const std::string text(100, 'x');
const std::vector<node_id> ids(100, node_id{1, 2});
const membership::tag_map tags{{text, text}};

/// Coroutines with one call each. Calls that are pending when their object is destroyed end with an error.
class calls {
public:
  void add(std::function<task()> call) {
    calls_.push_back(std::move(call));
    asio::co_spawn(io, calls_.back(), [this](const std::exception_ptr&) { ++ended_; });
  }
  template <class Object>
  void end_with(std::optional<Object>& object) {
    io.poll();
    object.reset();
    io.restart();
    io.run();
    CHECK(ended_ == calls_.size());
  }

  asio::io_context io;

private:
  std::deque<std::function<task()>> calls_;
  std::size_t ended_ = 0;
};

}  // namespace

TEST_CASE("cluster calls accept temporary arguments in a co_await", "[coroutines]") {
  calls all;
  std::optional<membership::cluster> it;
  it.emplace(all.io.get_executor(), membership::config::local());
  all.add([&]() -> task { co_await it->async_run(use_awaitable); });
  all.add([&]() -> task { co_await it->async_ready(use_awaitable); });
  all.add([&]() -> task { co_await it->async_next_event(use_awaitable); });
  all.add([&]() -> task { co_await it->async_join(use_awaitable); });
  all.add([&]() -> task { co_await it->async_broadcast(text, text, use_awaitable); });
  all.add([&]() -> task { co_await it->shared_state().async_put(text, text, use_awaitable); });
  all.add([&]() -> task { co_await it->shared_state().async_erase(text, use_awaitable); });
  all.add([&]() -> task { co_await it->shared_state().async_write({}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_broadcast_to(tags, text, text, use_awaitable); });
  all.add([&]() -> task {
    co_await it->async_owners_changed(it->owners(text).size() + it->owners(text, 2, {.tags = tags}).size(),
                                      use_awaitable);
  });
  all.add([&]() -> task { co_await it->async_send({1, 2}, text, text, {}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_query(text, text, {}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_query(text, text, {.members = ids}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_query(text, text, {.tags = tags, .timeout = 1s}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_query(text, text, {tags, ids, 1s}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_next_answer(1, use_awaitable); });
  all.add([&]() -> task { co_await it->async_answer({}, text, use_awaitable); });
  all.add([&]() -> task { co_await it->async_leave(text, use_awaitable); });
  all.end_with(it);
}

TEST_CASE("query options can be a variable, a braced initializer or a value of a convertible type", "[coroutines]") {
  struct mine {
    operator membership::query_options() const { return {tags, ids, 1s}; }  // NOLINT(google-explicit-constructor)
  };
  asio::io_context io;
  membership::cluster it{io.get_executor(), membership::config::local()};
  const auto nobody = [](std::error_code error, std::uint64_t) { CHECK(error == errc::not_running); };
  membership::query_options named{.tags = tags, .members = ids};
  it.async_query("t", "", named, nobody);
  it.async_query("t", "", std::as_const(named), nobody);
  it.async_query("t", "", std::move(named), nobody);
  it.async_query("t", "", membership::query_options{.members = ids}, nobody);
  it.async_query("t", "", mine{}, nobody);
  it.async_query("t", "", {.tags = {{"role", "db"}, {"zone", "a"}}, .members = {{1, 2}, {3, 4}}}, nobody);
  io.run();
}

TEST_CASE("replica, authority and client calls accept temporary arguments in a co_await", "[coroutines]") {
  using namespace replication;
  const std::vector<member> replicas{{{{0, 1}, 1}, endpoint::v4(127, 0, 0, 1, 9)}};
  SECTION("a replica") {
    calls all;
    std::optional<replica> it;
    it.emplace(all.io.get_executor(), replica_config{});
    all.add([&]() -> task { co_await it->async_adopt({.chain = 1, .epoch = 7, .replicas = replicas}, use_awaitable); });
    all.add([&]() -> task { co_await it->async_adopt(first_view(1, replicas), use_awaitable); });
    all.add([&]() -> task { co_await it->async_read(text, strong, {}, 1s, use_awaitable); });
    all.add([&]() -> task { co_await it->async_change({view_change::kind::add, {0, 2}}, use_awaitable); });
    all.add([&]() -> task { co_await it->async_next_event(use_awaitable); });
    all.add([&]() -> task { co_await it->async_run(use_awaitable); });
    all.end_with(it);
  }
  SECTION("an authority") {
    calls all;
    std::optional<quorum_authority> it;
    it.emplace(all.io.get_executor(), quorum_config{});
    all.add([&]() -> task { co_await it->async_run(use_awaitable); });
    all.add([&]() -> task { co_await it->async_ready(use_awaitable); });
    all.add([&]() -> task { co_await it->async_next_event(use_awaitable); });
    all.add([&]() -> task { co_await it->async_found({.chain = 1, .epoch = 1, .replicas = replicas}, use_awaitable); });
    all.add([&]() -> task { co_await it->async_force({.replicas = replicas}, {{0, 1}, 1}, {}, use_awaitable); });
    all.end_with(it);
  }
  SECTION("a client") {
    calls all;
    std::optional<client> it;
    it.emplace(all.io.get_executor(), client_config{});
    const write_options soon{1s};
    all.add([&]() -> task { co_await it->async_run(use_awaitable); });
    all.add([&]() -> task { co_await it->async_read(text, strong, read_options{1s}, use_awaitable); });
    all.add([&]() -> task { co_await it->async_put(text, text, soon, use_awaitable); });
    all.add([&]() -> task { co_await it->async_put_if_absent(text, text, soon, use_awaitable); });
    all.add([&]() -> task { co_await it->async_compare_and_swap(text, {1, 1}, text, soon, use_awaitable); });
    all.add([&]() -> task { co_await it->async_erase(text, soon, use_awaitable); });
    all.add([&]() -> task { co_await it->async_write({write::kind::put, text, text}, soon, use_awaitable); });
    all.add([&]() -> task { co_await it->async_write(write::erase(text), use_awaitable); });
    all.end_with(it);
  }
}

TEST_CASE("node calls accept temporary arguments in a co_await", "[coroutines]") {
  calls all;
  std::optional<node> it;
  it.emplace(all.io.get_executor(), node_config{});
  const call_options soon{1s};
  all.add([&]() -> task { co_await it->async_next_event(use_awaitable); });
  all.add([&]() -> task { co_await it->async_broadcast(text, text, use_awaitable); });
  all.add([&]() -> task { co_await it->async_broadcast_to(tags, text, text, use_awaitable); });
  all.add([&]() -> task {
    co_await it->async_owners_changed(it->owners(text).size() + it->owners(text, 2, {.tags = tags}).size(),
                                      use_awaitable);
  });
  all.add([&]() -> task { co_await it->async_send({1, 2}, text, text, {}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_query(text, text, {.tags = tags, .members = ids}, use_awaitable); });
  all.add([&]() -> task { co_await it->async_next_answer(1, use_awaitable); });
  all.add([&]() -> task { co_await it->async_answer({}, text, use_awaitable); });
  all.add([&]() -> task { co_await it->async_read(text, replication::strong, soon, use_awaitable); });
  all.add([&]() -> task { co_await it->async_put(text, text, soon, use_awaitable); });
  all.add([&]() -> task { co_await it->async_compare_and_swap(text, {1, 1}, text, soon, use_awaitable); });
  all.add([&]() -> task { co_await it->async_erase(text, soon, use_awaitable); });
  all.add([&]() -> task { co_await it->async_change_chain(replication::view_change::repair(), soon, use_awaitable); });
  all.add([&]() -> task { co_await it->async_force_chain(use_awaitable); });
  all.add([&]() -> task { co_await it->async_leave(text, leave_options{1s}, use_awaitable); });
  all.end_with(it);
}

TEST_CASE("beacon calls accept temporary arguments in a co_await", "[coroutines]") {
  calls all;
  std::optional<discovery::beacon> it;
  it.emplace(all.io.get_executor(), discovery::config{});
  all.add([&]() -> task { co_await it->async_next_event(use_awaitable); });
  all.add([&]() -> task { co_await it->async_seek(text, 1s, use_awaitable); });
  all.add([&]() -> task { co_await it->async_withdraw({1, 2}, use_awaitable); });
  all.end_with(it);
}
