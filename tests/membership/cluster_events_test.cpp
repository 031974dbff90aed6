// Tests what an application receives that is slow to fetch events, and which address and name a cluster announces.
#include "membership/io/query_streams.hpp"
#include "membership/running_cluster.hpp"

using namespace running;

namespace {

std::uint64_t figure_of(const membership::cluster& of, std::string_view wanted) {
  std::uint64_t result = 0;
  of.metrics([&](std::string_view name, std::uint64_t value) {
    if (name == wanted) result = value;
  });
  return result;
}

}  // namespace

TEST_CASE("a full event queue drops new events, and an overflow event reports their place and number",
          "[membership][socket][overflow]") {
  asio::io_context context;
  membership::config config = quick("slow");
  config.event_queue_max = 4;
  membership::cluster slow{context.get_executor(), config};
  node talker{context, quick("talker")};
  slow.async_run([](std::error_code) {});
  slow.add_seed(ready(context, talker));
  REQUIRE(run_until(context, [&] { return slow.members().size() == 2; }));
  constexpr std::uint64_t said = 20;
  for (std::uint64_t i = 1; i <= said; ++i) {
    talker.cluster.async_broadcast("t", std::to_string(i), [](std::error_code error) { CHECK_FALSE(error); });
  }
  REQUIRE(run_until(context, [&] { return figure_of(slow, "membership.events_received") == said; }));

  std::vector<membership::event> events;
  std::function<void()> fetch = [&] {
    slow.async_next_event([&](std::error_code error, membership::event event) {
      if (error) return;
      events.push_back(std::move(event));
      fetch();
    });
  };
  fetch();
  const auto ends_with_marker = [&] {
    return !events.empty() && std::holds_alternative<membership::overflow>(events.back());
  };
  REQUIRE(run_until(context, ends_with_marker));
  // The queue keeps the oldest events: `joined` and the first broadcasts. The marker takes the place of the others.
  REQUIRE(events.size() == config.event_queue_max + 1);
  CHECK(std::get<membership::overflow>(events.back()).lost == said + 1 - config.event_queue_max);
  CHECK(std::get<membership::user_event>(events[3]).payload.text() == "3");
  // Later events are delivered again.
  talker.cluster.async_broadcast("t", "later", [](std::error_code) {});
  REQUIRE(run_until(context, [&] { return std::holds_alternative<membership::user_event>(events.back()); }));
  CHECK(std::get<membership::user_event>(events.back()).payload.text() == "later");
  CHECK(slow.members().size() == 2);  // the list of members is still complete
}

TEST_CASE("payloads beyond event_queue_bytes_max are dropped and counted, also for a subscription",
          "[membership][socket][overflow]") {
  asio::io_context context;
  membership::config config = quick("slow");
  config.event_queue_bytes_max = 250;
  membership::cluster slow{context.get_executor(), config};
  auto subscribed = slow.subscribe("subscribed");
  node talker{context, quick("talker")};
  slow.async_run([](std::error_code) {});
  slow.add_seed(ready(context, talker));
  REQUIRE(run_until(context, [&] { return slow.members().size() == 2; }));
  const std::string topic = GENERATE("plain", "subscribed");
  std::uint64_t sent = 0;
  const auto send = [&](const std::vector<std::size_t>& sizes) {
    for (const std::size_t size : sizes)
      talker.cluster.async_broadcast(topic, std::string(size, 'x'), [](std::error_code) {});
    sent += sizes.size();
    REQUIRE(run_until(context, [&] { return figure_of(slow, "membership.events_received") == sent; }));
  };
  const auto fetch = [&](std::size_t count) {
    std::vector<std::string> got;
    while (got.size() < count) {
      const auto next = std::make_shared<std::optional<membership::event>>();
      const auto take = [next](std::error_code, membership::event event) { *next = std::move(event); };
      topic == "plain" ? slow.async_next_event(take) : subscribed.async_next(take);
      REQUIRE(run_until(context, [&] { return next->has_value(); }));
      if (const auto* e = std::get_if<membership::user_event>(&**next))
        got.push_back(std::to_string(e->payload.size()));
      if (const auto* o = std::get_if<membership::overflow>(&**next)) got.push_back("lost " + std::to_string(o->lost));
    }
    return got;
  };
  send({100, 100, 100, 100, 50});
  CHECK(fetch(4) == std::vector<std::string>{"100", "100", "lost 2", "50"});
  send({300, 1});
  CHECK(fetch(2) == std::vector<std::string>{"300", "lost 1"});
}

TEST_CASE("answers that are not fetched are dropped beyond the limit, and the end of the query counts them",
          "[membership][overflow]") {
  asio::io_context context;
  membership::query_streams streams{250};
  for (std::uint64_t query = 1; query <= 2; ++query) {  // the first one frees its bytes
    REQUIRE(streams.open(query, "topic", 1));
    for (int i = 0; i < 5; ++i) streams.push({query, membership::answer{{}, bytes{std::string(100, 'x')}}});
    streams.push({query, membership::query_end{5, 5, 5}});
    std::vector<membership::query_progress> got;
    const auto take = [&](std::error_code, membership::query_progress what) { got.push_back(std::move(what)); };
    for (int i = 0; i < 3; ++i) streams.read(query, {take, context.get_executor()});
    context.restart();
    context.poll();
    REQUIRE(got.size() == 3);
    CHECK(std::get<membership::query_end>(got.back()).lost == 3);
  }
}

TEST_CASE("a node announces config.advertise, with the bound port, instead of its listening address",
          "[membership][socket][advertise]") {
  asio::io_context context;
  node other{context, quick("other")};
  membership::config config = quick("hidden");
  config.bind = endpoint::v4(0, 0, 0, 0, 0);
  config.advertise = endpoint::v4(127, 0, 0, 1, 0);
  node hidden{context, config};
  const endpoint bound = ready(context, hidden);
  hidden.cluster.add_seed(ready(context, other));
  REQUIRE(run_until(context, [&] { return other.count<membership::joined>() == 1; }));
  CHECK(bound.port() != 0);
  const endpoint told = other.cluster.members().back().at;
  CHECK(told == config.advertise.with_port(bound.port()));
  CHECK(hidden.cluster.self().at == told);
  CHECK(hidden.cluster.local_endpoint() == bound);
}

TEST_CASE("the advertised address can be changed while a node runs", "[membership][socket][advertise]") {
  asio::io_context context;
  node other{context, quick("other")};
  membership::config config = quick("moving");
  config.bind = endpoint::v4(0, 0, 0, 0, 0);
  config.advertise = endpoint::v4(127, 0, 0, 1, 0);
  node moving{context, config};
  const endpoint bound = ready(context, moving);
  moving.cluster.add_seed(ready(context, other));
  REQUIRE(run_until(context, [&] { return other.count<membership::joined>() == 1; }));
  const endpoint next = endpoint::v4(127, 0, 0, 2, 0);
  CHECK(moving.cluster.set_advertise(endpoint::v4(0, 0, 0, 0, 7)) == errc::invalid_argument);
  REQUIRE_FALSE(moving.cluster.set_advertise(next));
  REQUIRE(run_until(context, [&] { return other.count<membership::updated>() == 1; }));
  CHECK(other.cluster.members().back().at == next.with_port(bound.port()));
  CHECK(moving.count<membership::moved>() == 1);
}

TEST_CASE("a node without a configured name uses the first 8 digits of its id", "[membership][socket]") {
  asio::io_context context;
  node nameless{context, quick("")};
  ready(context, nameless);
  CHECK(nameless.cluster.self().name == to_short_string(nameless.cluster.id()));
  CHECK(nameless.cluster.self().name.size() == 8);
}
