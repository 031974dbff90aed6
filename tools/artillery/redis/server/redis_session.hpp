#pragma once

#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "redis/conversation.hpp"
#include "redis/request_reader.hpp"
#include "redis/server/redis_service.hpp"

namespace tool::agent {

/// The connection of one client of Redis.
class redis_session final : public std::enable_shared_from_this<redis_session>, public client_turns::client {
public:
  using warning_sink = std::function<void(const std::string&)>;

  redis_session(asio::ip::tcp::socket socket, redis_service& of, const redis::request_reader::limits& allowed,
                warning_sink warn);
  redis_session(const redis_session&) = delete;
  redis_session& operator=(const redis_session&) = delete;

  void start(std::uint64_t number);
  void stop();

private:
  void proceed_soon();
  void take_turn() override;
  void proceed();
  void handle_requests();
  bool handle_next();
  void read();
  void read_in_turn();
  void read_ahead();
  bool send();
  bool finish_sending(std::size_t sent);
  void forget_sent();

  asio::ip::tcp::socket socket_;
  redis_service& service_;
  redis::request_reader requests_;
  warning_sink warn_;
  std::shared_ptr<redis::conversation> talk_;
  std::shared_ptr<redis_session> kept_;  ///< this object, while it waits for the chain
  std::string outgoing_;
  bool has_warned_ = false;
  bool is_reading_ = false;
  bool is_sending_ = false;
  bool is_due_ = false;     ///< `proceed` runs or is posted, or a turn is requested
  bool is_at_end_ = false;  ///< nothing more comes from the client
  bool is_gone_ = false;    ///< a send has failed; Asio might never complete a further one
};

}  // namespace tool::agent
