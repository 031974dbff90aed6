#include "artillery/replication/memory_store.hpp"
#include "data_model/data_nodes.hpp"

namespace data_model {

TEST_CASE("an object does not expire early, even if the head fails", "[lifetimes]") {
  data_nodes chain{3};
  const time_point before = clock::now();
  watch news = chain.tail().watch({}, chain.transact(transaction{}.put("k", "v", expires_after(3s))).version);
  const std::optional<duration> left = chain.read({"k"})[0].expires_in;
  REQUIRE(left.has_value());
  CHECK(*left <= 3s + 100ms);
  chain.kill(0);
  CHECK(chain.next(news).result.changes.at(0).what == change::kind::expire);
  CHECK(clock::now() - before >= 3s);
  CHECK(chain.eventually([&] { return data_nodes::metric(chain.tail(), "replication.expiring_objects") == 0; }));
}

TEST_CASE("a put ends the lifetime of an object, while add and append keep it", "[lifetimes]") {
  data_nodes chain{1};
  transaction all;
  for (const char* key : {"plain", "put", "kept", "add", "append", "endless"}) all.put(key, "1", expires_after(1h));
  chain.transact(all);
  chain.put("plain", "2");
  transaction changes;
  changes.put("put", "2").put("kept", "2", lifetime::unchanged()).add("add", 1).append("append", "0");
  CHECK(chain.transact(changes.set_lifetime("endless", {}).set_lifetime("absent", {})).numbers ==
        std::vector<std::int64_t>{0, 0, 2, 2, 1, 0});
  for (const entry& each : chain.read({"plain", "put", "endless"})) CHECK_FALSE(each.expires_in.has_value());
  for (const entry& each : chain.read({"kept", "add", "append"})) CHECK(each.expires_in > 59min);
  CHECK(data_nodes::metric(chain.at(0), "replication.expiring_objects") == 3);
}

TEST_CASE("replicas with their own store and with the application's agree on every lifetime", "[lifetimes]") {
  const std::size_t with_users_store = GENERATE(0U, 1U, 2U);
  data_nodes chain{3, [&](node_config& config, std::size_t i) {
                     if (i == with_users_store) config.objects = std::make_shared<memory_store>();
                   }};
  const client_session session = chain.open_session(chain.tail(), session_options{1h});
  transaction all;
  for (const char* key : {"brief", "erased", "longer", "owned", "plain"}) all.put(key, "1", expires_after(1h));
  chain.transact(all.put("released", "1", ends_with(session)));
  chain.put("plain", "2");
  transaction changes;
  changes.erase("erased").set_lifetime("longer", expires_after(2h)).set_lifetime("owned", ends_with(session));
  chain.transact(changes.set_lifetime("released", expires_after(2h)));
  chain.run<transaction_result>(
      [&](auto done) { chain.tail().async_put("brief", "2", expires_after(50ms), call_options{20s}, done); });
  for (std::size_t place = 0; place < 3; ++place) {
    node& here = chain.at(place);
    REQUIRE(chain.eventually([&] { return here.try_read("brief").absent(); }));
    const std::vector<entry> found =
        chain
            .run<objects_result>([&](auto done) {
              here.async_read(std::vector<bytes>{"longer", "released", "owned", "plain"}, strong, done);
            })
            .objects;
    CHECK(found[0].expires_in > 119min);
    CHECK(found[1].expires_in > 119min);
    CHECK(found[2].session == session.id());
    CHECK_FALSE((found[2].expires_in || found[3].expires_in));
    CHECK(data_nodes::metric(here, "replication.expiring_objects") == 3);
  }
}

TEST_CASE("objects outlive their session's time to live, and end when it is closed", "[lifetimes]") {
  data_nodes chain{1};
  client_session session = chain.open_session(chain.at(0), session_options{2s});
  for (const std::string group : {"a", "b"}) {
    transaction many;
    for (int i = 0; i < 200; ++i) many.put(group + std::to_string(i), "v", ends_with(session));
    chain.transact(many);
  }
  chain.put("a0", "mine now");
  chain.transact(transaction{}.put("timer", "", expires_after(2500ms)));
  REQUIRE(chain.eventually([&] { return chain.at(0).try_read("timer").absent(); }));
  CHECK(session.is_open());
  CHECK(chain.read({"b7"})[0].session == session.id());

  const pending<bool> has_ended;
  session.async_wait_ended(has_ended);
  chain.run<bool>([&](auto done) { session.async_close(done); });
  CHECK_FALSE(chain.wait_for(has_ended).error);
  CHECK(chain.try_transact(transaction{}.put("late", "v", ends_with(session))).error == errc::session_ended);
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(0), "replication.client_sessions") == 0; }));
  CHECK(keys_of(chain.try_scan({}).result.objects) == "a0");
}

TEST_CASE("the objects of a failed node end with its session, or at once with the member", "[lifetimes]") {
  const bool is_bound = GENERATE(false, true);
  data_nodes chain{3};
  session_options options{is_bound ? 1h : 2s};
  if (is_bound) options.ends_with(chain.at(0).self().id);
  const client_session session = chain.open_session(chain.at(0), options);
  watch news = chain.tail().watch({}, chain.transact(transaction{}.put("service", "v", ends_with(session))).version);
  chain.kill(0);
  CHECK(chain.next(news).result.changes.at(0).what == change::kind::expire);
}

TEST_CASE("a lock passes to a waiting session, with a higher fencing token", "[lifetimes]") {
  data_nodes chain{3};
  auto first = std::make_optional(chain.open_session(chain.at(0)));
  const client_session second = chain.open_session(chain.at(1));
  client_session third = chain.open_session(chain.at(2));
  const auto lock = [&](std::size_t place, const client_session& holder) {
    pending<version> call;
    chain.at(place).async_lock("lock", std::to_string(place), holder, call);
    return call;
  };
  const version held = chain.wait_for(lock(0, *first)).result;
  CHECK(chain.wait_for(lock(0, *first)).result == held);
  const pending<version> waiting = lock(1, second);
  const pending<version> gives_up = lock(2, third);
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(2), "replication.watches") == 1; }));
  chain.run<bool>([&](auto done) { third.async_close(done); });
  CHECK(chain.wait_for(gives_up).error == errc::session_ended);
  CHECK_FALSE(waiting.has_ended());

  first.reset();
  CHECK(chain.wait_for(waiting).result > held);
  CHECK(chain.value_of("lock") == "1");
}

TEST_CASE("a holder learns that its lock was erased, also from replicas without a history", "[lifetimes]") {
  const bool has_history = GENERATE(true, false);
  data_nodes chain{1, [&](node_config& config, std::size_t) {
                     if (!has_history) config.history_bytes_max = 0;
                   }};
  node& here = chain.at(0);
  const client_session session = chain.open_session(here, session_options{1h});
  const auto fence = chain.run<version>([&](auto done) { here.async_lock("lock", "me", session, done); });
  const auto wait_for_loss = [&](duration grace) {
    pending<lock_loss> call;
    here.async_wait_lock_lost("lock", fence, session, grace, call);
    return call;
  };
  CHECK(chain.wait_for(wait_for_loss(31min)).error == errc::invalid_argument);
  const pending<lock_loss> loss = wait_for_loss(1s);
  chain.put("other", "1");
  CHECK_FALSE(loss.has_ended());
  chain.transact(transaction{}.erase("lock"));
  CHECK(chain.wait_for(loss).result.why == lock_loss::reason::object_changed);
  CHECK(session.is_open());
}

TEST_CASE("a wait for the loss of a lock ends at once for a session that does not hold it", "[lifetimes]") {
  data_nodes chain{1};
  node& here = chain.at(0);
  const client_session holder = chain.open_session(here, session_options{1h});
  const client_session other = chain.open_session(here, session_options{1h});
  const auto fence = chain.run<version>([&](auto done) { here.async_lock("lock", "me", holder, done); });
  const auto loss = chain.run<lock_loss>([&](auto done) { here.async_wait_lock_lost("lock", fence, other, 1s, done); });
  CHECK(loss.why == lock_loss::reason::object_changed);
}

TEST_CASE("a session that cannot be renewed is no longer open", "[lifetimes]") {
  data_nodes chain{3};
  client_session session = chain.open_session(chain.tail(), session_options{1s});
  chain.kill(0);
  chain.kill(1);
  CHECK(chain.attempt<bool>([&](auto done) { session.async_wait_ended(done); }).error == errc::session_ended);
  CHECK_FALSE(session.is_open());
}

}  // namespace data_model
