#pragma once

#include <array>
#include <asio/local/stream_protocol.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "control/protocol.hpp"
#include "read_record.hpp"

namespace failover {

/// Strong reads through one connection to an agent's socket. The agent's own replica answers them if it may. The reads
/// are sent without waiting for answers, so a stopped agent receives them when it resumes.
///
/// Belongs to the context of its executor. Do not call its functions while that context runs on another thread.
class agent_reader {
public:
  agent_reader(const asio::any_io_executor& executor, std::string path, std::uint32_t client, std::size_t agent,
               read_record& record);

  /// Reads this object if there is a connection. Otherwise opens a connection.
  void read(const std::string& key);

private:
  void connect();
  void send();
  void receive();
  void take_answers();
  void break_off();

  asio::local::stream_protocol::socket socket_;
  std::string path_;
  std::uint32_t client_;
  std::size_t agent_;
  read_record& record_;
  enum class state { closed, connecting, open } state_ = state::closed;
  bool is_sending_ = false;
  std::string waiting_;  ///< requests that are not sent yet
  std::string sent_;
  std::deque<read_record::slot> asked_;  ///< unanswered reads, in the order in which answers arrive
  tool::control::decoder decoder_;
  std::array<char, std::size_t{64} << 10U> piece_{};
};

}  // namespace failover
