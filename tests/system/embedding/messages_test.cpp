// Backpressure, subscriptions and the filter for members at a node. tests/sim/slow_readers_test.cpp has the faults.
#include <algorithm>
#include <optional>
#include <variant>

#include "admin/raw_client.hpp"
#include "artillery/admin.hpp"
#include "support/scratch_directory.hpp"
#include "system/embedding/host_program.hpp"

namespace embedding_test {
namespace {

std::error_code error_of_send(node& from, const node& to, const std::string& topic, const std::string& payload,
                              duration timeout = patience) {
  // No exception: the thread sanitizer does not see how libstdc++ counts the references to one.
  const auto as_result = [](std::error_code error) { return error; };
  return awaited(from.async_send(to.id(), topic, payload, {.timeout = timeout}, use_future(as_result)));
}

/// Skips other events, but fails if one was dropped.
template <class Event>
Event next_of(node& at) {
  for (;;) {
    const node_event event = awaited(at.async_next_event(use_future));
    REQUIRE_FALSE(std::holds_alternative<node_overflow>(event));
    if (const auto* found = std::get_if<Event>(std::get_if<membership::event>(&event))) return *found;
  }
}

node_config with_short_queue(node_config settings) {
  settings.events_max = 32;
  return settings;
}

}  // namespace

TEST_CASE("unread messages hold up only their senders", "[embedding][messages]") {
  host_program host;
  node reader{host.context.get_executor(), with_short_queue(host.config(1))};
  node writer{host.context.get_executor(), host.config(0)};
  membership::subscription alarms = reader.subscribe("alarm");
  host.connect({&reader, &writer});
  for (int i = 0; i < 32; ++i) REQUIRE_FALSE(error_of_send(writer, reader, "part", std::to_string(i)));
  CHECK(error_of_send(writer, reader, "part", "refused", 1s) == errc::receiver_full);
  auto waiting = writer.async_send(reader.id(), "part", "32", {.timeout = 3 * patience}, use_future);

  CHECK_FALSE(error_of_send(writer, reader, "alarm", "fire"));
  CHECK(std::get<membership::message>(awaited(alarms.async_next(use_future))).payload.text() == "fire");
  const std::uint64_t ping = awaited(writer.async_query(std::string{node_config::ping_topic}, "", {}, use_future));
  CHECK(std::holds_alternative<membership::answer>(awaited(writer.async_next_answer(ping, use_future))));
  CHECK_NOTHROW(awaited(writer.async_put("key", "value", call_options{patience}, use_future)));
  node third{host.context.get_executor(), host.config(0)};
  third.async_run(asio::detached);
  host.await([&] { return reader.members().size() == 3; }, "the third node joins");
  CHECK(waiting.wait_for(0s) == std::future_status::timeout);

  for (int i = 0; i < 32; ++i) CHECK(next_of<membership::message>(reader).payload.text() == std::to_string(i));
  CHECK(next_of<membership::joined>(reader).member.id == third.id());
  CHECK(next_of<membership::message>(reader).payload.text() == "32");
  CHECK_NOTHROW(awaited(std::move(waiting)));
}

TEST_CASE("a message that waits for a subscription goes to the main queue when that ends", "[embedding][messages]") {
  host_program host;
  node reader{host.context.get_executor(), with_short_queue(host.config(0))};
  node writer{host.context.get_executor(), host.config(0)};
  std::optional<membership::subscription> parts = reader.subscribe("part");
  host.connect({&reader, &writer});
  for (int i = 0; i < 32; ++i) REQUIRE_FALSE(error_of_send(writer, reader, "part", "discarded"));
  auto waiting = writer.async_send(reader.id(), "part", "kept", {.timeout = patience}, use_future);
  CHECK_FALSE(error_of_send(writer, reader, "other", "first"));
  parts.reset();
  CHECK_NOTHROW(awaited(std::move(waiting)));
  CHECK(next_of<membership::message>(reader).payload.text() == "first");
  CHECK(next_of<membership::message>(reader).payload.text() == "kept");
}

TEST_CASE("a watcher at the control socket that does not read holds up no sender", "[embedding][messages]") {
  const support::scratch_directory scratch;
  host_program host;
  node reader{host.context.get_executor(), host.config(0)};
  node writer{host.context.get_executor(), host.config(0)};
  admin::server server{reader, {.socket = scratch.file("sock")}};
  server.async_run(asio::detached);
  membership::subscription parts = reader.subscribe("part");
  host.connect({&reader, &writer});
  const admin_test::raw_client watcher{scratch.file("sock")};
  REQUIRE_THAT(watcher.ask(R"({"op":"watch"})"), Catch::Contains(R"("ok":true)"));
  for (int i = 0; i < 3'000; ++i) {
    REQUIRE_FALSE(error_of_send(writer, reader, "part", std::string(500, 'x')));
    awaited(parts.async_next(use_future));
  }
  for (std::string line; line.find(R"("event":"overflow")") == std::string::npos;) {
    line = watcher.line();
    REQUIRE_FALSE(line.empty());
  }
}

TEST_CASE("a node refuses subscriptions to its own topics", "[embedding][messages]") {
  host_program host;
  node alone{host.context.get_executor(), host.config(0)};
  membership::subscription pings = alone.subscribe(std::string{node_config::ping_topic});
  // Shared, so that it outlives the check: the thread sanitizer does not see the reference count of an exception.
  const auto refused = pings.async_next(use_future).share();
  REQUIRE(refused.wait_for(patience) == std::future_status::ready);
  CHECK_THROWS_WITH(refused.get(), make_error_code(errc::invalid_argument).message());
}

TEST_CASE("a node admits only the members that its filter accepts", "[embedding]") {
  host_program host;
  node_config settings = host.config(0);
  settings.name = "stranger";
  node rejected{host.context.get_executor(), settings};
  settings.name = "friend";
  node accepted{host.context.get_executor(), settings};
  host.connect({&rejected, &accepted});
  settings.name = "host";
  settings.accept = [](const membership::member& candidate) { return candidate.name != "stranger"; };
  node choosy{host.context.get_executor(), settings};
  choosy.async_run(asio::detached);
  awaited(choosy.async_wait_synced(patience, use_future));
  CHECK(next_of<membership::joined>(choosy).member.name == "friend");
  CHECK(choosy.members().size() == 2);
}

}  // namespace embedding_test
