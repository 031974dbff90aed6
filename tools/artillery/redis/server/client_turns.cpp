#include "redis/server/client_turns.hpp"

#include <asio/post.hpp>

namespace tool::agent {

void client_turns::request_turn(std::shared_ptr<client> of) {
  if (waiting_.empty()) asio::post(executor_, [this] { give_turns(); });
  waiting_.push_back(std::move(of));
}

void client_turns::give_turns() {
  for (const auto& each : std::exchange(waiting_, {})) each->take_turn();
}

}  // namespace tool::agent
