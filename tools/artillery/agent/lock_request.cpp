#include <algorithm>
#include <chrono>

#include "agent/long_request.hpp"
#include "agent/request_fields.hpp"
#include "control/reply.hpp"
#include "notation.hpp"
#include "output/table.hpp"

namespace tool::agent {

namespace {

using artillery::bytes;
namespace replication = artillery::replication;

/// Takes a lock with a session of its own, and holds it until the client sends `unlock` or disconnects.
class lock_request final : public long_request {
public:
  lock_request(std::shared_ptr<session> to, artillery::node& at)
      : long_request{std::move(to), at}, waiting_{at.get_executor()} {}

  void start(const control::message& request) override {
    constexpr artillery::duration day = std::chrono::hours{24};
    const auto time_to_live = time_field(request.head, "ttl_ms", replication::session_options::time_to_live_min, day)
                                  .value_or(replication::session_options{}.time_to_live());
    key_ = bytes_field(request.head, "key");
    value_ = request.body;
    wait_ = time_field(request.head, "wait_ms", {}, day);
    timeout_ = timeout_field(request.head);
    if (request.body_dropped) return refuse(artillery::errc::too_large);
    node().async_open_session(replication::session_options{time_to_live},
                              cancellable_step([this](std::error_code error, replication::client_session opened) {
                                if (error) return refuse(error);
                                holder_ = std::move(opened);
                                try_once();
                              }));
    beat_every(std::min<artillery::duration>(time_to_live / 6, std::chrono::seconds{1}));
    client().receive(step([this](const control::message&) { unlock(); }));
  }

private:
  void release() override {
    waiting_.cancel();
    watch_ = {};
    holder_ = {};
  }

  /// Unlike `async_lock`, a transaction has a timeout, and explains its errors.
  void try_once() {
    replication::transaction taking;
    taking.if_absent(key_).put(key_, value_, replication::ends_with(holder_));
    node().async_transact(
        std::move(taking), replication::write_options{timeout_},
        cancellable_step([this](std::error_code error, const replication::transaction_result& result) {
          if (error) return refuse(error, result.problem);
          result.succeeded ? hold(result.version) : wait();
        }));
  }

  void wait() {
    if (wait_ == artillery::duration{0}) return give_up();
    if (wait_) {
      waiting_.expires_after(*wait_);
      waiting_.async_wait(step([this](std::error_code error) {
        if (!error && !is_held_) give_up();
      }));
    }
    node().async_lock(key_, value_, holder_,
                      cancellable_step([this](std::error_code error, const replication::version& token) {
                        error ? refuse(error) : hold(token);
                      }));
  }

  void give_up() {
    finish(control::error_reply("timed_out", "the lock '" + output::printable(key_.text()) +
                                                 "' is held by another; `artillery get` shows by whom"));
  }

  void hold(const replication::version& token) {
    is_held_ = true;
    client().send(control::encode({{"ok", true},
                                   {"more", true},
                                   {"token", to_text(token)},
                                   {"session", std::to_string(static_cast<std::uint64_t>(holder_.id()))}}),
                  {});
    holder_.async_wait_ended(step([this](std::error_code error) {
      if (error) lose("its session could not be renewed in time");
    }));
    watch_ = node().watch(replication::key_range::only(key_), token);
    watch_object();
  }

  /// Notices if somebody erases or overwrites the object. Without a history of changes, only the session is observed.
  void watch_object() {
    watch_.async_next(step([this](std::error_code error, const replication::change_batch& batch) {
      if (error == artillery::errc::timed_out && is_held_) return watch_object();
      if (error) return;
      const bool has_expired = batch.changes.at(0).what == replication::change::kind::expire;
      lose(has_expired ? "its session has ended" : "another client has erased or changed its object");
    }));
  }

  void lose(const std::string& why) {
    if (is_held_) finish(control::error_reply(control::lock_lost, why));
  }

  void unlock() {
    if (!std::exchange(is_held_, false)) return finish({{"ok", true}});
    waiting_.cancel();
    holder_.async_close(step([this](std::error_code error) { error ? refuse(error) : finish({{"ok", true}}); }));
  }

  bytes key_;
  bytes value_;
  std::optional<artillery::duration> wait_;  ///< not set: no limit
  artillery::duration timeout_{};
  asio::steady_timer waiting_;
  replication::client_session holder_;
  replication::watch watch_;
  bool is_held_ = false;
};

}  // namespace

std::shared_ptr<long_request> make_lock_request(std::shared_ptr<session> client, artillery::node& node) {
  return std::make_shared<lock_request>(std::move(client), node);
}

}  // namespace tool::agent
