#include <string>

#include "catch.hpp"
#include "net/event_loop.hpp"
#include "net/hub_peer.hpp"
#include "net/link/io/link_driver.hpp"

namespace artillery::net {
namespace {

/// Passes links to their driver, as the port of many chains does. Returns the frames of other streams to their sender.
class sharing_server final : public driver_base {
public:
  explicit sharing_server(asio::io_context& io) : driver_base{io.get_executor(), {}} {}

  std::shared_ptr<link_driver> links;  // only the port has them
  std::shared_ptr<sharing_server> next;
  std::size_t received = 0;
  bool is_down = false;

private:
  struct sink final : sink_for<network_effects> {
    explicit sink(sharing_server& owner) : sink_for{owner} {}
  };

  std::error_code on_start() override { return listen_streams(loopback); }
  void on_stop(std::error_code /*why*/) override {}
  void core_receive(const connection& from, const bytes& frame, time_point /*now*/) override {
    ++received;
    if (links == nullptr) return sink{*this}.send(from, {}, {&frame, 1});
    const auto first = std::make_shared<std::vector<bytes>>(1, frame);
    links->is_greeting(frame) ? pass_stream(from.number, links, first) : pass_stream(from.number, next, first);
  }
  void core_link(const connection& /*which*/, link_state became, time_point /*now*/) override {
    is_down |= became == link_state::down;
  }
  void core_completed(operation /*op*/, std::error_code /*error*/, time_point /*now*/) override {}
  void core_expire(time_point /*now*/) override {}
  [[nodiscard]] std::optional<time_point> core_deadline() const override { return std::nullopt; }
  void hand_on_events() override {}
  void drop_events() noexcept override {}
};

}  // namespace

TEST_CASE("a stream with a channel behaves like a plain one", "[net][link]") {
  asio::io_context io;
  const auto port = std::make_shared<sharing_server>(io);
  const auto echo = port->next = std::make_shared<sharing_server>(io);
  const auto own_links = link_driver::make(io.get_executor(), {}, "link");
  port->links = link_driver::make(io.get_executor(), {}, "link");
  echo->share_links(port->links->links());
  for (driver_base* each : std::array<driver_base*, 4>{port.get(), echo.get(), own_links.get(), port->links.get()})
    each->run({[](std::error_code /*why*/) {}, io.get_executor()});
  run_ready(io);
  port->links->share_port(port->streams_bound());

  peer client{io};
  client.hub->share_links(own_links->links());
  client.hub->open(1, port->streams_bound());
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  std::vector<bytes> sent;
  const auto send = [&](std::size_t padding) {
    client.send(1, sent.emplace_back(std::to_string(sent.size()) + std::string(padding, ' ')).text());
  };
  const auto is_answered = [&] { return client.frames.size() == sent.size(); };
  while (client.hub->counters().frames_shared == 0) {
    send(0);
    REQUIRE(runs_until(io, is_answered));
    REQUIRE(sent.size() < 10'000);
  }

  SECTION("small and large frames keep their order, also through congestion") {
    for (std::size_t i = 1; i <= 200; ++i) {
      send(i % 50 == 0 ? 3'000'000 : i % 23 * 190);
      if (i % 2 == 0) io.poll_one();
    }
    REQUIRE(runs_until(io, is_answered));
    CHECK((client.frames == sent));
    CHECK(client.told(1, link_state::congested));
  }
  SECTION("the last frames arrive before the end") {
    send(0);
    client.hub->close(1);
    REQUIRE(runs_until(io, [&] { return echo->is_down && client.hub->size() == 0; }));
    CHECK(echo->received == sent.size());
  }
  SECTION("it goes down when its peer stops") {
    echo->shut_down();
    CHECK(runs_until(io, [&] { return client.told(1, link_state::down); }));
  }
  SECTION("it loses nothing with the link") {
    own_links->shut_down();
    send(0);
    REQUIRE(runs_until(io, is_answered));
    CHECK((client.frames == sent));
  }
}

}  // namespace artillery::net
