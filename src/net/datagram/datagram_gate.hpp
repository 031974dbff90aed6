#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/keys.hpp"
#include "artillery/metrics.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "net/datagram/datagram_port.hpp"
#include "net/key_mismatches.hpp"
#include "net/recurring.hpp"
#include "net/strand.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::net {

class driver_base;

/// Encrypts the datagrams of a driver that has keys, and passes on only those of members. Without keys, it passes on
/// all but the encrypted ones. Logs and counts what it refuses. Runs on the driver's strand.
class datagram_gate final : private datagram_guard::effects {
public:
  /// `purpose`: datagrams open only at drivers with the same.
  datagram_gate(driver_base& driver, const strand& executor, std::shared_ptr<cluster_keys> keys,
                const std::string& purpose);
  ~datagram_gate();

  /// Returns the port that encrypts what is sent through `inner`, to be used as port `number`.
  [[nodiscard]] std::shared_ptr<datagram_port> guard(std::uint64_t number, std::shared_ptr<datagram_port> inner);
  /// Returns what a datagram contains that arrived at a guarded port, or nothing if it is not for the core. Notes in
  /// `from` which process sent it.
  [[nodiscard]] std::optional<bytes> open(connection& from, const bytes& datagram);

  /// Sends a datagram to everybody who receives it.
  void send_to_group(datagram_port& by, const connection& to, bytes_view header, std::span<const bytes> body);
  /// Like `open`, for what arrived at `by`, a port for broadcasts or multicasts.
  [[nodiscard]] std::optional<bytes> open_from_group(datagram_port& by, const endpoint& from, const bytes& datagram);
  /// Lets guarded ports use `send_to_group` for this address.
  void add_group(const endpoint& group) { group_ = group.without_scope(); }

  /// Whether nothing was reported yet about a host that has no key in common with this node. Streams and datagrams both
  /// notice that.
  [[nodiscard]] bool is_news_about(const endpoint& host) { return strangers_.is_news(host.with_port(0), clock::now()); }

  /// Whether this peer and this node drop each other's datagrams, since they have no key in common. False if that is
  /// not known.
  [[nodiscard]] bool lacks_common_key(const endpoint& peer) const {
    return apart_.contains(peer.without_scope(), clock::now());
  }
  /// Returns the nodes that sent datagrams just now, but have no key in common with this node. Any thread.
  [[nodiscard]] std::vector<key_mismatch> mismatches() const;

  void close() noexcept;
  /// Any thread. `component` comes before the name of the metric.
  void visit_metrics(const std::string& component, const metric_sink& visit) const;

private:
  class guarded_port;

  enum class problem : std::uint8_t { peer_without_key, other_key, changed, wrong_time, no_key_here, no_resources };

  void send(const connection& to, bytes_view datagram) override;
  void deliver(const connection& from, const bytes& message) override;
  void refuse(const connection& from, datagram_refusal why) override;

  template <class Function>
  void use_guard(Function&& function);
  void send_from_core(const connection& to, bytes_view header, std::span<const bytes> body);
  [[nodiscard]] bool is_for_guard(const connection& from, const bytes& datagram);
  [[nodiscard]] bool has_key(std::uint8_t id) const;
  [[nodiscard]] std::uint8_t key_of_arrived() const;
  void report(const connection& with, problem what, std::uint8_t key = 0);
  [[nodiscard]] std::string explain(const endpoint& peer, problem what, std::uint8_t key) const;
  void notify(const connection& peer, std::uint8_t own_key);
  void arm_timer();

  driver_base& driver_;
  std::shared_ptr<cluster_keys> keys_;
  std::string purpose_;
  std::unique_ptr<datagram_guard> guard_;  // made for the first datagram, since some drivers have none
  endpoint group_;
  std::map<std::uint64_t, std::shared_ptr<datagram_port>> ports_;
  strand_timer timer_;
  std::optional<time_point> armed_for_;

  // Of the present call.
  datagram_port* by_ = nullptr;  // null: the one of the connection
  const bytes* arrived_ = nullptr;
  std::optional<bytes> opened_;
  certified_peer sender_;

  std::array<std::atomic<std::uint64_t>, 9> refused_{};  // by datagram_refusal
  std::atomic<std::uint64_t> encrypted_{0};              // refused, since this node has no key
  recurring<std::pair<endpoint, problem>> problems_;
  recurring<endpoint> strangers_;
  key_mismatches apart_;  // no accepted message followed
  time_point notified_;
};

}  // namespace artillery::net
