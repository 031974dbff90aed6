#include "discovery/io/providers.hpp"

#include <asio/steady_timer.hpp>
#include <exception>

namespace artillery::discovery {
namespace {

constexpr std::chrono::seconds withdraw_max{1};

/// Calls a function once, when all providers have called `finished`, or when the time is over.
class last_call : public std::enable_shared_from_this<last_call> {
public:
  last_call(const net::strand& on, std::size_t expected, std::function<void()> done)
      : timer_{on}, left_{expected}, done_{std::move(done)} {}

  void start() {
    timer_.expires_after(withdraw_max);
    timer_.async_wait([self = shared_from_this()](std::error_code) { self->complete(); });
  }
  void finished() {
    if (left_ == 0) return;
    --left_;
    if (left_ == 0) timer_.cancel();
  }

private:
  void complete() {
    if (const auto done = std::exchange(done_, nullptr)) done();
  }

  asio::steady_timer timer_;
  std::size_t left_;
  std::function<void()> done_;
};

}  // namespace

void providers::log_failure(const provider& at, std::string_view why) const {
  if (log_)
    log_(log_level::error, "discovery",
         "the provider " + std::string{at.name()} + " failed, and continues: " + std::string{why});
}

template <class Function>
bool providers::guarded(provider& at, Function call) const noexcept {
  try {
    call(at);
    return true;
  } catch (const std::exception& error) {
    log_failure(at, error.what());
  } catch (...) {
    log_failure(at, "it threw an object that is no std::exception");
  }
  return false;
}

template <class Function>
void providers::at_each(Function call) noexcept {
  if (!strand_) return;
  for (const auto& one : all_) guarded(*one, call);
}

void providers::start(const net::strand& on, const context_of& make_context, log_sink log) {
  strand_ = on;
  mailbox_ = net::mailbox::open(on);
  log_ = std::move(log);
  for (std::size_t i = 0; i < all_.size(); ++i) {
    guarded(*all_[i], [&](provider& p) {
      p.start(make_context(i, mailbox_));
      for (const auto& [instance, what] : announced_) p.announce(what);
      for (const std::string& type : browsed_) p.browse(type);
      for (const std::string& type : sought_) p.browse(type);
    });
  }
}

void providers::stop() noexcept {
  at_each([](provider& p) { p.stop(); });
  strand_.reset();
  if (mailbox_ != nullptr) mailbox_->close();
  all_.clear();
}

void providers::announce(const service& what) {
  announced_[what.instance] = what;
  at_each([&](provider& p) { p.announce(what); });
}

void providers::withdraw(const node_id& instance, std::function<void()> done) {
  announced_.erase(instance);
  if (!strand_ || all_.empty()) return done();
  const auto last = std::make_shared<last_call>(*strand_, all_.size(), std::move(done));
  last->start();
  for (const auto& one : all_) {
    const auto finished = [weak = std::weak_ptr{last}, mailbox = mailbox_] {
      mailbox->post([weak] {
        if (const auto still = weak.lock()) still->finished();
      });
    };
    if (!guarded(*one, [&](provider& p) { p.withdraw(instance, finished); })) finished();
  }
}

void providers::browse(std::string_view type) {
  browsed_.emplace(type);
  at_each([&](provider& p) { p.browse(type); });
}

void providers::stop_browse(std::string_view type) {
  if (const auto at = browsed_.find(type); at != browsed_.end()) browsed_.erase(at);
  if (!sought_.contains(type)) at_each([&](provider& p) { p.stop_browse(type); });
}

void providers::seek(std::string_view type) {
  sought_.emplace(type);
  at_each([&](provider& p) { p.browse(type); });
}

void providers::stop_seek(std::string_view type) {
  if (const auto at = sought_.find(type); at != sought_.end()) sought_.erase(at);
  if (!sought_.contains(type) && !browsed_.contains(type)) at_each([&](provider& p) { p.stop_browse(type); });
}

}  // namespace artillery::discovery
