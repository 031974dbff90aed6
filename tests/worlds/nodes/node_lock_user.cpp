#include "worlds/nodes/node_lock_user.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

constexpr duration lock_time_to_live = std::chrono::seconds{4};
constexpr duration lock_grace = std::chrono::seconds{1};
constexpr duration lock_call_timeout = std::chrono::seconds{3};
constexpr duration lock_retry_pause = std::chrono::milliseconds{400};

}  // namespace

node_lock_user::node_lock_user(world& where, machine& at, node_checks& checks, detail::random random)
    : world_{where}, machine_{at}, checks_{checks}, random_{random} {
  end_turn();
}

void node_lock_user::begin_turn() {
  execute(replication::session_opening{lock_time_to_live, {}}, lock_call_timeout,
          [this, asked_at = local_time()](const call_answer& answer) {
            if (answer.error) return end_turn();
            session_ = static_cast<replication::session_id>(replication::decode_outcome(answer.outcome)->numbers.at(0));
            keeper_.emplace(lock_time_to_live, asked_at);
            try_lock();
            advance();
          });
}

void node_lock_user::try_lock() {
  replication::transaction taking;
  taking.if_absent(bytes{lock_key}).put(bytes{lock_key}, {}, replication::ends_with(session_));
  execute(taking, lock_call_timeout, [this](const call_answer& answer) {
    if (answer.error) return end_turn();
    if (!answer.write.applied) return schedule(local_time() + lock_retry_pause, [this] { try_lock(); });
    if (keeper_->open_until() <= local_time() + lock_grace) return end_turn();
    ++taken_;
    token_ = answer.write.version;
    holder_.emplace(bytes{lock_key}, token_, session_, lock_grace);
    checks_.on_work(token_, true);
    schedule(local_time() + std::chrono::seconds{random_.between(1, 20)}, [this] { end_work(); });
    advance();
  });
}

/// A holder that loses the connection to its node works for as long as it may count on its session.
void node_lock_user::end_work() {
  const std::uint64_t kind = random_.below(4);
  if (kind == 0) return end_turn();
  if (kind == 1) return break_lock();
  is_disconnected_ = true;
}

/// Erases the lock's object, as an operator may. The session goes on, so only the holder's observer can notice it.
void node_lock_user::break_lock() {
  checks_.on_work(token_, false);
  replication::transaction breaking;
  breaking.if_version(bytes{lock_key}, token_).erase(bytes{lock_key});
  execute(breaking, lock_call_timeout,
          [this](const call_answer& answer) { answer.error ? end_turn() : await_notice(0); });
}

/// The holder cannot notice a loss while strong reads fail. `reads`: how many in a row have shown the loss.
void node_lock_user::await_notice(int reads) {
  constexpr int reads_max = 5;
  if (holder_->loss()) return;
  if (reads == reads_max)
    return checks_.fail("the holder at " + machine_.config.name + " does not notice the loss of its lock");
  const auto send = [](client_program& client, replication::request_id id, time_point now, network_effects& out) {
    client.read(id, bytes{lock_key}, replication::strong, {}, {}, now + lock_call_timeout, now, out);
  };
  call(send, lock_call_timeout, [this, reads](const call_answer& answer) {
    if (!answer.error && answer.read.version == token_) return end_turn();  // another history lacks the erasure
    schedule(local_time() + lock_call_timeout, [this, next = answer.error ? 0 : reads + 1] { await_notice(next); });
  });
}

void node_lock_user::advance() {
  const time_point now = local_time();
  if (const auto timeout = keeper_->advance(now)) {
    execute(replication::session_renewal{session_}, *timeout, [this](const call_answer& answer) {
      if (holder_ && !answer.error) checks_.on_renewal(token_, answer.write.version.epoch);
      keeper_->on_renewal(answer.error, local_time());
      advance();
    });
  }
  if (const auto asked = holder_ ? holder_->advance(keeper_->open_until(), now) : std::nullopt) {
    const auto send = [&](client_program& client, replication::request_id id, time_point, network_effects& out) {
      client.query(id, *asked, replication::strong, {}, now + lock_call_timeout, now, out);
    };
    call(send, lock_call_timeout, [this](const call_answer& answer) {
      holder_->on_answer(answer.error, answer.query, local_time());
      advance();
    });
  }
  // The work takes all the time that it may to stop.
  if (holder_ && holder_->loss()) return schedule(std::max(now, holder_->loss()->stop_by), [this] { end_turn(); });
  if (keeper_->has_ended()) return end_turn();
  const time_point next = std::min(keeper_->next_deadline().value_or(time_point::max()),
                                   holder_ ? holder_->next_deadline().value_or(time_point::max()) : time_point::max());
  if (std::exchange(wakes_at_, next) != next) schedule(next, [this] { advance(); });
}

/// The lock passes on when the session expires.
void node_lock_user::end_turn() {
  if (holder_) checks_.on_work(token_, false);
  ++turn_;
  is_disconnected_ = false;
  holder_.reset();
  keeper_.reset();
  wakes_at_.reset();
  schedule(local_time() + lock_retry_pause, [this] { begin_turn(); });
}

void node_lock_user::schedule(time_point when, std::function<void()> what) {
  world_.schedule(std::max(world_.now(), machine_.clock.true_at(when)), [this, turn = turn_, what = std::move(what)] {
    if (turn == turn_) what();
  });
}

void node_lock_user::call(const simulated_modules::client_input& input, duration timeout, answer_handler done) {
  const auto open = std::make_shared<answer_handler>(std::move(done));
  const auto end_call = [this, open, turn = turn_](const call_answer& answer) {
    if (turn == turn_ && *open) std::exchange(*open, {})(answer);
  };
  schedule(local_time() + timeout, [end_call] { end_call({.error = errc::timed_out}); });
  if (machine_.process != nullptr && !is_disconnected_) machine_.process->call(input, end_call, checks_.chain());
}

void node_lock_user::execute(const replication::write_plan& plan, duration timeout, answer_handler done) {
  const auto send = [&](client_program& client, replication::request_id id, time_point now, network_effects& out) {
    client.execute(id, replication::encode_plan(plan), now + timeout, now, out);
  };
  call(send, timeout, [done = std::move(done)](call_answer answer) {
    if (!answer.error) answer.error = replication::decode_outcome(answer.outcome)->refusal.error;
    done(answer);
  });
}

}  // namespace artillery::sim
