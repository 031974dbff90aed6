#include <algorithm>
#include <map>
#include <stdexcept>
#include <utility>

#include "artillery/sim/chain.hpp"
#include "replication/model/request.hpp"
#include "sim/protocols/chain_client.hpp"
#include "sim/protocols/renumbered.hpp"

namespace artillery::sim {
namespace {

std::optional<time_point> deadline_after(time_point now, duration timeout) {
  return timeout >= time_point::max() - now ? std::nullopt : std::optional{now + std::max(timeout, duration{0})};
}

}  // namespace

struct chain_client::inside {
  template <class Result>
  using open_calls = std::map<replication::request_id, handler<Result>>;

  inside(chain_client& of, const replication::client_config& config, std::uint64_t seed)
      : owner{of},
        value_size_max{config.value_size_max},
        client{config, seed,
               [this](auto request, auto error, const auto& result) { end(reads, request, error, result); },
               [this](auto request, auto error, const auto& result) {
                 end(writes, request, error, result);
                 end(transactions, request, error, replication::transaction_result{});
               }} {
    client.on_plan = [this](auto request, const replication::write_result& result, const bytes& encoded) {
      const auto outcome = replication::decode_outcome(encoded);
      if (!outcome) return end(transactions, request, errc::outcome_unknown, replication::transaction_result{});
      end(transactions, request, outcome->refusal.error,
          replication::transaction_result{result.applied, result.version, outcome->numbers, outcome->refusal.text});
    };
  }

  template <class Result>
  replication::request_id begin(open_calls<Result>& calls, handler<Result> done, time_point at) {
    require_start(has_started);
    now = at;
    calls.emplace(++requests, std::move(done));
    return requests;
  }

  template <class Result>
  void end(open_calls<Result>& calls, replication::request_id request, std::error_code error, const Result& result) {
    auto open = calls.extract(request);
    if (open.empty() || !open.mapped()) return;
    owner.defer(now, [done = std::move(open.mapped()), error, result](time_point then, network_effects& out) {
      done(error, result, then, out);
    });
  }

  /// Runs `function(effects)`, and then the handlers of the calls that have ended.
  template <class Function>
  void input(time_point at, network_effects& out, const Function& function) {
    now = at;
    renumbered effects{owner, out};
    function(effects);
    owner.run_deferred(at, out);
  }

  chain_client& owner;
  std::size_t value_size_max;
  bool has_started = false;
  time_point now{};
  replication::request_id requests = 0;
  open_calls<replication::read_result> reads;
  open_calls<replication::write_result> writes;
  open_calls<replication::transaction_result> transactions;
  client_program client;
};

chain_client::chain_client(const replication::client_config& config, std::uint64_t seed) {
  if (replication::client_core::check(config))
    throw std::logic_error{"invalid configuration of a chain_client: start from simulated_chain::client_config()"};
  inside_ = std::make_unique<inside>(*this, config, seed);
}

chain_client::~chain_client() = default;

void chain_client::read(const bytes& key, time_point now, network_effects& out, handler<replication::read_result> done,
                        const replication::consistency& level, const replication::read_options& options) {
  const auto request = inside_->begin(inside_->reads, std::move(done), now);
  renumbered effects{*this, out};
  inside_->client.read(request, key, level, options.where(), options.after(), deadline_after(now, options.timeout()),
                       now, effects);
}

void chain_client::write(const replication::write& what, time_point now, network_effects& out,
                         handler<replication::write_result> done, duration timeout) {
  const auto request = inside_->begin(inside_->writes, std::move(done), now);
  renumbered effects{*this, out};
  inside_->client.write(request, what, deadline_after(now, timeout), now, effects);
}

void chain_client::execute(const replication::transaction& what, time_point now, network_effects& out,
                           handler<replication::transaction_result> done, duration timeout) {
  const auto request = inside_->begin(inside_->transactions, std::move(done), now);
  if (const auto refusal = replication::check_transaction(what, inside_->value_size_max))
    return inside_->end(inside_->transactions, request, refusal.error,
                        replication::transaction_result{.problem = refusal.text});
  renumbered effects{*this, out};
  inside_->client.execute(request, replication::encode_plan(what), deadline_after(now, timeout), now, effects);
}

void chain_client::start(time_point now, network_effects& out) {
  inside_->has_started = true;
  inside_->input(now, out, [&](network_effects& effects) { inside_->client.start(now, effects); });
}

void chain_client::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  if (!from.outgoing()) return;
  inside_->input(now, out, [&](network_effects& to) { inside_->client.receive(inner(from), message, now, to); });
}

void chain_client::link(const connection& which, link_state state, time_point now, network_effects& out) {
  if (!which.outgoing()) return;
  inside_->input(now, out, [&](network_effects& to) { inside_->client.link(inner(which), state, now, to); });
}

void chain_client::transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) {
  inside_->input(now, out, [&](network_effects& to) { inside_->client.transfer(inner(which), what, now, to); });
}

void chain_client::expire(time_point now, network_effects& out) {
  const auto due = inside_->client.next_deadline();
  inside_->input(now, out, [&](network_effects& effects) {
    if (due && *due <= now) inside_->client.expire(now, effects);
  });
}

std::optional<time_point> chain_client::next_deadline() const {
  return with_deferred(inside_->client.next_deadline());
}

}  // namespace artillery::sim
