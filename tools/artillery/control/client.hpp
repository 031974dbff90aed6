#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "artillery/clock.hpp"
#include "control/protocol.hpp"
#include "exit_code.hpp"
#include "support/file_descriptor.hpp"

namespace tool::control {

/// No agent is running at the path. One may start there later.
class nobody_listens : public failure {
public:
  using failure::failure;
};

/// The descriptor of `client::interrupt_on` has become readable.
class interrupted : public failure {
public:
  interrupted() : failure{exit_code::failed, "interrupted"} {}
};

/// The reader of standard output has ended, as `head -1` does.
class reader_ended : public failure {
public:
  using failure::failure;
};

/// Connection of a command to its agent. Sends one request at a time. Each wait has a deadline.
///
/// Throws `failure`: unreachable if no agent listens or the agent closes the connection, timed_out at a deadline.
class client {
public:
  /// Connects. The agent must belong to the same user or to root, unless this process runs as root.
  explicit client(const std::string& path);

  void send(std::string_view bytes, artillery::time_point deadline);
  /// Receives the next reply or event.
  [[nodiscard]] message receive(artillery::time_point deadline);

  /// Sends a request and returns the reply. Adds `version` and `timeout_ms` to `head`. The agent gives up after
  /// `timeout`; this side waits slightly longer for its reply. An error reply is thrown as a `failure` with the
  /// matching exit code. A write without a reply ends with `outcome_unknown`.
  [[nodiscard]] message request(nlohmann::json head, artillery::duration timeout);
  [[nodiscard]] message request(nlohmann::json head, std::string_view body, artillery::duration timeout);
  /// Like `request`, for one that the agent does not give up. So this side waits no longer than `timeout`.
  [[nodiscard]] message request_at_most(nlohmann::json head, artillery::duration timeout);

  /// Waits until the agent's process has ended or, if the system cannot report that, until the connection is closed.
  /// Returns false at the deadline.
  [[nodiscard]] bool wait_for_end(artillery::time_point deadline);
  /// Waits until the server closes the connection. Returns false at the deadline.
  [[nodiscard]] bool wait_for_close(artillery::time_point deadline);

  /// Waits for an event of a connection that watches, at most half a second: some changes cause no event at this agent,
  /// and others show in its status only after their event.
  void wait_for_news(artillery::time_point deadline);

  /// Like `receive`, but returns nothing when `descriptor` becomes readable first.
  [[nodiscard]] std::optional<message> receive_unless(int descriptor, artillery::time_point deadline);
  /// Receives the next message of a reply that has several. Throws an error reply as `request` does.
  [[nodiscard]] message next_part(artillery::duration timeout);

  /// Makes every wait fail when this descriptor becomes readable, for example a signalfd. The caller keeps ownership.
  void interrupt_on(int descriptor) noexcept { interrupt_ = descriptor; }

  /// Makes every wait fail with `reader_ended` when nobody reads standard output any more, even if nothing is written.
  void end_with_reader() noexcept;

private:
  [[nodiscard]] message exchange(const std::string& bytes, bool writes, artillery::duration timeout);
  void wait_for(int descriptor, short events, artillery::time_point deadline) const;

  std::string path_;
  support::file_descriptor socket_;
  int interrupt_ = -1;  // poll ignores -1
  int output_ = -1;     // likewise
  decoder decoder_;
};

}  // namespace tool::control
