#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "catch.hpp"
#include "replication/core.hpp"
#include "replication/failing_store.hpp"
#include "replication/store/guarded_store.hpp"
#include "sim/protocols/chain_client.hpp"
#include "sim/protocols/plain_authority.hpp"

/// A replica that keeps its objects in a store of the test, behind the guard, as with the real driver.
class users_store_replica final : public artillery::sim::program {
public:
  struct callbacks {
    std::function<void(const artillery::replication::replica_id&, const artillery::replication::authority_question&)>
        ask;
    std::function<void(artillery::replication::request_id, std::error_code, const artillery::replication::read_result&)>
        on_read;
  };

  users_store_replica(const artillery::replication::replica_config& config, const artillery::endpoint& listens_at,
                      artillery::replication::store& objects, callbacks calls)
      : core_{config, artillery::detail::random{config.self.node.low}},
        guard_{objects, config.backlog_bytes_max, [](auto, auto, auto) {}},
        listens_at_{listens_at},
        calls_{std::move(calls)} {
    guard_.begin();
  }

  void start(artillery::time_point now, artillery::network_effects& out) override {
    step(now, out, [&](const auto& at) { core_.start(listens_at_, at); });
  }
  void receive(const artillery::connection& from, const artillery::bytes& message, artillery::time_point now,
               artillery::network_effects& out) override {
    step(now, out, [&](const auto& at) { core_.receive(from, message, at); });
  }
  void link(const artillery::connection& which, artillery::link_state state, artillery::time_point now,
            artillery::network_effects& out) override {
    step(now, out, [&](const auto& at) { core_.link(which, state, at); });
  }
  void expire(artillery::time_point now, artillery::network_effects& out) override {
    const auto settles_at = guard_.next_settling();
    step(now, out, [&](const auto& at) {
      if (settles_at && *settles_at <= now) {
        guard_.settle(now);
        core_.store_ready(at);
      }
      const auto due = core_.next_deadline();
      if (due && *due <= now) core_.expire(at);
    });
  }
  [[nodiscard]] std::optional<artillery::time_point> next_deadline() const override {
    const auto of_core = core_.next_deadline();
    const auto of_store = guard_.next_settling();
    return of_core && of_store ? std::min(*of_core, *of_store) : of_core ? of_core : of_store;
  }
  void answered(const artillery::replication::authority_answer& answer, artillery::time_point now,
                artillery::network_effects& out) {
    step(now, out, [&](const auto& at) { core_.answered(answer, at); });
  }
  void read(artillery::replication::request_id request, const std::string& key, artillery::time_point now,
            artillery::network_effects& out) {
    step(now, out, [&](const auto& at) {
      core_.read(request, artillery::bytes{key}, artillery::replication::strong, {}, std::nullopt, at);
    });
  }

  [[nodiscard]] const artillery::replication::core& core() const noexcept { return core_; }

private:
  class sink final : public artillery::replication::core_effects {
  public:
    sink(users_store_replica& replica, artillery::time_point now, artillery::network_effects& out)
        : replica_{replica}, now_{now}, out_{out} {}
    using network_effects::send;
    void send(const artillery::connection& to, artillery::bytes_view header,
              std::span<const artillery::bytes> body) override {
      out_.send(to, header, body);
    }
    void open(std::uint64_t number, const artillery::endpoint& to) override { out_.open(number, to); }
    void close(std::uint64_t number) override { out_.close(number); }
    void persist(artillery::operation /*op*/, std::span<const artillery::bytes> /*slices*/) override {}
    void deliver(artillery::replication::event event) override {
      if (event.what == artillery::replication::event::kind::removed) replica_.is_removed_ = true;
    }
    void answer(artillery::replication::request_id request, std::error_code error,
                const artillery::replication::read_result& result) override {
      replica_.calls_.on_read(request, error, result);
    }
    void changed(artillery::replication::request_id /*request*/, std::error_code /*error*/) override {}
    void ask(const artillery::replication::authority_question& question) override {
      replica_.calls_.ask(replica_.core_.self(), question);
    }
    void copy(const artillery::replication::copy_request& what) override {
      std::optional<artillery::replication::copied_range> result;
      try {
        result = replica_.guard_.copy_range(what.part, what.from, what.watermark);
      } catch (const artillery::replication::store_failure&) {  // NOLINT(bugprone-empty-catch): nothing is the result
      }
      replica_.copies_.emplace_back(what.which, std::move(result));
    }
    artillery::time_point sample_clock() override { return now_; }

  private:
    users_store_replica& replica_;
    artillery::time_point now_;
    artillery::network_effects& out_;
  };

  template <class Input>
  void step(artillery::time_point now, artillery::network_effects& out, Input&& input) {
    sink effects{*this, now, out};
    const artillery::replication::step_context at{now, guard_, effects, &guard_.for_new_writes()};
    input(at);
    if (std::exchange(is_removed_, false)) core_.begin_anew(core_.next_incarnation(), at);
    core_.flush(at);
    while (!copies_.empty()) {
      auto [which, result] = std::move(copies_.front());
      copies_.pop_front();
      if (result) core_.copied(which, std::move(*result));
      if (!result) core_.copy_failed(which, at);
      core_.flush(at);
    }
  }

  artillery::replication::core core_;
  artillery::replication::guarded_store guard_;
  artillery::endpoint listens_at_;
  callbacks calls_;
  bool is_removed_ = false;
  std::deque<std::pair<artillery::replication::copy_id, std::optional<artillery::replication::copied_range>>> copies_;
};

/// A chain in virtual time with one client. Its replicas keep their objects in stores that may fail.
class users_store_chain {
public:
  /// The first `length` nodes form the chain; the others ask to join it.
  explicit users_store_chain(std::size_t length, std::size_t spares = 0, std::size_t backlog_bytes_max = 1U << 20U)
      : authority_{world, genesis(length), {}, 1, [this](const auto& who, const auto& told) {
                     world.call(who.at, [told](auto& p, artillery::time_point now, auto& out) {
                       static_cast<users_store_replica&>(p).answered(told, now, out);
                     });
                   }} {
    artillery::replication::client_config contacts;
    for (std::size_t i = 0; i < length + spares; ++i) {
      stores_.push_back(std::make_unique<failing_store>());
      artillery::replication::replica_config config;
      config.self = {node(i), 1};
      config.failed_after = std::chrono::milliseconds{100};
      config.silence_max = std::chrono::milliseconds{200};
      config.authority_timeout = std::chrono::milliseconds{20};
      config.replicas_wanted = length + spares;
      config.backlog_bytes_max = backlog_bytes_max;
      const auto ask = [this, i](const auto& who, const auto& question) {
        authority_.ask({.at = i, .process = i, .who = who}, question);
      };
      const auto on_read = [this](auto request, std::error_code error, const auto& result) {
        reads_[request] = error ? error.message() : text_of(result);
      };
      world.add(at(i), std::make_unique<users_store_replica>(config, at(i), *stores_[i],
                                                             users_store_replica::callbacks{ask, on_read}));
      contacts.replicas.push_back(at(i));
    }
    client_ =
        world.add(at(99), std::make_unique<artillery::sim::client_program>(
                              contacts, 99, [](auto, std::error_code, const auto&) {},
                              [this](auto request, std::error_code error, const auto&) { writes_[request] = error; }));
  }

  [[nodiscard]] failing_store& store(std::size_t i) { return *stores_.at(i); }
  [[nodiscard]] const artillery::replication::core& core(std::size_t i) {
    return static_cast<users_store_replica&>(*world.running(i)).core();
  }
  /// Waits until the chain has this many replicas, and all of them serve.
  [[nodiscard]] bool becomes(std::size_t length, artillery::duration within) {
    const auto serves = [&](const artillery::replication::member& each) {
      const artillery::replication::serving_state here = core(each.id.node.low - 1).serving();
      return here.epoch == authority_.newest().epoch && here.lease_until > world.now();
    };
    const auto is_done = [&] {
      const auto& replicas = authority_.newest().replicas;
      return replicas.size() == length && std::all_of(replicas.begin(), replicas.end(), serves);
    };
    return world.run_until(is_done, within);
  }

  artillery::replication::request_id begin_put(const std::string& key, const std::string& value,
                                               artillery::duration within = std::chrono::seconds{30}) {
    const auto request = ++requests_;
    world.call(client_, [=](auto& p, artillery::time_point now, auto& out) {
      static_cast<artillery::sim::client_program&>(p).write(request, artillery::replication::write::put(key, value),
                                                            now + within, now, out);
    });
    return request;
  }
  [[nodiscard]] std::error_code outcome_of(artillery::replication::request_id write) {
    REQUIRE(world.run_until([&] { return writes_.contains(write); }, std::chrono::minutes{1}));
    return writes_.at(write);
  }
  [[nodiscard]] std::error_code put(const std::string& key, const std::string& value,
                                    artillery::duration within = std::chrono::seconds{30}) {
    return outcome_of(begin_put(key, value, within));
  }
  /// A strong read by a replica's own process. Returns the value, "(absent)", or the text of the error.
  [[nodiscard]] std::string read(const std::string& key, std::size_t at_node) {
    const auto request = ++requests_;
    world.call(at_node, [=](auto& p, artillery::time_point now, auto& out) {
      static_cast<users_store_replica&>(p).read(request, key, now, out);
    });
    REQUIRE(world.run_until([&] { return reads_.contains(request); }, std::chrono::seconds{30}));
    return reads_.at(request);
  }

  artillery::sim::world world{4711};

private:
  [[nodiscard]] static artillery::node_id node(std::size_t i) { return {7, i + 1}; }
  [[nodiscard]] static artillery::endpoint at(std::size_t i) {
    return artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(i), 7000);
  }
  [[nodiscard]] static std::string text_of(const artillery::replication::read_result& result) {
    return result.value ? std::string{result.value->text()} : "(absent)";
  }
  [[nodiscard]] static artillery::replication::view genesis(std::size_t length) {
    artillery::replication::view first;
    first.chain = 1;
    first.epoch = 1;
    first.leases = artillery::replication::lease_mode::timed;
    first.lease = std::chrono::milliseconds{150};
    for (std::size_t i = 0; i < length; ++i) {
      first.replicas.push_back({{node(i), 1}, at(i)});
      first.readers.push_back(first.replicas.back().id);
    }
    return first;
  }

  artillery::sim::plain_authority authority_;
  std::vector<std::unique_ptr<failing_store>> stores_;
  artillery::sim::host client_ = 0;
  artillery::replication::request_id requests_ = 0;
  std::map<artillery::replication::request_id, std::string> reads_;
  std::map<artillery::replication::request_id, std::error_code> writes_;
};
