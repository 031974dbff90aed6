#include "admin/service.hpp"
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <utility>
#include "admin/front_ends.hpp"
#include "admin/open_error.hpp"

namespace artillery::admin {

namespace {

log_sink without_exceptions(log_sink sink) {
  return [sink = std::move(sink)](log_level level, std::string_view component, std::string_view message) {
    try {
      sink(level, component, message);
    } catch (...) {  // NOLINT(bugprone-empty-catch): the program's sink must not end a request
    }
  };
}

}  // namespace

service::service(const artillery::node& of, std::shared_ptr<log_monitors> monitors)
    : of_program_{of.get_executor()},
      log_{without_exceptions(detail::node_embedding::config_of(of).log)},
      guarded_{of_program_, log_},
      monitors_{std::move(monitors)} {}

service::~service() = default;

server service::open(const artillery::node& of, const config& settings, extension host) {
  const auto self = std::make_shared<service>(of, host.monitors);
  server made{self};
  try {
    self->open_ = std::make_unique<front_ends>(of, self->guarded_, settings, std::move(host), self->log_);
    self->http_ = self->open_->http_endpoint();
    if (detail::node_embedding::observers_of(of).add(self)) return made;
    self->problem_ = "the node has ended: create a new one";
  } catch (const open_error& failed) {
    self->refusal_ = failed.code();
    self->problem_ = failed.what();
  } catch (const std::system_error& failed) {
    self->refusal_ = failed.code();
    self->problem_ = std::string{"cannot open the admin server: "} + failed.what();
  }
  self->close({});
  return made;
}

// The handlers below may refer to this object, since `server` closes the executor before it releases the object.

void service::run(done when_over) {
  const auto start = [this] {
    try {
      open_->start();
    } catch (const open_error& failed) {
      log_(log_level::error, "admin", failed.what());
      close(failed.code());
    }
  };
  const bool is_open = guarded_.run_now([&] {
    if (run_done_) return when_over(errc::already_running);
    detail::on_cancel(when_over.slot(), shared_from_this(),
                      [](service& self) { self.close(asio::error::operation_aborted); });
    run_done_ = std::move(when_over);
    asio::post(guarded_, start);
  });
  if (!is_open) when_over(refusal_);
}

void service::close(std::error_code why) {
  guarded_.run_now([&] {
    guarded_.close();
    open_.reset();
    run_done_(why);
  });
}

void service::on_event(const node_event& what) {
  if (queued_events_ >= queued_events_max) {
    ++lost_events_;
    return;
  }
  ++queued_events_;
  asio::post(guarded_, [this, what] {
    --queued_events_;
    if (const std::uint64_t lost = lost_events_.exchange(0); lost != 0) open_->note(node_overflow{lost});
    open_->note(what);
  });
}

void service::on_log(log_level level, std::string_view component, std::string_view message) {
  monitors_->offer(level, component, message);
}

void service::on_leaving(bool is_leaving) {
  asio::post(guarded_, [this, is_leaving] { open_->note_leaving(is_leaving); });
}

void service::on_going(const std::string& lack) {
  asio::post(guarded_, [this, lack] { open_->note_going(lack); });
}

void service::on_ended() {
  asio::post(guarded_, [this] { close({}); });
}

void service::on_destroyed() {
  close(asio::error::operation_aborted);
}

}  // namespace artillery::admin
