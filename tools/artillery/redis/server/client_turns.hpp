#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <utility>
#include <vector>

namespace tool::agent {

/// Lets the connections of one thread send one after another. The work between these turns then finds its code and
/// data in the processor's caches.
class client_turns {
public:
  class client {
  public:
    virtual void take_turn() = 0;

  protected:
    ~client() = default;
  };

  explicit client_turns(asio::any_io_executor thread) : executor_{std::move(thread)} {}

  /// Notes that this client is served. Returns whether another one was served last.
  [[nodiscard]] bool follows_other(const client& served) noexcept { return std::exchange(last_, &served) != &served; }

  /// Gives the client a turn after the handlers that are ready now, together with all clients that ask until then.
  void request_turn(std::shared_ptr<client> of);

private:
  void give_turns();

  asio::any_io_executor executor_;
  std::vector<std::shared_ptr<client>> waiting_;
  const client* last_ = nullptr;  ///< the client that was served last; it may no longer exist
};

}  // namespace tool::agent
