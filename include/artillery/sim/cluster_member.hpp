#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/sim/parts.hpp"

namespace artillery::sim {

/// A member of a cluster in a simulated world. It runs the same protocol code as `membership::cluster`, whose header
/// describes the calls and their errors. Link `artillery::sim_protocols`.
///
/// As a part of your program, the member receives all streams that the host accepts, and all datagrams whose first byte
/// is 0xA7. If a call returns an error, it has changed nothing, and its handler is not called.
class cluster_member final : public part {
public:
  /// Receives an event: see `on_event`.
  using event_handler = std::function<void(const membership::event&, time_point now, network_effects& out)>;
  /// Receives the outcome of `send`.
  using send_handler = std::function<void(std::error_code, time_point now, network_effects& out)>;
  /// Receives each answer to a `query`, and then its end.
  using query_handler = std::function<void(const membership::query_progress&, time_point now, network_effects& out)>;

  /// `at` is the endpoint of the host. The member joins through `seeds`, which may include `at`. `seed` determines its
  /// random numbers, and its id unless `config.id` is set: give each start of each member another one.
  /// `bind`, `advertise`, `snapshot` and `log` of the configuration are ignored. Throws `std::logic_error` if the
  /// configuration or an endpoint is invalid, or if `keys` or `group` is set.
  cluster_member(const endpoint& at, std::vector<endpoint> seeds, std::uint64_t seed, membership::config config = {});
  /// Open calls end without a call of their handlers.
  ~cluster_member() override;

  /// Sets the function that receives all later events. Without one, events are dropped.
  void on_event(event_handler handler);

  /// Returns all known members, this one first. Failed and left ones are included.
  [[nodiscard]] std::vector<membership::member> members() const;
  /// Returns this member's own entry of `members`.
  [[nodiscard]] membership::member self() const;
  /// Returns true once `leave` has finished.
  [[nodiscard]] bool has_left() const;

  /// Sends an event to all other members. Does not wait for room: returns `errc::would_overflow` instead.
  std::error_code broadcast(std::string topic, bytes payload, time_point now, network_effects& out);
  /// Sends a message to one member, like `membership::cluster::async_send`.
  std::error_code send(const node_id& to, std::string topic, bytes payload, time_point now, network_effects& out,
                       send_handler done = {}, const membership::send_options& options = {});
  /// Sends a query. `progress` receives each answer, and then `query_end`.
  std::error_code query(std::string topic, bytes payload, time_point now, network_effects& out, query_handler progress,
                        const membership::query_options& options = {});
  /// Answers a query that the handler of `on_event` has received.
  std::error_code answer(const membership::query& asked, bytes payload, time_point now, network_effects& out);
  /// Replaces this member's tags. The other members then report `membership::updated`.
  std::error_code set_tags(membership::tag_map tags, time_point now, network_effects& out);
  /// Begins to leave the cluster: see `has_left`.
  std::error_code leave(time_point now, network_effects& out, std::string reason = {});

  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void link(const connection& which, link_state state, time_point now, network_effects& out) override;
  void not_opened(const connection& which, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override;
  [[nodiscard]] bool owns(const connection& which, bytes_view message) const noexcept override;

private:
  struct inside;
  std::unique_ptr<inside> inside_;
};

}  // namespace artillery::sim
