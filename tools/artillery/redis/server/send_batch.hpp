#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tool::agent {

/// Sends to many sockets with few system calls, by io_uring. If the command was built without liburing, or the system
/// refuses io_uring, each socket takes a call of its own. It never blocks, and only one thread uses it.
class send_batch {
public:
  class sender {
  public:
    /// The system has taken the first `count` bytes. After an error that is 0, and the next send meets it again.
    /// This function must not use the batch.
    virtual void batch_sent(std::size_t count) = 0;

  protected:
    ~sender() = default;
  };

  send_batch();
  send_batch(const send_batch&) = delete;
  send_batch& operator=(const send_batch&) = delete;
  ~send_batch();

  /// `by`, its socket and `text` must stay as they are until `by` is called: by a later `add`, or by `send`.
  void add(sender& by, int socket, std::string_view text);
  void send();

  /// Returns why the last large batch took a call for each socket. Empty if it did not.
  [[nodiscard]] const std::string& obstacle() const noexcept { return obstacle_; }

private:
  struct message {
    sender* by;
    int socket;
    std::string_view text;
    std::size_t sent = 0;
  };
  struct ring;

  /// Returns how many messages have been tried, from the first on.
  std::size_t send_together();

  std::vector<message> messages_;
  std::unique_ptr<ring> ring_;  // null until it is needed
  std::string obstacle_;
  bool is_refused_ = false;  // another attempt would fail, too
};

}  // namespace tool::agent
