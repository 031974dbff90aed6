#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>

#include "membership/running_cluster.hpp"

using namespace running;

namespace {

/// Two clusters that know each other.
struct pair {
  explicit pair(asio::io_context& context) : pair{context, quick("a"), quick("b")} {}
  pair(asio::io_context& context, const membership::config& first, const membership::config& second)
      : a{context, first}, b{context, second} {
    b.cluster.add_seed(ready(context, a));
    REQUIRE(
        run_until(context, [&] { return a.count<membership::joined>() == 1 && b.count<membership::joined>() == 1; }));
  }
  node a;
  node b;
};

const membership::message* message_to(const node& n) {
  for (const auto& e : n.kept->events) {
    if (const auto* m = std::get_if<membership::message>(&e)) return m;
  }
  return nullptr;
}

}  // namespace

TEST_CASE("a one-megabyte message is delivered to its addressee only, and the send completes without error",
          "[membership][socket][send]") {
  asio::io_context context;
  pair two{context};
  std::string payload(quick("").message_size_max, 'x');
  for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<char>(i * 7);
  std::optional<std::error_code> done;
  two.a.cluster.async_send(two.b.cluster.id(), "topic", payload, {}, [&](std::error_code error) { done = error; });
  REQUIRE(run_until(context, [&] { return done.has_value() && message_to(two.b) != nullptr; }));
  CHECK_FALSE(*done);
  CHECK(message_to(two.b)->payload == bytes{payload});
  CHECK(message_to(two.b)->origin == two.a.cluster.id());
  CHECK(message_to(two.a) == nullptr);
}

TEST_CASE("the largest message and the largest event that a configuration allows are delivered",
          "[membership][socket][send]") {
  constexpr std::size_t most = std::size_t{64} << 20U;
  constexpr duration limit = 50s;  // the thread sanitizer needs some ten seconds for each
  const auto roomy = [](const char* name) {
    membership::config config = quick(name);
    config.message_size_max = config.messages_bytes_max = most;
    config.event_size_max = config.broadcast_bytes_max = config.events_kept_bytes_max = most;
    return config;
  };
  asio::io_context context;
  pair two{context, roomy("a"), roomy("b")};
  const bytes payload{std::string(most, 'x')};
  std::optional<std::error_code> sent;
  two.a.cluster.async_send(two.b.cluster.id(), "message", payload, {.timeout = limit},
                           [&](std::error_code error) { sent = error; });
  REQUIRE(run_until(context, [&] { return sent.has_value() && message_to(two.b) != nullptr; }, limit));
  CHECK_FALSE(*sent);
  CHECK(message_to(two.b)->payload.size() == most);
  two.a.cluster.async_broadcast("event", payload, [](std::error_code error) { CHECK_FALSE(error); });
  REQUIRE(run_until(context, [&] { return two.b.count<membership::user_event>() == 1; }, limit));
}

TEST_CASE("a best-effort message is delivered, and its send completes without error", "[membership][socket][send]") {
  asio::io_context context;
  pair two{context};
  std::optional<std::error_code> done;
  two.b.cluster.async_send(two.a.cluster.id(), "", "hello", {.delivery = membership::delivery::best_effort},
                           [&](std::error_code error) { done = error; });
  REQUIRE(run_until(context, [&] { return done.has_value() && message_to(two.a) != nullptr; }));
  CHECK_FALSE(*done);
  CHECK(message_to(two.a)->payload.text() == "hello");
}

TEST_CASE("a send that is not possible fails with a defined error", "[membership][socket][send]") {
  asio::io_context context;
  std::vector<std::error_code> errors;
  const auto note = [&](std::error_code error) { errors.push_back(error); };
  SECTION("before async_run") {
    membership::cluster idle{context.get_executor(), quick("idle")};
    idle.async_send({1, 2}, "t", "x", {}, note);
    context.run();
    CHECK(errors == std::vector<std::error_code>{errc::not_running});
  }
  SECTION("to an unknown member, too large, to itself, and after leaving") {
    pair two{context};
    const node_id b = two.b.cluster.id();
    two.a.cluster.async_send({1, 2}, "t", "x", {}, note);
    two.a.cluster.async_send(b, "t", std::string(quick("").message_size_max + 1, 'x'), {}, note);
    two.a.cluster.async_send(two.a.cluster.id(), "t", "x", {}, note);
    REQUIRE(run_until(context, [&] { return errors.size() == 3; }));
    CHECK(errors == std::vector<std::error_code>{errc::unknown_member, errc::too_large, errc::invalid_argument});
    two.a.cluster.async_leave(note);
    two.a.cluster.async_send(b, "t", "x", {}, note);
    REQUIRE(run_until(context, [&] { return errors.size() == 5; }));
    CHECK(std::count(errors.begin(), errors.end(), errc::has_left) == 1);
  }
  SECTION("to a member that crashed") {
    auto two = std::make_unique<pair>(context);
    auto gone = std::make_unique<node>(context, quick("c"));
    gone->cluster.add_seed(two->a.cluster.local_endpoint());
    REQUIRE(run_until(context, [&] { return two->a.count<membership::joined>() == 2; }));
    const node_id c = gone->cluster.id();
    gone.reset();
    two->a.cluster.async_send(c, "t", "x", {}, note);
    REQUIRE(run_until(context, [&] { return errors.size() == 1; }));
    CHECK(errors[0] == errc::unknown_member);  // there was never a connection to it
  }
}

TEST_CASE("a send handler may send another message and destroy the cluster", "[membership][socket][send]") {
  asio::io_context context;
  auto two = std::make_unique<pair>(context);
  const node_id b = two->b.cluster.id();
  std::optional<std::error_code> second;
  two->a.cluster.async_send(b, "t", "one", {}, [&](std::error_code error) {
    CHECK_FALSE(error);
    two->a.cluster.async_send(b, "t", "two", {}, [&](std::error_code last) { second = last; });
    two.reset();
  });
  REQUIRE(run_until(context, [&] { return second.has_value(); }));
  CHECK(*second == asio::error::operation_aborted);
}

TEST_CASE("a cancelled send completes with operation_aborted, but the message is still delivered",
          "[membership][socket][send][cancel]") {
  asio::io_context context;
  pair two{context};
  asio::cancellation_signal stop;
  std::optional<std::error_code> done;
  two.a.cluster.async_send(two.b.cluster.id(), "t", "hello", {},
                           asio::bind_cancellation_slot(stop.slot(), [&](std::error_code error) { done = error; }));
  stop.emit(asio::cancellation_type::total);
  REQUIRE(run_until(context, [&] { return done.has_value() && message_to(two.b) != nullptr; }));
  CHECK(*done == asio::error::operation_aborted);
}

TEST_CASE("a one-megabyte event is delivered in order with small events", "[membership][socket][fetch]") {
  asio::io_context context;
  pair two{context};
  const std::string large(quick("").event_size_max, 'x');
  for (const std::string& payload : {std::string{"first"}, large, std::string{"last"}}) {
    two.a.cluster.async_broadcast("topic", payload, [](std::error_code error) { CHECK_FALSE(error); });
  }
  REQUIRE(run_until(context, [&] { return two.b.count<membership::user_event>() == 3; }));
  std::vector<std::size_t> sizes;
  for (const auto& e : two.b.kept->events) {
    if (const auto* u = std::get_if<membership::user_event>(&e)) sizes.push_back(u->payload.size());
  }
  CHECK(sizes == std::vector<std::size_t>{5, large.size(), 4});
}

TEST_CASE("broadcasts beyond the queue limit wait for space, keep their order, and none is lost",
          "[membership][socket][congestion]") {
  asio::io_context context;
  pair two{context};
  constexpr std::size_t count = 1'000;
  std::size_t accepted = 0;
  for (std::size_t i = 0; i < count; ++i) {
    two.a.cluster.async_broadcast("topic", std::to_string(i), [&](std::error_code error) {
      CHECK_FALSE(error);
      ++accepted;
    });
  }
  // At this point all broadcasts have begun, and no gossip round has freed space yet.
  while (accepted == 0) context.run_one();
  CHECK(accepted < count);
  REQUIRE(run_until(context, [&] { return two.b.count<membership::user_event>() == count; }, 30s));
  CHECK(accepted == count);
  std::size_t next = 0;
  for (const auto& e : two.b.kept->events) {
    if (const auto* u = std::get_if<membership::user_event>(&e)) CHECK(u->payload.text() == std::to_string(next++));
  }
}

TEST_CASE("a waiting broadcast ends when it is cancelled, or when its cluster leaves or is destroyed",
          "[membership][socket][congestion][cancel]") {
  asio::io_context context;
  // Gossip and probes free space in the queue. They are rare here, so that it stays full on a slow machine, too.
  const auto slow = [](membership::config made) {
    made.gossip_interval = made.push_spacing = made.probe_interval = 1min;
    return made;
  };
  auto two = std::make_unique<pair>(context, slow(quick("a")), slow(quick("b")));
  std::vector<std::error_code> ends;
  std::error_code last;
  const auto note = [&](std::error_code error) { ends.push_back(error); };
  for (int i = 0; i < 400; ++i) two->a.cluster.async_broadcast("topic", "x", note);
  SECTION("cancelled") {
    asio::cancellation_signal stop;
    bool stopped = false;
    two->a.cluster.async_broadcast("topic", "never", asio::bind_cancellation_slot(stop.slot(), [&](std::error_code e) {
                                     stopped = true;
                                     last = e;
                                   }));
    stop.emit(asio::cancellation_type::total);
    REQUIRE(run_until(context, [&] { return stopped; }));
    CHECK(last == asio::error::operation_aborted);
  }
  SECTION("leaves") {
    two->a.cluster.async_leave([](std::error_code) {});
    REQUIRE(run_until(context, [&] { return ends.size() == 400; }));
    CHECK(std::count(ends.begin(), ends.end(), errc::has_left) > 0);
  }
  SECTION("destroyed") {
    while (ends.empty()) context.run_one();
    two.reset();
    REQUIRE(run_until(context, [&] { return ends.size() == 400; }));
    CHECK(std::count(ends.begin(), ends.end(), asio::error::operation_aborted) > 0);
  }
}

namespace {

const membership::query* query_to(const node& n) {
  for (const auto& e : n.kept->events) {
    if (const auto* q = std::get_if<membership::query>(&e)) return q;
  }
  return nullptr;
}

/// Collects the answers to a query until the query ends.
struct answers {
  std::vector<std::string> texts;
  std::optional<membership::query_end> end;
  std::optional<std::error_code> error;

  void fetch(membership::cluster& from, std::uint64_t query) {
    from.async_next_answer(query, [this, &from, query](std::error_code failed, membership::query_progress came) {
      if (failed) {
        error = failed;
      } else if (const auto* a = std::get_if<membership::answer>(&came)) {
        texts.emplace_back(a->payload.text().substr(0, 8));
        fetch(from, query);
      } else {
        end = std::get<membership::query_end>(came);
      }
    });
  }
};

}  // namespace

TEST_CASE("a query accepts answers by datagram and by stream, and ends when all members have answered",
          "[membership][socket][query]") {
  asio::io_context context;
  pair two{context};
  std::optional<std::uint64_t> query;
  two.a.cluster.async_query("how", "are you", {}, [&](std::error_code error, std::uint64_t number) {
    REQUIRE_FALSE(error);
    query = number;
  });
  REQUIRE(run_until(context, [&] { return query.has_value() && query_to(two.b) != nullptr; }));
  const bool at_length = GENERATE(true, false);
  const std::string text = at_length ? std::string(50'000, 'x') : "well";
  std::optional<std::error_code> said;
  two.b.cluster.async_answer(*query_to(two.b), text, [&](std::error_code error) { said = error; });
  answers all;
  all.fetch(two.a.cluster, *query);
  REQUIRE(run_until(context, [&] { return all.end.has_value() && said.has_value(); }));
  CHECK_FALSE(*said);
  CHECK(all.texts == std::vector<std::string>{text.substr(0, 8)});
  CHECK(all.end->asked == 1);
  CHECK(all.end->answered == 1);
  // Once its end was fetched, the query no longer exists.
  answers after;
  after.fetch(two.a.cluster, *query);
  REQUIRE(run_until(context, [&] { return after.error.has_value(); }));
  CHECK(*after.error == errc::invalid_argument);
}

TEST_CASE("an unanswered query ends at its timeout, and a dropped query no longer exists",
          "[membership][socket][query]") {
  asio::io_context context;
  pair two{context};
  membership::query_options soon;
  soon.timeout = 300ms;
  std::vector<std::uint64_t> numbers;
  for (int i = 0; i < 2; ++i) {
    two.a.cluster.async_query("how", "", soon, [&](std::error_code error, std::uint64_t number) {
      REQUIRE_FALSE(error);
      numbers.push_back(number);
    });
  }
  REQUIRE(run_until(context, [&] { return numbers.size() == 2; }));
  answers kept;
  answers dropped;
  kept.fetch(two.a.cluster, numbers[0]);
  dropped.fetch(two.a.cluster, numbers[1]);
  two.a.cluster.drop_query(numbers[1]);
  REQUIRE(run_until(context, [&] { return kept.end.has_value() && dropped.error.has_value(); }));
  CHECK(kept.end->answered == 0);
  CHECK(*dropped.error == errc::invalid_argument);
}

TEST_CASE("invalid queries fail with a defined error, and pending ones end with the cluster",
          "[membership][socket][query][cancel]") {
  asio::io_context context;
  std::vector<std::error_code> errors;
  const auto note = [&](std::error_code error, auto&&...) { errors.push_back(error); };
  SECTION("before async_run") {
    membership::cluster idle{context.get_executor(), quick("idle")};
    idle.async_query("t", "x", {}, note);
    idle.async_answer({}, "x", note);
    context.run();
    idle.async_next_answer(1, note);
    context.restart();
    context.run();
    CHECK(errors == std::vector<std::error_code>{errc::not_running, errc::not_running, errc::invalid_argument});
  }
  SECTION("too many queries, and an answer to no query") {
    membership::config config = quick("a");
    config.queries_max = 1;
    node a{context, config};
    ready(context, a);
    a.cluster.async_query("t", "x", {}, note);
    a.cluster.async_query("t", "x", {}, note);  // the end of the first query was not fetched
    a.cluster.async_answer({}, "x", note);
    REQUIRE(run_until(context, [&] { return errors.size() == 3; }));
    CHECK(errors == std::vector<std::error_code>{{}, errc::would_overflow, errc::timed_out});
  }
  SECTION("cancelled, and destroyed in a handler") {
    auto two = std::make_unique<pair>(context);
    asio::cancellation_signal stop;
    two->a.cluster.async_query("t", "x", {}, [&](std::error_code error, std::uint64_t query) {
      REQUIRE_FALSE(error);
      two->a.cluster.async_next_answer(query, asio::bind_cancellation_slot(stop.slot(), note));
      two->a.cluster.async_next_answer(query, note);
      stop.emit(asio::cancellation_type::total);
      two.reset();
    });
    REQUIRE(run_until(context, [&] { return errors.size() == 2; }));
    for (const auto& error : errors) CHECK(error == asio::error::operation_aborted);
  }
}
