#include <algorithm>
#include <sstream>

#include "artillery/sim/chain.hpp"
#include "artillery/sim/cluster_member.hpp"
#include "artillery/sim/linearizability.hpp"
#include "artillery/sim/runner.hpp"
#include "catch.hpp"

namespace protocols_test {

using namespace artillery;
using namespace std::chrono_literals;

endpoint address(std::size_t number) {
  return endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(number + 1), 7000);
}

/// An input is the value to write, or empty for a read.
struct text_cell {
  std::string value;
  std::string apply(const std::string& in) { return in.empty() ? value : value = in; }
  static bool is_read(const std::string& in) { return in.empty(); }
  bool operator<(const text_cell& other) const { return value < other.value; }
};

void test_chain(sim::trial& trial, replication::consistency level) {
  sim::simulated_chain chain{trial, {.replicas = trial.nodes(2, 3), .lease = 200ms, .replica = {}}};
  std::vector<sim::host> clients;
  for (std::size_t i = 0; i < 2; ++i) {
    clients.push_back(trial.add(address(i), [&](std::uint64_t seed) {
      return std::make_unique<sim::chain_client>(chain.client_config(), seed);
    }));
  }
  sim::call_history<std::string, std::string> history;
  bool has_answer = false;
  const auto perform = [&](std::uint64_t number, std::uint64_t random) {
    const std::string value = random % 3 == 0 ? std::to_string(number) : "";
    trial.call<sim::chain_client>(clients[random / 3 % 2], [&, value](auto& client, time_point now, auto& out) {
      const std::size_t call = history.invoke(value);
      const auto end = [&, call](std::error_code error, const std::string& answer) {
        if (!error) history.complete(call, answer);
        if (error && error != errc::outcome_unknown) history.discard(call);
        has_answer = !error;
      };
      const auto read = [end](auto error, const replication::read_result& found, time_point, network_effects&) {
        end(error, std::string{found.value.value_or(bytes{}).text()});
      };
      if (value.empty()) return client.read("key", now, out, read, level);
      client.write(replication::write::put("key", value), now, out,
                   [end, value](auto error, auto&&...) { end(error, value); });
    });
  };
  trial.schedule_operations(60, 4s, perform);
  trial.run_with_faults(4s);
  trial.check(trial.run_until([&] { return chain.view().replicas.size() == chain.hosts().size(); }, 120s), "no repair");
  trial.run_for(15s);
  for (const std::uint64_t kind : {1U, 0U}) {
    has_answer = false;
    perform(1000, kind);
    trial.check(trial.run_until([&] { return has_answer; }, 5s), "no answer after the faults");
  }
  const std::uint64_t steps_max = level == replication::eventual ? 10'000 : sim::linearizability_steps_max;
  const sim::linearizability found = sim::check_linearizable(history, text_cell{}, steps_max);
  // Eventual reads must fail with a proven violation, so an undecided seed does not end the search for one.
  if (level == replication::eventual && found.what == sim::linearizability::outcome::undecided) return;
  trial.check(static_cast<bool>(found), found.explanation);
}

TEST_CASE("strong reads of a simulated chain are linearizable under drawn faults, and eventual reads are not") {
  std::ostringstream out;
  const int strong = sim::run_trials([](sim::trial& trial) { test_chain(trial, replication::strong); },
                                     {"test", "--seeds", "10"}, out);
  const int eventual = sim::run_trials([](sim::trial& trial) { test_chain(trial, replication::eventual); },
                                       {"test", "--seeds", "300"}, out, {.shrink_time_max = {}});
  INFO(out.str());
  CHECK(strong == 0);
  CHECK(eventual == 1);
  CHECK(out.str().find("the history is not linearizable: no order explains call") != std::string::npos);
}

/// Counts the members that join in an object of the chain, and exchanges a datagram of its own with the first host.
struct registrar : sim::program {
  registrar(std::size_t number, const replication::client_config& chain, std::uint64_t seed)
      : member{address(number), {address(0)}, seed, membership::config::local()},
        store{chain, seed},
        spare{chain, ~seed} {
    member.on_event([this](const membership::event& what, time_point now, network_effects& out) {
      events.push_back(what);
      if (const auto* asked = std::get_if<membership::query>(&what)) member.answer(*asked, "here", now, out);
      if (std::holds_alternative<membership::joined>(what))
        store.execute(replication::transaction{}.add("joins", 1), now, out, {});
    });
  }
  void start(time_point, network_effects& out) override { out.send(connection::datagram(address(0)), as_bytes("own")); }
  void receive(const connection&, const bytes& message, time_point, network_effects&) override {
    own += message.text();
  }

  template <class Event>
  [[nodiscard]] std::ptrdiff_t count() const {
    return std::count_if(events.begin(), events.end(),
                         [](const auto& each) { return std::holds_alternative<Event>(each); });
  }

  sim::cluster_member member;
  sim::chain_client store;
  sim::chain_client spare;
  std::vector<membership::event> events;
  std::string own;
};
using whole_registrar = sim::with_parts<registrar, &registrar::member, &registrar::store, &registrar::spare>;

TEST_CASE("a user's program uses a member and clients beside its own messages") {
  sim::world world{1};
  sim::simulated_chain chain{world};
  std::vector<sim::host> hosts;
  for (std::size_t i = 0; i < 3; ++i)
    hosts.push_back(world.add(address(i), std::make_unique<whole_registrar>(i, chain.client_config(), i)));
  const auto node = [&](std::size_t i) -> registrar& { return dynamic_cast<registrar&>(*world.running(hosts[i])); };
  world.run_for(3s);
  CHECK(node(0).own == "ownownown");
  CHECK(node(2).member.members().size() == 3);

  std::int64_t joins = 0;
  std::optional<std::error_code> sent;
  std::uint64_t answered = 0;
  world.call(hosts[0], [&](sim::program&, time_point now, network_effects& out) {
    node(0).spare.execute(replication::transaction{}.add("joins", 0), now, out,
                          [&](auto, const auto& result, auto&&...) { joins = result.numbers.at(0); });
    CHECK_FALSE(node(0).member.broadcast("news", "text", now, out));
    CHECK_FALSE(node(0).member.set_tags({{"role", "first"}}, now, out));
    CHECK_FALSE(node(0).member.send(node(1).member.self().id, "note", "text", now, out,
                                    [&](auto error, auto&&...) { sent = error; }));
    CHECK_FALSE(node(0).member.query("who", "", now, out, [&](const membership::query_progress& what, auto&&...) {
      if (const auto* end = std::get_if<membership::query_end>(&what)) answered = end->answered;
    }));
  });
  world.run_for(6s);
  CHECK(joins == node(0).count<membership::joined>() * 3);
  CHECK(joins >= 6);
  CHECK(sent == std::error_code{});
  CHECK(answered >= 2);
  CHECK(node(1).count<membership::message>() == 1);
  CHECK(node(2).count<membership::user_event>() == 1);
  CHECK(node(2).count<membership::updated>() == 1);

  world.call(hosts[1], [&](sim::program&, time_point now, network_effects& out) { node(1).member.leave(now, out); });
  CHECK(world.run_until([&] { return node(1).member.has_left() && node(0).count<membership::left>() == 1; }, 10s));
  world.power_off(hosts[2]);
  CHECK(world.run_until([&] { return node(0).count<membership::failed>() == 1; }, 10s));
}

TEST_CASE("a simulated chain drops a crashed replica, and takes it back") {
  sim::world world{2};
  sim::simulated_chain chain{world, {.is_durable = GENERATE(true, false)}};
  const sim::host head = chain.hosts().front();
  world.run_for(1s);
  CHECK_THROWS_AS(chain.restart(head), std::logic_error);
  world.crash(head);
  CHECK_FALSE(chain.status(head));
  CHECK(world.run_until([&] { return chain.view().replicas.size() == 2; }, 10s));
  chain.restart(head);
  CHECK(world.run_until([&] { return chain.status(head)->role == replication::role::tail; }, 10s));
}

TEST_CASE("wrong use of the simulated protocols is refused, and an error never arrives inside its call") {
  sim::world world{3};
  CHECK_THROWS_AS(sim::simulated_chain(world, {.replicas = 0}), std::logic_error);
  CHECK_THROWS_AS(sim::simulated_chain(world, {.lease = 0s}), std::logic_error);
  CHECK_THROWS_AS(sim::chain_client({}, 1), std::logic_error);
  CHECK_THROWS_AS(sim::cluster_member(endpoint{}, {}, 1), std::logic_error);
  sim::simulated_chain chain{world};
  CHECK_THROWS_AS(sim::simulated_chain(world), std::logic_error);
  CHECK_THROWS_AS(chain.status(7), std::logic_error);
  registrar without_parts{0, chain.client_config(), 1};
  CHECK_THROWS_WITH(without_parts.member.members(), Catch::Matchers::EndsWith("&program::member>"));

  std::error_code refusal;
  world.call(world.add(address(0), std::make_unique<sim::chain_client>(chain.client_config(), 1)),
             [&](sim::program& client, time_point now, network_effects& out) {
               dynamic_cast<sim::chain_client&>(client).read("", now, out,
                                                             [&](auto error, auto&&...) { refusal = error; });
             });
  CHECK_FALSE(refusal);
  world.run_for(1ms);
  CHECK(refusal == errc::invalid_argument);
}

}  // namespace protocols_test
