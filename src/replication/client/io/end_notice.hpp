#pragma once

#include <asio/error.hpp>
#include <cstddef>
#include <memory>
#include <mutex>
#include <system_error>
#include <vector>

namespace artillery::replication {

/// Notifies objects that their client or node has ended, so that their timers do not keep the context running. The
/// destructor counts as that end. Any thread.
class end_notice {
public:
  class listener {
  public:
    virtual ~listener() = default;
    /// Any thread. It must not call the client or node. `error` is that of their pending calls.
    virtual void on_chain_ended(std::error_code error) = 0;
  };

  end_notice() = default;
  end_notice(const end_notice&) = delete;
  end_notice& operator=(const end_notice&) = delete;
  ~end_notice() { give(asio::error::operation_aborted); }

  /// If the notice was already given, `one` receives it at once.
  void add(const std::shared_ptr<listener>& one);
  /// Only the first notice counts.
  void give(std::error_code error);

private:
  std::mutex mutex_;
  std::vector<std::weak_ptr<listener>> listeners_;
  std::size_t prunes_at_ = 0;
  std::error_code given_;
};

}  // namespace artillery::replication
