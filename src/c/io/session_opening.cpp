#include "c/io/session_opening.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <utility>

namespace artillery::c_api {
namespace {

/// Only the node's thread uses it.
class session_opening : public std::enable_shared_from_this<session_opening> {
public:
  session_opening(node& at, node_host::operation& call, session_request request)
      : call_{call},
        table_{call.host->sessions()},
        request_{std::move(request)},
        options_{request_.time_to_live},
        chain_{at.at(request_.key.text())},
        timer_{at.get_executor()} {
    if (request_.ends_with_node) options_.ends_with(call.host->id());
  }

  void start() {
    const auto give_up = [weak = weak_from_this()](auto...) {
      if (const auto self = weak.lock()) self->fail(asio::error::operation_aborted);
    };
    table_.begin_opening(call_.number, give_up);
    call_.cancellation.slot().assign(give_up);
    if (request_.timeout) {
      timer_.expires_after(*request_.timeout);
      timer_.async_wait([self = shared_from_this()](std::error_code error) {
        if (!error) self->fail(errc::timed_out);
      });
    }
    open();
  }

private:
  /// Returns the handler of a step, which passes its value to `then`. An outage begins the work again.
  template <class Then>
  auto step(Then then) {
    auto ended = [self = shared_from_this(), then](std::error_code error, auto value) {
      if (self->has_ended_) return;
      if (error == errc::timed_out || error == errc::outcome_unknown || error == errc::session_ended)
        return self->open();
      error ? self->fail(error) : then(std::move(value));
    };
    return asio::bind_cancellation_slot(step_cancellation_.slot(), std::move(ended));
  }

  /// Closing the session of an earlier attempt undoes a write whose outcome is unknown.
  void open() {
    table_.discard(std::exchange(session_, {}));
    chain_.async_open_session(options_, step([this](replication::client_session opened) {
                                session_ = std::move(opened);
                                if (request_.what == session_request::kind::session) return succeed(std::nullopt);
                                request_.what == session_request::kind::lock ? wait_for_lock() : try_lock();
                              }));
  }

  void wait_for_lock() {
    chain_.async_lock(request_.key, request_.value, session_,
                      step([this](const replication::version& token) { locked(token); }));
  }

  void try_lock() {
    replication::transaction taking;
    taking.if_absent(request_.key).put(request_.key, request_.value, replication::ends_with(session_));
    chain_.async_transact(std::move(taking), step([this](const replication::transaction_result& written) {
                            written.succeeded ? locked(written.version) : fail({});
                          }));
  }

  /// An outage may have left the session so little time that the lock would count as lost at once.
  void locked(const replication::version& token) {
    session_.open_until() > clock::now() + request_.grace ? succeed(token) : open();
  }

  void succeed(const std::optional<replication::version>& token) {
    table_.end_opening(call_.number, session_table::entry{std::move(session_), request_.key, token, request_.grace});
    end({}, [number = call_.number, token](result& outcome) {
      outcome.session = number;
      outcome.take(replication::write_result{true, token.value_or(replication::version{})});
    });
  }

  /// `error` is not set if `try_lock` has found another holder.
  void fail(std::error_code error) {
    if (has_ended_) return;
    const bool was_queued =
        request_.what == session_request::kind::lock && session_.id() != replication::session_id::none;
    table_.end_opening(call_.number, std::nullopt);
    end(error, [was_queued](result& outcome) {
      if (outcome.status != ARTILLERY_TIMED_OUT || !was_queued) return;
      outcome.fail(outcome.status, std::string{"another holds the lock, or the chain is down: "} + outcome.message);
    });
    table_.discard(std::exchange(session_, {}));
  }

  /// Completes the call later, since that destroys the signal whose handler may be running.
  void end(std::error_code error, std::function<void(result&)> fill) {
    has_ended_ = true;
    timer_.cancel();
    step_cancellation_.emit(asio::cancellation_type::all);
    asio::post(timer_.get_executor(),
               [&call = call_, error, fill = std::move(fill)] { call.host->complete(call, error, fill); });
  }

  node_host::operation& call_;  // valid until `has_ended_`
  session_table& table_;
  const session_request request_;
  replication::session_options options_;
  replication::object_handle chain_;
  replication::client_session session_;
  asio::steady_timer timer_;
  asio::cancellation_signal step_cancellation_;
  bool has_ended_ = false;
};

}  // namespace

void open_session(node& at, node_host::operation& call, const session_request& request) {
  if (!call.host->sessions().is_full()) return std::make_shared<session_opening>(at, call, request)->start();
  call.host->complete(call, {}, [](result& outcome) {
    outcome.fail(ARTILLERY_BUSY, "the node has " + std::to_string(session_table::sessions_max) +
                                     " sessions and locks: close some, including those that are lost");
  });
}

}  // namespace artillery::c_api
