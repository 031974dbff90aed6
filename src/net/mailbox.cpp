#include "net/mailbox.hpp"

#include <asio/execution_context.hpp>
#include <asio/query.hpp>
#include <utility>
#include <vector>

namespace artillery::net {

/// The mailboxes of an execution context, which closes them before it is destroyed.
class mailbox::all_of_context final : public asio::execution_context::service {
public:
  static const asio::execution_context::id id;

  explicit all_of_context(asio::execution_context& owner) : asio::execution_context::service{owner} {}

  void add(std::shared_ptr<mailbox> fresh) {
    const std::lock_guard guard{mutex_};
    std::erase_if(all_, [](const std::shared_ptr<mailbox>& one) {
      const std::lock_guard guard_of_one{one->mutex_};
      return !one->to_;
    });
    all_.push_back(std::move(fresh));
  }

private:
  void shutdown() override {
    for (const auto& one : all_) one->close();
  }

  std::mutex mutex_;
  std::vector<std::shared_ptr<mailbox>> all_;
};

const asio::execution_context::id mailbox::all_of_context::id;

std::shared_ptr<mailbox> mailbox::open(const strand& to) {
  auto made = std::make_shared<mailbox>(to);
  asio::use_service<all_of_context>(asio::query(to, asio::execution::context)).add(made);
  return made;
}

strand mailbox::executor() {
  const std::lock_guard guard{mutex_};
  return to_.value().require(asio::execution::blocking_t::possibly);
}

void mailbox::close() noexcept {
  const std::lock_guard guard{mutex_};
  to_.reset();
}

}  // namespace artillery::net
