#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "admin/control/lock_times.hpp"
#include "admin/control/reply.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/notation.hpp"
#include "admin/text/printable.hpp"

namespace artillery::admin {

namespace {

using artillery::bytes;
namespace replication = artillery::replication;

const char* explain_loss(replication::lock_loss::reason why) {
  switch (why) {
    case replication::lock_loss::reason::not_renewed: return "its session could not be renewed in time";
    case replication::lock_loss::reason::session_ended: return "its session has ended";
    case replication::lock_loss::reason::object_changed: break;
  }
  return "its object was erased or changed";
}

/// Time in which a client must accept the offer of a lock.
constexpr artillery::duration offer_time = std::chrono::seconds{2};

/// Takes a lock with a session of its own, and holds it until the client sends `unlock` or disconnects.
///
/// A client may ask for an offer before the token. If it does not accept in time, for example since it is stopped, the
/// lock passes on. The client waits again when it has answered.
class lock_request final : public long_request {
public:
  lock_request(std::shared_ptr<session> to, served_node& at)
      : long_request{std::move(to), at}, chain_{at.at({})}, waiting_{at.server_executor()} {}

  void start(const control::message& request) override {
    constexpr artillery::duration day = std::chrono::hours{24};
    time_to_live_ = time_field(request.head, "ttl_ms", replication::session_options::time_to_live_min, day)
                        .value_or(replication::session_options{}.time_to_live());
    key_ = bytes_field(request.head, "key");
    chain_ = node().at(key_.text());
    value_ = request.body;
    if (const auto wait = time_field(request.head, "wait_ms", {}, day)) wait_ends_ = artillery::clock::now() + *wait;
    timeout_ = timeout_field(request.head);
    wants_offer_ = flag_field(request.head, "offer");
    if (request.body_dropped) return refuse(artillery::errc::too_large);
    const control::lock_times times{time_to_live_};
    time_to_stop_ = times.grace + times.margin;
    open_session();
    beat_every(times.margin);
    listen();
  }

private:
  void release() override {
    waiting_.cancel();
    holder_ = {};
  }

  void listen() {
    client().receive(step([this](const control::message& next) {
      const auto op = next.head.find("op");
      if (!std::exchange(is_offered_, false) || op == next.head.end() || *op != "accept") return unlock();
      offered_ ? hold(*std::exchange(offered_, std::nullopt)) : open_session();
      listen();
    }));
  }

  [[nodiscard]] bool may_wait() const { return !wait_ends_ || artillery::clock::now() < *wait_ends_; }

  /// Whether a chain exists, but has not answered in time. A failover can take longer than the timeout of a call.
  [[nodiscard]] bool is_outage(std::error_code error) {
    using artillery::errc;
    return (error == errc::timed_out || error == errc::outcome_unknown || error == errc::session_ended) &&
           (node().chain() || node().status().chain == artillery::chain_state::formed);
  }

  /// Begins an attempt. This closes the session of an earlier one. An outage ends the request once the wait and the
  /// timeout are both over.
  void open_session() {
    holder_ = {};
    is_opening_ = true;
    if (wait_ends_) {
      waiting_.expires_after(std::max(*wait_ends_ - artillery::clock::now(), timeout_));
      waiting_.async_wait(step([this](std::error_code error) {
        if (!error && is_opening_) refuse(artillery::errc::timed_out);
      }));
    }
    ask_for_session();
  }

  void ask_for_session() {
    const auto then = [this, waits = may_wait()](std::error_code error, replication::client_session opened) {
      if (error) return is_outage(error) ? ask_for_session() : refuse(error);
      is_opening_ = false;
      holder_ = std::move(opened);
      waits ? wait() : try_once();
    };
    chain_.async_open_session(replication::session_options{time_to_live_}, cancellable_step(then));
  }

  /// With `held_ms`, the client can stop in time even if this agent hangs.
  [[nodiscard]] nlohmann::json beat() const override {
    nlohmann::json message = long_request::beat();
    const artillery::duration left = std::max(holder_.open_until() - artillery::clock::now(), artillery::duration{0});
    if (is_held_) message["held_ms"] = std::chrono::floor<std::chrono::milliseconds>(left).count();
    return message;
  }

  /// Takes the lock if it is free, without the queue.
  [[nodiscard]] replication::transaction taking() const {
    return replication::transaction{}.if_absent(key_).put(key_, value_, replication::ends_with(holder_));
  }

  /// Unlike `async_lock`, a transaction has a timeout, and explains its errors. `wait_error`: why `async_lock` has
  /// failed.
  void try_once(std::error_code wait_error = {}) {
    chain_.async_transact(
        taking(), replication::write_options{timeout_},
        cancellable_step([this, wait_error](std::error_code error, const replication::transaction_result& result) {
          if (error) return refuse(error, result.problem);
          if (result.succeeded) return offer(result.version);
          wait_error ? refuse(wait_error) : give_up();
        }));
  }

  void wait() {
    is_waiting_ = true;
    if (wait_ends_) limit_wait(*wait_ends_ - artillery::clock::now());
    const auto then = [this](std::error_code error, const replication::version& token) {
      is_waiting_ = false;
      // An outage can end the session, or leave it too little time for the client's work.
      const bool is_ending = holder_.open_until() <= artillery::clock::now() + time_to_stop_;
      if (error ? error == artillery::errc::session_ended : is_ending) return open_session();
      error ? try_once(error) : offer(token);
    };
    chain_.async_lock(key_, value_, holder_, cancellable_step(then));
  }

  /// Gives up only if another holds the lock, since a short wait may be over before the chain has answered. Takes a
  /// free lock without the queue, whose first waiters may have failed. `async_lock` then finds it held.
  void limit_wait(artillery::duration left) {
    const auto again = [this](std::error_code error, const auto& result) {
      if (is_waiting_) error ? refuse(error, result.problem) : limit_wait(std::chrono::milliseconds{100});
    };
    const auto decide = [this, again](std::error_code error, const replication::objects_result& found) {
      if (!is_waiting_) return;
      if (error) return refuse(error, found.problem);
      const replication::entry& lock = found.objects.at(0);
      if (!lock.found()) return chain_.async_transact(taking(), replication::write_options{timeout_}, step(again));
      lock.session == holder_.id() ? again(error, found) : give_up();
    };
    waiting_.expires_after(left);
    waiting_.async_wait(step([this, decide](std::error_code error) {
      if (error || !is_waiting_) return;
      chain_.async_read(std::vector<bytes>{key_}, replication::strong, replication::read_options{timeout_},
                        step(decide));
    }));
  }

  void give_up() {
    finish(control::error_reply(
        "timed_out", "the lock '" + printable(key_.text()) + "' is held by another; `artillery get` shows by whom"));
  }

  void offer(const replication::version& token) {
    if (!wants_offer_) return hold(token);
    is_offered_ = true;
    offered_ = token;
    client().send(control::encode({{"ok", true}, {"more", true}, {"offer", true}}), {});
    waiting_.expires_after(offer_time);
    waiting_.async_wait(step([this, token](std::error_code error) {
      if (error || offered_ != token) return;
      offered_.reset();
      holder_ = {};
    }));
  }

  void hold(const replication::version& token) {
    is_held_ = true;
    nlohmann::json reply = beat();
    reply["token"] = to_text(token);
    reply["session"] = std::to_string(static_cast<std::uint64_t>(holder_.id()));
    client().send(control::encode(std::move(reply)), {});
    chain_.async_wait_lock_lost(key_, token, holder_, time_to_stop_,
                                cancellable_step([this](std::error_code error, const replication::lock_loss& loss) {
                                  if (is_held_) error ? refuse(error) : lose(loss);
                                }));
  }

  /// Keeps the session while the client stops its work. Closing it would pass the lock on if the chain answers again.
  void lose(const replication::lock_loss& loss) {
    stop_beating();
    waiting_.expires_after(loss.stop_by - artillery::clock::now());
    client().send(control::encode(control::error_reply(control::lock_lost, explain_loss(loss.why))), step([this] {
                    waiting_.async_wait(step([this](std::error_code error) {
                      if (!error) client().stop();
                    }));
                  }));
  }

  void unlock() {
    if (!std::exchange(is_held_, false)) return finish({{"ok", true}});
    waiting_.cancel();
    holder_.async_close(step([this](std::error_code error) { error ? refuse(error) : finish({{"ok", true}}); }));
  }

  replication::object_handle chain_;  ///< of the key; a session holds only keys of its own chain
  bytes key_;
  bytes value_;
  std::optional<artillery::time_point> wait_ends_;  ///< not set: no limit
  artillery::duration time_to_live_{};
  artillery::duration timeout_{};
  artillery::duration time_to_stop_{};
  asio::steady_timer waiting_;  ///< for the session, the lock, the client to accept it, and the client to stop
  replication::client_session holder_;
  std::optional<replication::version> offered_;  ///< the token, until the offer is accepted or has expired
  bool wants_offer_ = false;
  bool is_offered_ = false;  ///< the client has not answered an offer yet
  bool is_opening_ = false;
  bool is_waiting_ = false;
  bool is_held_ = false;
};

}  // namespace

std::shared_ptr<long_request> make_lock_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<lock_request>(std::move(client), node);
}

}  // namespace artillery::admin
