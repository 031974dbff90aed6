#include "admin/control/control_server.hpp"

#include <unistd.h>

#include <string>
#include <utility>

#include "admin/control/peer.hpp"

namespace artillery::admin {

namespace {

std::string explain_full(const control_server::limits& allowed) {
  return "the agent has reached its limit of " + std::to_string(allowed.sessions_max) +
         " connected commands. End some of them, or " + allowed.remedy;
}

}  // namespace

control_server::control_server(const asio::any_io_executor& executor, int listening, session_factory make_session,
                               const limits& allowed, log_sink log)
    : acceptor_{{executor, asio::local::stream_protocol{}, listening},
                "commands",
                std::move(log),
                [this](session::socket_type socket) { welcome(std::move(socket)); }},
      make_session_{std::move(make_session)},
      allowed_{allowed},
      refusal_{"the request was refused, and nothing was changed: " + explain_full(allowed)} {}

control_server::~control_server() {
  for (const auto& each : sessions_) {
    if (const auto open = each.lock()) open->on_server_closing();
  }
  stop_sessions(sessions_);
  stop_sessions(reserve_);
}

void control_server::welcome(session::socket_type socket) {
  const auto peer = control::peer_of(socket.native_handle());
  if (!peer || (peer->uid != ::geteuid() && peer->uid != 0)) return;
  const auto made = make_session_(std::move(socket));
  if (has_room()) {
    is_full_ = false;
    sessions_.push_back(made);
    return made->start({});
  }
  if (!std::exchange(is_full_, true)) acceptor_.warn("commands are refused: " + explain_full(allowed_));
  std::erase_if(reserve_, [](const auto& one) { return one.expired(); });
  if (reserve_.size() >= reserve_max) {
    if (const auto oldest = reserve_.front().lock()) oldest->turn_away(refusal_);
    reserve_.erase(reserve_.begin());
  }
  reserve_.push_back(made);
  made->start([this](const std::shared_ptr<session>& waiting) { return admit(waiting); });
}

bool control_server::has_room() {
  std::erase_if(sessions_, [](const auto& one) { return one.expired(); });
  return sessions_.size() < allowed_.sessions_max;
}

/// Moves a session out of the reserve if there is room now. Otherwise returns the text of the refusal.
std::string control_server::admit(const std::shared_ptr<session>& waiting) {
  if (!has_room()) return refusal_;
  std::erase_if(reserve_, [&](const auto& one) { return one.lock() == waiting; });
  sessions_.push_back(waiting);
  return {};
}

}  // namespace artillery::admin
