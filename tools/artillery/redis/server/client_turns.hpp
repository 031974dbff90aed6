#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "redis/server/send_batch.hpp"

namespace tool::agent {

/// Lets the connections of one thread send together. That saves system calls, and the work between them finds its code
/// and data in the processor's caches.
class client_turns {
public:
  class client {
  public:
    /// The batch is open during this call.
    virtual void take_turn() = 0;

  protected:
    ~client() = default;
  };

  explicit client_turns(asio::any_io_executor thread) : executor_{std::move(thread)} {}

  /// Notes that this client is served. Returns whether another one was served last.
  [[nodiscard]] bool follows_other(const client& served) noexcept { return std::exchange(last_, &served) != &served; }

  /// Gives the client a turn after the handlers that are ready now, together with all clients that ask until then.
  void request_turn(std::shared_ptr<client> of);

  /// Opens the batch, calls `work`, and sends the batch. `work` must not call this function.
  template <class Work>
  void send_together(const Work& work) {
    is_batch_open_ = true;
    work();
    is_batch_open_ = false;
    batch_.send();
  }
  /// Returns null outside of `send_together`.
  [[nodiscard]] send_batch* open_batch() noexcept { return is_batch_open_ ? &batch_ : nullptr; }
  /// See `send_batch::obstacle`.
  [[nodiscard]] const std::string& obstacle() const noexcept { return batch_.obstacle(); }

private:
  void give_turns();

  asio::any_io_executor executor_;
  std::vector<std::shared_ptr<client>> waiting_;
  const client* last_ = nullptr;  ///< the client that was served last; it may no longer exist
  send_batch batch_;
  bool is_batch_open_ = false;
};

}  // namespace tool::agent
