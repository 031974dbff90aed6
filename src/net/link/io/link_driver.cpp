#include "net/link/io/link_driver.hpp"

#include <utility>

#include "base/entropy.hpp"
#include "net/link/io/shared_links.hpp"

namespace artillery::net {
namespace {

// Holds `link_core::link_bytes_max`, and the other records of all channels.
constexpr std::size_t link_batch_size_max = std::size_t{1} << 20U;

}  // namespace

std::shared_ptr<link_driver> link_driver::make(const asio::any_io_executor& executor, driver_options options,
                                               const bytes& prefix) {
  options.streams.frame_size_max = link_batch_size_max;
  auto made = std::make_shared<link_driver>(executor, std::move(options), prefix);
  const auto flush = [weak = std::weak_ptr{made}] {
    if (const auto self = weak.lock()) self->flush();
  };
  made->links_ =
      std::make_shared<shared_links>(link_set{detail::entropy(), prefix}, shared_links::waker{made->mailbox_, flush});
  return made;
}

link_driver::link_driver(const asio::any_io_executor& executor, driver_options options, bytes prefix)
    : driver_base{executor, std::move(options)},
      prefix_{std::move(prefix)},
      mailbox_{mailbox::open(this->executor())} {}

/// The system calls follow when the set is unlocked.
void link_driver::flush() {
  send_at_once([this] { input([this](time_point now) { shared_links::access{*links_}.flush(now, out_); }); });
}

void link_driver::on_stop(std::error_code /*why*/) {
  mailbox_->close();
  const shared_links::access locked{*links_};
  locked.set().stop();
  locked.wake();
}

void link_driver::core_receive(const connection& from, const bytes& message, time_point now) {
  const shared_links::access locked{*links_};
  locked.set().receive(from, message, now, out_);
  locked.wake();
}

void link_driver::core_link(const connection& which, link_state became, time_point now) {
  const shared_links::access locked{*links_};
  locked.set().link(which, became, now, out_);
  locked.wake();
}

void link_driver::core_expire(time_point now) {
  const shared_links::access locked{*links_};
  locked.set().expire(now, out_);
  locked.wake();
}

std::optional<time_point> link_driver::core_deadline() const {
  return shared_links::access{*links_}.set().next_deadline();
}

}  // namespace artillery::net
