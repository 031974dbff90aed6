#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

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
  return "its key was deleted or changed";
}

/// Time in which a client must accept the offer of a lock.
constexpr artillery::duration offer_time = std::chrono::seconds{2};

/// Takes a lock with a session of its own, and holds it until the client sends `unlock` or disconnects.
///
/// A client may ask for an offer before the token. If it does not accept in time, for example since it is stopped, the
/// lock passes on. The client waits again when it has answered.
///
/// If all replicas restart, or the chain is forced or restored, the client keeps the lock only if the chain answers in
/// time and still has the key.
class lock_request final : public long_request {
public:
  lock_request(std::shared_ptr<session> to, served_node& at)
      : long_request{std::move(to), at}, waiting_{at.server_executor()} {}

  void start(const control::message& request) override {
    constexpr artillery::duration day = std::chrono::hours{24};
    if (const auto ttl = time_field(request.head, "ttl_ms", replication::session_options::time_to_live_min, day))
      options_.time_to_live(*ttl);
    key_ = bytes_field(request.head, "key");
    value_ = request.body;
    if (const auto wait = time_field(request.head, "wait_ms", {}, day)) wait_ends_ = artillery::clock::now() + *wait;
    options_.timeout(timeout_field(request.head));
    wants_offer_ = flag_field(request.head, "offer");
    if (request.body_dropped) return refuse(artillery::errc::too_large);
    const control::lock_times times{options_.time_to_live()};
    options_.grace(times.grace + times.margin);
    acquire();
    beat_every(times.margin);
    listen();
  }

  /// The client needs time to stop its program, so the lock must not pass on before it expires.
  void on_server_closing() override {
    if (is_held_) lock_.session().abandon();
  }

private:
  void release() override {
    waiting_.cancel();
    lock_ = {};
  }

  void listen() {
    client().receive(step([this](const control::message& next) {
      const auto op = next.head.find("op");
      if (!std::exchange(is_offered_, false) || op == next.head.end() || *op != "accept") return unlock();
      lock_ ? hold() : acquire();
      listen();
    }));
  }

  [[nodiscard]] bool knows_chain() const {
    return node().chain() || node().status().chain == artillery::chain_state::formed;
  }

  void acquire() {
    if (wait_ends_) options_.wait(*wait_ends_ - artillery::clock::now());
    node().async_acquire_lock(key_, value_, options_,
                              cancellable_step([this](std::error_code error, replication::held_lock result) {
                                if (error) return refuse(error, result.problem());
                                lock_ = std::move(result);
                                lock_ ? offer() : give_up();
                              }));
    if (knows_chain()) return;
    // A command waits through an outage, but not for a chain that may never be formed.
    waiting_.expires_after(replication::default_timeout);
    waiting_.async_wait(step([this](std::error_code error) {
      if (!error && !lock_ && !knows_chain()) refuse(artillery::errc::timed_out);
    }));
  }

  /// With `held_ms`, the client can stop in time even if this agent hangs.
  [[nodiscard]] nlohmann::json beat() const override {
    nlohmann::json message = long_request::beat();
    const artillery::duration left =
        std::max(lock_.session().open_until() - artillery::clock::now(), artillery::duration{0});
    if (is_held_) message["held_ms"] = std::chrono::floor<std::chrono::milliseconds>(left).count();
    return message;
  }

  void give_up() {
    finish(control::error_reply(
        "timed_out", "the lock '" + printable(key_.text()) + "' is held by another; `artillery get` shows by whom"));
  }

  void offer() {
    if (!wants_offer_) return hold();
    is_offered_ = true;
    client().send(control::encode({{"ok", true}, {"more", true}, {"offer", true}}), {});
    waiting_.expires_after(offer_time);
    waiting_.async_wait(step([this, token = lock_.token()](std::error_code error) {
      if (!error && is_offered_ && lock_.token() == token) lock_ = {};
    }));
  }

  void hold() {
    is_held_ = true;
    nlohmann::json reply = beat();
    reply["token"] = to_text(lock_.token());
    reply["session"] = std::to_string(static_cast<std::uint64_t>(lock_.session().id()));
    client().send(control::encode(std::move(reply)), {});
    lock_.async_wait_lost(cancellable_step([this](std::error_code error, const replication::lock_loss& loss) {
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
    lock_.async_release(step([this](std::error_code error) { error ? refuse(error) : finish({{"ok", true}}); }));
  }

  bytes key_;
  bytes value_;
  std::optional<artillery::time_point> wait_ends_;  ///< not set: no limit
  replication::lock_options options_;
  asio::steady_timer waiting_;   ///< for a chain, for the client to accept the lock, and for the client to stop
  replication::held_lock lock_;  ///< empty again if an offer has expired
  bool wants_offer_ = false;
  bool is_offered_ = false;  ///< the client has not answered an offer yet
  bool is_held_ = false;
};

}  // namespace

std::shared_ptr<long_request> make_lock_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<lock_request>(std::move(client), node);
}

}  // namespace artillery::admin
