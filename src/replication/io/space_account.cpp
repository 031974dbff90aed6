#include "replication/io/space_account.hpp"

#include <sys/stat.h>

#include <asio/execution_context.hpp>
#include <map>
#include <mutex>
#include <utility>

#include "replication/chain/space_budget.hpp"

namespace artillery::replication {

struct space_account::budgets {
  std::mutex mutex;
  std::map<std::uint64_t, space_budget> of_device;
  std::map<space_budget::account, const space_account*> open;
  space_budget::account last = 0;
};

class space_account::service final : public asio::execution_context::service {
public:
  static const asio::execution_context::id id;

  explicit service(asio::execution_context& owner) : asio::execution_context::service{owner} {}

  const std::shared_ptr<budgets> all = std::make_shared<budgets>();

private:
  void shutdown() override {
    const std::lock_guard guard{all->mutex};
    all->open.clear();
  }
};

const asio::execution_context::id space_account::service::id;

space_account::space_account(const net::strand& of)
    : all_{asio::use_service<service>(asio::query(of, asio::execution::context)).all} {}

void space_account::on_news(std::function<void()> notify) {
  const std::lock_guard guard{all_->mutex};
  if (!is_closed_) notify_.swap(notify);
}

void space_account::open(const std::string& path) {
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0) return;
  const std::lock_guard guard{all_->mutex};
  if (is_closed_ || device_) return;
  number_ = ++all_->last;
  all_->of_device[about.st_dev].claim(number_, {});
  device_ = about.st_dev;
  all_->open.emplace(number_, this);
}

void space_account::close() noexcept {
  std::function<void()> former;  // destroyed without the mutex
  const std::lock_guard guard{all_->mutex};
  is_closed_ = true;
  former.swap(notify_);
  if (!device_) return;
  all_->open.erase(number_);
  const auto budget = all_->of_device.find(*device_);
  budget->second.close(number_);
  announce();
  if (budget->second.is_empty()) all_->of_device.erase(budget);
  device_.reset();
}

bool space_account::is_on(std::uint64_t device) const {
  const std::lock_guard guard{all_->mutex};
  return device_ == device;
}

void space_account::claim(const space_claim& what) {
  const std::lock_guard guard{all_->mutex};
  if (!device_) return;
  all_->of_device.at(*device_).claim(number_, what);
  announce();
}

disk_usage space_account::share(const disk_usage& measured) {
  const std::lock_guard guard{all_->mutex};
  if (!device_) return measured;
  space_budget& budget = all_->of_device.at(*device_);
  budget.measured(number_, measured);
  announce();
  return budget.usage_of(number_);
}

disk_usage space_account::usage() const {
  const std::lock_guard guard{all_->mutex};
  return device_ ? all_->of_device.at(*device_).usage_of(number_) : disk_usage{};
}

/// The mutex is locked. This account is notified, too: it may have decided by claims that have changed since.
void space_account::announce() const {
  if (!device_ || !all_->of_device.at(*device_).take_news()) return;
  for (const auto& [number, each] : all_->open) {
    if (each->device_ == device_ && each->notify_) each->notify_();
  }
}

}  // namespace artillery::replication
