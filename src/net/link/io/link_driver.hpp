#pragma once

#include <memory>
#include <optional>

#include "net/driver.hpp"

namespace artillery::net {

class mailbox;

/// Runs the connections of a node's shared links. The driver that listens passes it those that peers open.
class link_driver final : public driver_base {
public:
  /// `prefix`: see `link_set`.
  [[nodiscard]] static std::shared_ptr<link_driver> make(const asio::any_io_executor& executor, driver_options options,
                                                         const bytes& prefix);
  link_driver(const asio::any_io_executor& executor, driver_options options, bytes prefix);  // use `make` instead

  /// Returns the argument for `share_links` of other drivers. Any thread.
  [[nodiscard]] const std::shared_ptr<shared_links>& links() const noexcept { return links_; }
  /// Whether a stream with this first frame is a link. Any thread.
  [[nodiscard]] bool is_greeting(const bytes& frame) const noexcept { return frame.text().starts_with(prefix_.text()); }

private:
  class sink final : public sink_for<network_effects> {
  public:
    explicit sink(link_driver& owner) noexcept : sink_for{owner} {}
  };

  std::error_code on_start() override { return {}; }
  void on_stop(std::error_code why) override;
  void core_receive(const connection& from, const bytes& message, time_point now) override;
  void core_link(const connection& which, link_state became, time_point now) override;
  void core_completed(operation /*op*/, std::error_code /*error*/, time_point /*now*/) override {}
  void core_expire(time_point now) override;
  [[nodiscard]] std::optional<time_point> core_deadline() const override;
  void hand_on_events() override {}
  void drop_events() noexcept override {}

  void flush();

  const bytes prefix_;
  const std::shared_ptr<mailbox> mailbox_;
  std::shared_ptr<shared_links> links_;
  sink out_{*this};
};

}  // namespace artillery::net
