// Tests shared state, owners and events for a group at nodes that have no chain.
#include <cstdint>
#include <system_error>

#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

namespace node_world::sharing {

using artillery::errc;

std::error_code put_at(world& all, watched& at, const std::string& key) {
  return all.error_of([&](auto done) { at.node->shared_state().async_put(key, "v", std::move(done)); });
}

TEST_CASE("nodes share maps without a chain, and a directory keeps a map over a restart", "[node][maps]") {
  const support::scratch_directory scratch;
  world all;
  node_config kept = all.config(3);
  kept.directory = scratch.file("a");
  watched& first = all.start(kept);
  REQUIRE_FALSE(put_at(all, first, "before"));
  const artillery::node_id id = first.node->self().id;
  first.node.reset();

  watched& second = all.start(kept);
  if (GENERATE(true, false)) {  // both wait until the saved map is loaded
    REQUIRE(all.until([&] { return second.last<artillery::node_started>() != nullptr; }));
  } else {
    REQUIRE_FALSE(all.error_of([&](auto done) { second.node->shared_state().async_write({}, std::move(done)); }));
  }
  CHECK(second.node->shared_state().get(id, "before"));
  REQUIRE_FALSE(put_at(all, second, "after"));
  const auto copies = all.start(all.config(0)).node->shared_state();
  CHECK(all.until([&] { return copies.get(id, "before") && copies.get(id, "after"); }));
}

TEST_CASE("a node that writes and leaves at once delivers its map, and a later node waits for it", "[node][maps]") {
  world all;
  REQUIRE_FALSE(put_at(all, all.start(all.config(0)), "resident"));
  watched& job = all.start(all.config(0));
  const artillery::node_id id = job.node->id();
  CHECK(job.node->validate_tags({{"a", std::string(300, 'x')}}).starts_with("size of all tags is 303; 0 to "));
  REQUIRE(all.until([&] { return job.last<artillery::node_started>() != nullptr; }));
  REQUIRE_FALSE(put_at(all, job, "result"));
  REQUIRE_FALSE(all.error_of([&](auto done) { job.node->async_leave(std::move(done)); }));

  watched& reader = all.start(all.config(0));
  REQUIRE_FALSE(
      all.error_of([&](auto done) { reader.node->async_wait_synced(artillery::duration::max(), std::move(done)); }));
  CHECK(reader.node->shared_state().get(id, "result"));
}

TEST_CASE("tags select the owners of a key, and the nodes that receive an event", "[node][maps]") {
  world all;
  node_config cache = all.config(0);
  cache.tags = {{"role", "cache"}};
  watched& a = all.start(all.config(0));
  watched& b = all.start(cache);
  REQUIRE(all.until([&] { return a.node->owners("k", 3).size() == 2 && b.node->owners("k", 3).size() == 2; }));
  CHECK(a.node->owners("k", 1, {.tags = cache.tags}).at(0).id == b.node->self().id);

  for (const char* role : {"web", "cache"})
    REQUIRE_FALSE(
        all.error_of([&](auto done) { a.node->async_broadcast_to({{"role", role}}, "t", role, std::move(done)); }));
  using artillery::membership::user_event;
  REQUIRE(all.until([&] { return b.last_of_membership<user_event>() != nullptr; }));
  for (const node_event& each : b.events) {
    if (const auto* received = std::get_if<user_event>(std::get_if<artillery::membership::event>(&each)))
      CHECK(received->payload.text() == "cache");
  }
}

TEST_CASE("calls for shared state and owners end if their node cannot start", "[node][maps]") {
  const support::scratch_directory scratch;
  world all;
  node_config settings = all.config(0);
  settings.directory = scratch.file("a");
  settings.start_patience = {};
  REQUIRE_FALSE(put_at(all, all.start(settings), "k"));
  const errc why = GENERATE(errc::directory_in_use, errc::invalid_configuration);
  if (why == errc::invalid_configuration) settings.expect = 99;

  watched& refused = all.start(settings);
  auto updates = refused.node->shared_state().subscribe();
  CHECK(put_at(all, refused, "k") == errc::not_running);
  CHECK(all.error_of(
            [&](auto done) { refused.node->async_wait_synced(artillery::duration::max(), std::move(done)); }) == why);
  CHECK(
      all.result_of<artillery::membership::map_update>([&](auto done) { updates.async_next(std::move(done)); }).first ==
      why);
  CHECK(
      all.result_of<std::uint64_t>([&](auto done) { refused.node->async_owners_changed(0, std::move(done)); }).first ==
      why);
}

}  // namespace node_world::sharing
