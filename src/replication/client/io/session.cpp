#include "replication/client/io/session.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <optional>
#include <utility>

#include "artillery/replication/object_operations.hpp"

namespace artillery::replication {
namespace {

/// Opens a session. If that has waited long, for example for a chain, the time to live counts from a renewal.
class session_opener final : public composed {
public:
  session_opener(const std::shared_ptr<chain_access>& chain, duration time_to_live,
                 detail::completion<object_operations::session_signature> when_over)
      : composed{chain}, time_to_live_{time_to_live}, done_{std::move(when_over)} {}

  void start(const node_id& member) {
    on_cancel(done_.slot(), [this] { done_(asio::error::operation_aborted, {}); });
    const time_point asked_at = clock::now();
    send(session_opening{time_to_live_, member}, {},
         [this, asked_at](std::error_code error, const plan_answer& answer) {
           if (error || answer.outcome.numbers.empty()) return done_(error ? error : errc::outcome_unknown, {});
           opened(static_cast<session_id>(answer.outcome.numbers.front()), asked_at);
         });
  }

private:
  void opened(session_id id, time_point asked_at) {
    const auto alive = chain();
    const time_point now = clock::now();
    if (alive == nullptr) return done_(asio::error::operation_aborted, {});
    if (!done_) return give_up(id, asio::error::operation_aborted);
    if (now < asked_at + time_to_live_ / 2)
      return done_({}, client_session{session_binding::keep(alive, id, time_to_live_, asked_at)});
    if (std::exchange(was_renewed_, true)) return give_up(id, errc::timed_out);
    send(session_renewal{id}, {}, [this, id, now](std::error_code error, const plan_answer&) {
      if (error) return give_up(id, error);
      opened(id, now);
    });
  }

  /// The caller never gets this session, so it need not stay for its time to live.
  void give_up(session_id id, std::error_code why) {
    send(session_closing{id}, {}, [](std::error_code, const plan_answer&) {});
    done_(why, {});
  }

  duration time_to_live_;
  detail::completion<object_operations::session_signature> done_;
  bool was_renewed_ = false;
};

}  // namespace

session_binding::session_binding(const std::shared_ptr<chain_access>& chain, session_id id, duration time_to_live,
                                 time_point opened_at)
    : composed{chain},
      id_{id},
      time_to_live_{time_to_live},
      keeper_{time_to_live, opened_at},
      open_until_{keeper_.open_until()},
      timer_{executor()} {}

std::shared_ptr<session_binding> session_binding::keep(const std::shared_ptr<chain_access>& chain, session_id id,
                                                       duration time_to_live, time_point opened_at) {
  auto session = std::make_shared<session_binding>(chain, id, time_to_live, opened_at);
  session->on_strand([self = session.get()] { self->advance(); });
  chain->ending().add(session);
  return session;
}

void session_binding::renew_often() {
  on_strand([this] {
    keeper_.renew_often();
    advance();
  });
}

void session_binding::advance() {
  const time_point now = clock::now();
  const std::optional<duration> timeout = keeper_.advance(now);
  const std::optional<time_point> deadline = keeper_.next_deadline();
  if (!deadline) return end(errc::session_ended);
  open_until_ = keeper_.open_until();
  timer_.expires_after(*deadline - now);
  timer_.async_wait([this, alive = shared_from_this()](std::error_code error) {
    if (!error) advance();
  });
  if (!timeout) return;
  send(session_renewal{id_}, write_options{*timeout}, [this](std::error_code error, const plan_answer&) {
    keeper_.on_renewal(error == asio::error::operation_aborted ? errc::not_running : error, clock::now());
    advance();
  });
}

void session_binding::end(std::error_code why) {
  if (std::exchange(has_ended_, true)) return;
  keeper_.end();
  open_until_ = keeper_.open_until();
  why_ended_ = why;
  timer_.cancel();
  waiting_.complete_all(why);
}

void session_binding::wait(done when_ended) {
  const std::uint64_t number = waiting_.reserve();
  on_cancel(when_ended.slot(), [this, number] { waiting_.cancel(number); });
  on_strand([this, number, when_ended = std::move(when_ended)]() mutable {
    if (has_ended_) return when_ended(why_ended_);
    waiting_.add(number, std::move(when_ended));
  });
}

void session_binding::close(done when_closed) {
  on_strand([this, when_closed = std::move(when_closed)]() mutable {
    end({});
    if (std::exchange(is_closed_, true) && !when_closed) return;
    auto waiting = closers_.lock();
    if (waiting == nullptr) waiting = send_closing();
    waiting->push_back(std::move(when_closed));
  });
}

std::shared_ptr<session_binding::closers> session_binding::send_closing() {
  auto waiting = std::make_shared<closers>();
  closers_ = waiting;
  send(session_closing{id_}, {}, [this, waiting](std::error_code error, const plan_answer&) {
    closers_.reset();
    for (done& each : *waiting) each(error == errc::session_ended ? std::error_code{} : error);
    if (keeper_.retries_closing(error, clock::now())) send_closing();
  });
  return waiting;
}

void session_binding::let_go() {
  on_strand([this] {
    is_closed_ = true;
    end({});
  });
}

void session_binding::on_chain_ended(std::error_code /*error*/) {
  detail::post_task(executor(), detail::task::of([this, alive = shared_from_this()] { end(errc::session_ended); }));
}

// --- the handle ---

client_session& client_session::operator=(client_session&& other) noexcept {
  client_session moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

client_session::~client_session() {
  if (binding_) binding_->close({});
}

void client_session::abandon() {
  if (binding_) binding_->let_go();
}

session_id client_session::id() const noexcept {
  return binding_ ? binding_->id() : session_id::none;
}

bool client_session::is_open() const noexcept {
  return binding_ && binding_->is_open();
}

time_point client_session::open_until() const noexcept {
  // Not `time_point::min()`, since callers subtract from it.
  return binding_ ? std::max(binding_->open_until(), time_point{}) : time_point{};
}

const asio::any_io_executor& client_session::get_executor() const noexcept {
  return binding_->user_executor();
}

void client_session::start_wait(const std::shared_ptr<session_binding>& self,
                                detail::completion<void(std::error_code)> done) {
  self->wait(std::move(done));
}

void client_session::start_close(const std::shared_ptr<session_binding>& self,
                                 detail::completion<void(std::error_code)> done) {
  self->close(std::move(done));
}

void object_call_detail::start_open_session(access chain, const session_options& options,
                                            completion_with<client_session> when_over) {
  const duration time_to_live = options.time_to_live();
  if (time_to_live < session_options::time_to_live_min || time_to_live > lifetime::time_max)
    return when_over(errc::invalid_argument, {});
  std::make_shared<session_opener>(chain, time_to_live, std::move(when_over))->start(options.member());
}

}  // namespace artillery::replication
