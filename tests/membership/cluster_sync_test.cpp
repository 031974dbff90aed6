// Tests short programs on real sockets: the wait for the state, and a leave right after a write.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>

#include "running_cluster.hpp"

using namespace running;

namespace {

/// Starts an operation with a handler, and returns its result.
std::error_code outcome_of(asio::io_context& context,
                           const std::function<void(std::function<void(std::error_code)>)>& start) {
  std::optional<std::error_code> result;
  context.restart();
  start([&](std::error_code error) { result = error; });
  REQUIRE(run_until(context, [&] { return result.has_value(); }));
  return *result;
}

membership::config patient_member() {
  membership::config config = membership::config::lan();
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  return config;
}

}  // namespace

TEST_CASE("a job writes and leaves at once, and the next job waits for that state", "[membership][sync]") {
  asio::io_context context;
  node hub{context, patient_member()};
  const std::string seed = "localhost:" + std::to_string(ready(context, hub).port());
  node writer{context, patient_member()};
  writer.cluster.shared_state().async_put("result", "done", [](auto...) {});
  REQUIRE_FALSE(outcome_of(context, [&](auto done) { writer.cluster.async_broadcast("flush", "all", done); }));
  REQUIRE_FALSE(writer.cluster.add_seed(seed));
  CHECK_FALSE(outcome_of(context, [&](auto done) { writer.cluster.async_leave(done); }));
  CHECK(outcome_of(context, [&](auto done) { writer.cluster.async_wait_synced(1h, done); }) == errc::has_left);

  node reader{context, patient_member()};
  REQUIRE_FALSE(reader.cluster.add_seed(seed));
  CHECK_FALSE(outcome_of(context, [&](auto done) { reader.cluster.async_wait_synced(duration::max(), done); }));
  CHECK(reader.cluster.shared_state().get(writer.cluster.id(), "result").has_value());
  CHECK(hub.count<membership::user_event>() == 1);
}

TEST_CASE("a wait with nobody to join names the cause", "[membership][sync]") {
  asio::io_context context;
  membership::cluster lone{context.get_executor(), quick("lone")};
  const auto cause = [&] {
    CHECK(outcome_of(context, [&](auto done) { lone.async_wait_synced(1ms, done); }) == errc::not_joined);
    return lone.join_remark();
  };
  CHECK(cause().starts_with("this node has not started"));
  lone.async_run([](std::error_code) {});
  CHECK(cause().starts_with("this node has no seed"));
  membership::config other = quick("other");
  other.cluster = "other";
  node foreign{context, other};
  REQUIRE_FALSE(lone.add_seed(ready(context, foreign)));
  REQUIRE(run_until(context, [&] { return !lone.foreign_endpoints().empty(); }));
  CHECK(cause().ends_with("the same cluster name"));
}

TEST_CASE("a wait for the state ends with its cancellation, or with its cluster", "[membership][sync]") {
  asio::io_context context;
  asio::cancellation_signal cancel;
  auto lone = std::make_unique<node>(context, quick("lone"));
  const bool destroys = GENERATE(false, true);
  CHECK(outcome_of(context, [&](auto done) {
          lone->cluster.async_wait_synced(1h, asio::bind_cancellation_slot(cancel.slot(), done));
          context.poll();
          destroys ? lone.reset() : cancel.emit(asio::cancellation_type::all);
        }) == asio::error::operation_aborted);
}

TEST_CASE("tags above the limit are explained with their size", "[membership][sync]") {
  CHECK(membership::cluster::validate_tags({{"a", std::string(253, 'x')}}).empty());
  CHECK(membership::cluster::validate_tags({{"a", std::string(254, 'x')}}).starts_with("tags have 257 bytes"));
}
