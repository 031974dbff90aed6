#include "node/io/resize_calls.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "base/deadline.hpp"

namespace artillery::detail {

namespace {

constexpr duration settled_poll_interval = std::chrono::milliseconds{200};
constexpr duration settled_poll_timeout = std::chrono::seconds{5};

/// The size of the root is already stored, so no error may claim that nothing has changed.
resize_calls::handler after_resized_root(resize_calls::handler next) {
  return [next = std::move(next)](std::error_code error, resize_result result) {
    if (!error) return next(error, std::move(result));
    result.reason = "the root has its new size, but the number of copies is not confirmed, so retry the resize: " +
                    (result.reason.empty() ? error.message() : result.reason);
    if (error != errc::busy && error != errc::not_running) error = errc::outcome_unknown;
    next(error, std::move(result));
  };
}

}  // namespace

duration resize_calls::open_call::time_left() const noexcept {
  return until == time_point::max() ? duration::max()
                                    : std::max<duration>(until - clock::now(), std::chrono::milliseconds{1});
}

void resize_calls::resize(call_id id, std::size_t size, const resize_options& how, handler done) {
  open_call& call = open(id, how.timeout, std::move(done));
  if (chains_ == nullptr) {
    call.after_core = then(id, &resize_calls::succeed);
    core_.resize({id, size, how});
    return on_input_();
  }
  call.size = size;
  call.how = how;
  const resize_verdict verdict = check_resize_arguments(size, how, has_root_);
  const std::size_t copies = chains_->health().copies;
  call.result = {copies, copies, verdict.reason};
  if (verdict.error) return end(id, verdict.error);
  chains_->check_resize(size, how, then(id, has_root_ ? &resize_calls::resize_root : &resize_calls::resize_chains));
}

void resize_calls::wait_settled(call_id id, duration timeout, handler done) {
  open_call& call = open(id, timeout, std::move(done));
  chains_ == nullptr ? await_own_chain(id, call) : await_chains(id, call);
}

void resize_calls::on_result(const call_result& result) {
  const auto found = calls_.find(result.call);
  if (found == calls_.end()) return;
  open_call& call = found->second;
  resize_result reported = result.resized;
  call.root_size = reported.size;
  if (chains_ != nullptr)
    reported = {call.result.size, call.result.former_size, reported.reason};  // not the root's size
  std::exchange(call.after_core, {})(result.error, std::move(reported));
}

void resize_calls::end(call_id id, std::error_code error) {
  auto call = calls_.extract(id);
  if (call.empty()) return;
  core_.cancel(id);
  call.mapped().done(error, std::move(call.mapped().result));
}

void resize_calls::end_all(std::error_code error) {
  while (!calls_.empty()) end(calls_.begin()->first, error);
}

resize_calls::open_call& resize_calls::open(call_id id, duration timeout, handler done) {
  const time_point until = deadline_after(clock::now(), timeout).value_or(time_point::max());
  return calls_.emplace(id, open_call{std::move(done), until, asio::steady_timer{on_strand_.strand()}}).first->second;
}

resize_calls::handler resize_calls::then(call_id id, next_step next) {
  return [this, id, next](std::error_code error, resize_result result) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) return;
    open_call& call = found->second;
    call.result = std::move(result);
    call.how.timeout = call.time_left();
    error ? end(id, error) : (this->*next)(id, call);
  };
}

void resize_calls::resize_root(call_id id, open_call& call) {
  call.result.size = call.result.former_size;
  call.after_core = then(id, &resize_calls::resize_chains);
  core_.resize(resize_of_root(id, call.size, call.how));
  on_input_();
}

void resize_calls::resize_chains(call_id id, open_call& call) {
  chains_->resize(call.size, resize_options{call.how},
                  has_root_ ? after_resized_root(then(id, &resize_calls::confirm_root))
                            : then(id, call.how.wait ? &resize_calls::await_chains : &resize_calls::succeed));
}

/// The size of the root and the number of copies are two writes. Another resize can make both of its own between them.
void resize_calls::confirm_root(call_id id, open_call& call) {
  call.after_core = then(id, call.how.wait ? &resize_calls::await_chains : &resize_calls::succeed);
  core_.confirm_size(id, call.root_size, call.time_left());
  on_input_();
}

void resize_calls::await_chains(call_id id, open_call& call) {
  const auto checked = [this, id](std::error_code error, const std::string& pending) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) return;
    open_call& open = found->second;
    if (const std::size_t copies = chains_->health().copies; !error && open.size != 0 && copies != open.size) {
      open.result.reason = "a later resize to " + std::to_string(copies) + " has replaced this one";
      return end(id, errc::busy);
    }
    const bool needs_root = has_root_ && !std::exchange(open.has_awaited_root, false);
    if (!error && pending.empty()) return needs_root ? await_own_chain(id, open) : succeed(id, open);
    if (!error || open.result.reason.empty())
      open.result.reason = error ? "the placement table does not answer: " + error.message() : pending;
    if (clock::now() >= open.until) return end(id, errc::timed_out);
    open.pause.expires_after(std::min(settled_poll_interval, open.time_left()));
    open.pause.async_wait(on_strand_([next = then(id, &resize_calls::await_chains),
                                      result = open.result](std::error_code ended) { next(ended, result); }));
  };
  chains_->check_settled(std::min(settled_poll_timeout, call.time_left()), checked);
}

void resize_calls::await_own_chain(call_id id, open_call& call) {
  // A data chain can begin to move meanwhile.
  call.has_awaited_root = true;
  call.after_core = then(id, chains_ == nullptr ? &resize_calls::succeed : &resize_calls::await_chains);
  core_.wait_settled(id, call.time_left());
  on_input_();
}

void resize_calls::succeed(call_id id, open_call& call) {
  call.result.reason.clear();
  end(id, {});
}

}  // namespace artillery::detail
