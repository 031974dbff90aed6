#include "c/io/session_opening.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <utility>

namespace artillery::c_api {
namespace {

/// Completes a call that has no session for its caller. `unused` may be empty.
void fail_opening(node_host::operation& call, std::error_code error, replication::client_session unused,
                  const std::function<void(result&)>& fill = {}) {
  session_table& table = call.host->sessions();
  table.discard(std::move(unused));
  table.end_opening(call.number, std::nullopt);
  call.host->complete(call, call.is_cancelled ? asio::error::operation_aborted : error, fill);
}

void finish_opening(node_host::operation& call, session_table::entry opened) {
  if (call.is_cancelled) return fail_opening(call, {}, std::move(opened.session));
  const replication::write_result written{true, opened.token.value_or(replication::version{})};
  call.host->sessions().end_opening(call.number, std::move(opened));
  call.host->complete(call, {}, [&](result& outcome) {
    outcome.session = call.number;
    outcome.take(written);
  });
}

void acquire_lock(node& at, node_host::operation& call, const session_request& request) {
  const bool waits = request.what == session_request::kind::lock;
  replication::lock_options options;
  options.time_to_live(request.time_to_live).grace(request.grace);
  if (request.ends_with_node) options.ends_with(call.host->id());
  if (request.timeout) options.timeout(*request.timeout).deadline(clock::now() + *request.timeout);
  if (!waits) options.wait(duration{0});
  auto ended = [&call, waits, grace = request.grace](std::error_code error, replication::held_lock lock) {
    if (lock) return finish_opening(call, {std::move(lock.session()), lock.key(), lock.token(), grace});
    const bool was_queued = waits && lock.session().id() != replication::session_id::none;
    fail_opening(call, error, std::move(lock.session()), [was_queued](result& outcome) {
      if (outcome.status != ARTILLERY_TIMED_OUT || !was_queued) return;
      outcome.fail(outcome.status, std::string{"another holds the lock, or the chain is down: "} + outcome.message);
    });
  };
  at.async_acquire_lock(request.key, request.value, options,
                        asio::bind_cancellation_slot(call.cancellation.slot(), ended));
}

/// Opens a session without a lock. Retries through outages until `limit` expires.
void open_plain_session(replication::object_handle chain, node_host::operation& call, const session_request& request,
                        const std::shared_ptr<asio::steady_timer>& limit) {
  replication::session_options options{request.time_to_live};
  if (request.ends_with_node) options.ends_with(call.host->id());
  auto ended = [chain, &call, request, limit](std::error_code error, replication::client_session opened) {
    if (!error) return finish_opening(call, {std::move(opened), request.key, std::nullopt, {}});
    if (limit->expiry() <= asio::steady_timer::clock_type::now()) return fail_opening(call, errc::timed_out, {});
    const bool is_outage = error == errc::timed_out || error == errc::outcome_unknown || error == errc::session_ended;
    is_outage && !call.is_cancelled ? open_plain_session(chain, call, request, limit) : fail_opening(call, error, {});
  };
  chain.async_open_session(options, asio::bind_cancellation_slot(call.cancellation.slot(), std::move(ended)));
}

}  // namespace

void open_session(node& at, node_host::operation& call, const session_request& request) {
  if (call.host->sessions().is_full()) {
    return call.host->complete(call, {}, [](result& outcome) {
      outcome.fail(ARTILLERY_BUSY, "the node has " + std::to_string(session_table::sessions_max) +
                                       " sessions and locks: close some, including those that are lost");
    });
  }
  call.host->sessions().begin_opening(call.number, [&call] {
    call.is_cancelled = true;
    call.repeat_cancellation();
  });
  if (request.what != session_request::kind::session) return acquire_lock(at, call, request);
  // The handler of the call owns the timer, so `call` is valid while the timer exists.
  const auto limit = std::make_shared<asio::steady_timer>(at.get_executor(), request.timeout.value_or(duration::max()));
  limit->async_wait([&call, weak = std::weak_ptr{limit}](std::error_code) {
    if (!weak.expired()) call.cancellation.emit(asio::cancellation_type::all);
  });
  open_plain_session(at.at(request.key.text()), call, request, limit);
}

}  // namespace artillery::c_api
