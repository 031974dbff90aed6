#include "etcd/io/address_cache.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "catch.hpp"

TEST_CASE("the address of etcd stays in use until a name server answers otherwise", "[etcd]") {
  using artillery::etcd::address_cache;
  struct name_server {
    std::atomic<bool> asked{false};
    std::atomic<bool> may_answer{false};
    std::optional<std::string> addresses;
  };
  const auto server = std::make_shared<name_server>();
  address_cache cache{{"http://etcd.test:2379", "http://127.0.0.1:2379", "http://[::1]:2379"},
                      [server](const std::string& /*host*/) {
                        server->asked = true;
                        while (!server->may_answer.exchange(false)) std::this_thread::yield();
                        return server->addresses;
                      }};
  artillery::time_point now{};
  const auto find = [&] { return cache.find("http://etcd.test:2379/v3/kv/txn", now); };
  // The start of the next look-up shows that the last one has ended.
  const auto entry_during_next_lookup = [&] {
    now += address_cache::refresh_after;
    for (; !server->asked.exchange(false); std::this_thread::yield()) find();
    return find().entry;
  };
  const auto entry_after = [&](std::optional<std::string> answer) {
    server->addresses = std::move(answer);
    server->may_answer = true;
    return entry_during_next_lookup();
  };

  CHECK(entry_during_next_lookup().empty());
  CHECK_FALSE(find().is_late);
  now += address_cache::late_after;
  CHECK(find().is_late);
  CHECK_FALSE(cache.find("http://127.0.0.1:2379/version", now).is_late);
  CHECK(entry_after("127.0.0.2") == "+etcd.test:2379:127.0.0.2");
  CHECK(entry_after(std::nullopt) == "+etcd.test:2379:127.0.0.2");
  CHECK(entry_after("127.0.0.3") == "+etcd.test:2379:127.0.0.3");
  CHECK(entry_after("").empty());
  server->may_answer = true;
}
