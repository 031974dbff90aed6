#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/discovery.hpp"
#include "base/random.hpp"
#include "discovery/finder.hpp"
#include "discovery/io/links.hpp"
#include "discovery/io/providers.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "net/recurring.hpp"

namespace artillery::discovery {

/// Checks calls on the user's threads, without the strand: whether a service can be announced or withdrawn, and a type
/// browsed for. Guarded by its own mutex.
class promises {
public:
  explicit promises(std::uint64_t seed) : random_{seed} {}

  /// Chooses an instance id if the service has none.
  std::error_code announce(service& what);
  std::error_code withdraw(const node_id& instance);
  void withdrawn(const node_id& instance);
  std::error_code browse(std::string_view type);
  void stop_browse(std::string_view type);
  void stop();

private:
  std::mutex mutex_;
  detail::random random_;
  bool stopped_ = false;
  std::map<node_id, bool> announced_;  // true: being withdrawn
  std::set<std::string, std::less<>> browsed_;
};

/// The state of a beacon: the driver of its finder, and the operations that wait for events.
struct beacon::state final : net::driver<finder, core_event> {
  using run_done = detail::completion<void(std::error_code)>;
  using seek_done = detail::completion<void(std::error_code, service)>;

  state(asio::any_io_executor executor, config given, const core_config& of_core, std::uint64_t seed);

  void announce(const service& what);
  void withdraw(const node_id& instance, std::uint64_t number, run_done done);
  void browse(const std::string& type);
  void stop_browse(const std::string& type);
  void seek(const std::string& type, duration timeout, std::uint64_t number, seek_done done);
  void cancel_seek(std::uint64_t number);
  void visit_figures(const metric_sink& visit) const;

  // constant
  const config options;
  const node_id node;

  // thread-safe by themselves
  promises sound;
  mutable std::mutex figures_mutex;
  std::atomic<std::uint64_t> events_lost{0};

  // used only on the strand
  net::event_queue<event> events;
  detail::waiting_list<void(std::error_code)> withdrawing;
  detail::waiting_list<void(std::error_code, service)> seeking;
  struct withdrawal {
    std::uint64_t number = 0;  ///< of the operation that waits for it
    int parts_left = 2;        ///< the goodbyes on the links, and the user's providers
  };
  std::map<node_id, withdrawal> withdrawals;
  std::map<std::uint64_t, std::string> sought_types;  // of the seeks that the user's providers take part in
  std::optional<links> sockets;
  providers others;

  // guarded by figures_mutex
  struct figures {
    core_counters core;
    std::uint64_t services_known = 0;
    std::uint64_t nodes_known = 0;
    std::uint64_t interfaces = 0;
    std::uint64_t send_errors = 0;
    std::uint64_t truncated = 0;
  } published;
  std::vector<endpoint> foreign_seen;

private:
  /// Calls `function(discovery::core&, time_point now, core_effects&)`: the protocol on the links.
  template <class Function>
  void on_links(Function&& function) {
    call([&](core_type& c, time_point now, core_effects& out) { c.on_links(now, out, function); });
  }

  std::error_code on_start() override;
  [[nodiscard]] std::error_code open_links();
  void on_release() override;
  void on_stop(std::error_code why) override;
  void on_event(core_event what) override;
  void after_input(time_point now) override;
  void receive(std::uint64_t interface_index, const endpoint& from, const bytes& message);
  void report_static_peers(const std::string& type);
  [[nodiscard]] provider_context context_of_provider(std::size_t position, std::shared_ptr<net::mailbox> reports);
  void report_idle_relay(const std::vector<interface>& usable);
  void withdrawn_in_part(const node_id& instance);
  void end_seek(std::uint64_t number);

  net::recurring<endpoint> foreign_{std::chrono::minutes{2}};
  bool is_relay_limit_logged_ = false;
  bool is_idle_relay_logged_ = false;
  bool is_full_list_logged_ = false;
};

}  // namespace artillery::discovery
