#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <thread>

namespace artillery::replication {

/// Runs long work away from the replica's strand, one piece at a time. It uses the user's executor, or starts a thread
/// for each piece.
class copier {
public:
  explicit copier(asio::any_io_executor elsewhere);
  copier(const copier&) = delete;
  copier& operator=(const copier&) = delete;
  ~copier();

  /// Call this only after the previous piece has ended. If no thread can be started, the work runs in the calling
  /// thread.
  void run(std::function<void()> work);
  /// Waits for the running piece. No work runs afterwards.
  void stop() noexcept;

private:
  struct state;

  asio::any_io_executor elsewhere_;
  std::shared_ptr<state> state_;
  std::thread thread_;
};

}  // namespace artillery::replication
