#include "agent/control_server.hpp"

#include <unistd.h>

#include <string>
#include <utility>

#include "control/peer.hpp"

namespace tool::agent {

control_server::control_server(const asio::any_io_executor& executor, int listening, request_handler& handler,
                               feed& events, std::size_t value_size_max, agent_log& log)
    : acceptor_{{executor, asio::local::stream_protocol{}, listening},
                "commands",
                log,
                [this](session::socket_type socket) { welcome(std::move(socket)); }},
      handler_{handler},
      events_{events},
      value_size_max_{value_size_max} {}

control_server::~control_server() {
  for (const auto& one : sessions_) {
    if (const auto alive = one.lock()) alive->stop();
  }
}

void control_server::welcome(session::socket_type socket) {
  const auto peer = control::peer_of(socket.native_handle());
  if (!peer || (peer->uid != ::geteuid() && peer->uid != 0)) return;
  std::erase_if(sessions_, [](const auto& one) { return one.expired(); });
  const bool is_full = sessions_.size() >= sessions_max;
  if (is_full && !is_full_)
    acceptor_.warn(std::to_string(sessions_max) +
                   " commands are connected; further ones are refused until some of them end");
  is_full_ = is_full;
  if (is_full) return;
  auto made = std::make_shared<session>(std::move(socket), handler_, events_, value_size_max_);
  sessions_.push_back(made);
  made->start();
}

}  // namespace tool::agent
