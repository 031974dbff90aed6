#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/dispatch.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/key_mismatch.hpp"
#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/metrics.hpp"
#include "net/datagram/datagram_options.hpp"
#include "net/datagram/datagram_port.hpp"
#include "net/strand.hpp"
#include "net/stream/stream_limits.hpp"

// Runs a core (ARCHITECTURE.md: "Cores") on sockets and a timer. See src/net/README.md.

namespace artillery::net {

struct transport_counts;

class datagram_socket;
class lane;
struct received_datagram;

/// Stores data durably for a driver.
class persister {
public:
  using done = std::function<void(std::error_code)>;
  virtual ~persister() = default;
  /// Makes `slices`, one after another, durable, and then calls `finished` once, on any thread. The slices are shared.
  /// The span is valid only during the call.
  virtual void persist(operation op, std::span<const bytes> slices, done finished) = 0;

protected:
  persister() = default;
  persister(const persister&) = delete;
  persister& operator=(const persister&) = delete;
};

struct driver_options {
  std::string component = {};  ///< name in log messages and metrics, such as "membership"
  log_sink log = {};
  stream_limits streams = {};
  std::shared_ptr<net::persister> persister = {};  ///< null: every `persist` succeeds at once, nothing is stored
  std::shared_ptr<cluster_keys> keys = {};         ///< null: nothing is encrypted
  std::string purpose = {};                        ///< of the keys: module and cluster, the same at all nodes
};

/// Describes `driver_base::datagrams_unread` as a metric.
inline constexpr std::string_view datagrams_unread_help =
    "Datagrams that the system dropped because this process did not read them in time";

/// The part of a driver that does not depend on the core's type, compiled once.
///
/// An object must be owned by a `shared_ptr`, which its pending handlers share. Call its functions on `executor()`, its
/// strand, unless their comment says "Any thread".
class driver_base : public std::enable_shared_from_this<driver_base> {
public:
  virtual ~driver_base();
  driver_base(const driver_base&) = delete;
  driver_base& operator=(const driver_base&) = delete;

  /// Returns the object's strand. Any thread.
  [[nodiscard]] const strand& executor() const noexcept;
  /// Returns the executor that the user supplied; pass it to `detail::initiate`. Any thread.
  [[nodiscard]] const asio::any_io_executor& user_executor() const noexcept;

  /// Implements `async_run`: starts the driver (see `on_start`) and completes `done` when it has stopped. Cancelling
  /// `done` stops the driver. A driver runs only once: `done` fails with `errc::already_running` while it runs, and
  /// with `errc::not_running` after it has stopped. Any thread.
  void run(detail::completion<void(std::error_code)> done);

  /// Stops the driver for good: closes all sockets, calls `on_stop`, and completes `run` with `why`. Further calls do
  /// nothing.
  void stop(std::error_code why);
  /// Call this in `on_stop` to complete the run later, through the returned handler.
  [[nodiscard]] detail::completion<void(std::error_code)> defer_end_of_run();

  /// Posts `stop(operation_aborted)` to the strand, behind the calls that were made. Any thread, also from within
  /// handlers.
  void stop_soon() noexcept;
  /// Like `stop_soon`, but closes sockets and files without the executor: see `strand::run_now`. The core receives no
  /// further input. The destructors of public objects call it.
  void shut_down() noexcept;

  [[nodiscard]] bool running() const noexcept;
  /// Returns why the driver stopped; no error if it is running or was not started.
  [[nodiscard]] std::error_code stopped() const noexcept;

  // --- transports: call these from on_start() on ---

  /// Opens a datagram socket as port `number`. The core receives its datagrams from `connection{number, from}`. If the
  /// socket is bound to a wildcard address, `connection::local` is the address that was asked.
  [[nodiscard]] std::error_code open_datagrams(std::uint64_t number, datagram_options options);
  /// Listens for streams. Not needed for outgoing streams.
  [[nodiscard]] std::error_code listen_streams(const endpoint& at);
  /// In place of `listen_streams`: another driver listens at `at`, and calls `pass_stream`.
  void share_port(const endpoint& at);
  /// Opens both on one port of `at`; the datagram socket becomes port 0. If the port of `at` is 0, it chooses one that
  /// is free for both.
  [[nodiscard]] std::error_code open_both(const endpoint& at, datagram_options options = {});
  /// Returns the bound address, including a port that the system chose; `none()` if not open.
  [[nodiscard]] endpoint datagrams_bound(std::uint64_t number = 0) const;
  [[nodiscard]] endpoint streams_bound() const;

  /// Adds a datagram port that the binding implements. It replaces and closes an earlier port with this number. The
  /// driver closes it when it stops. Pass what it receives to `receive_datagram`. Its datagrams are not encrypted.
  void add_datagram_port(std::uint64_t number, std::shared_ptr<datagram_port> port);
  void remove_datagram_port(std::uint64_t number);
  /// Selects the interface for the multicast that port `number`, opened by `open_datagrams`, sends; 0: the system
  /// chooses.
  [[nodiscard]] std::error_code send_multicast_by(std::uint64_t number, std::uint32_t interface);
  /// Starts receiving broadcasts and multicasts on a socket that the binding opened. With keys, only members can have
  /// sent what arrives. If the system drops datagrams there, they are counted
  /// (`datagrams_unread`), and the remedy is logged. The binding closes the socket in `on_stop` at the latest.
  void receive_from(datagram_socket& socket,
                    std::function<void(const bytes& message, const received_datagram& details)> on_message);
  /// Sends a datagram that `receive_from` accepts at other nodes. With keys, it is encrypted.
  void send_to_group(datagram_port& by, const endpoint& to, bytes_view header, std::span<const bytes> body);
  /// Lets the core send such datagrams: everything that it sends to this address.
  void add_group(const endpoint& group);
  /// Passes the core a datagram that the binding received on a socket of its own. `local` is the address of this
  /// machine that answers leave from, if it matters. Returns whether the driver is running.
  bool receive_datagram(std::uint64_t number, const endpoint& from, const bytes& message, const endpoint& local = {});

  /// Opens streams to other addresses than the core names: to the second address of a pair in place of the first one.
  /// Ports stay as they are. Replaces the earlier list. Any thread.
  void set_detours(std::vector<std::pair<endpoint, endpoint>> detours);

  /// Opens streams to the address `at` without a socket, since `other` listens there. Both drivers must have the same
  /// user's executor.
  void set_shortcut(const endpoint& at, std::weak_ptr<driver_base> other);
  /// Adds a lane for `move_to_lane`. Call this before `run`.
  void add_lane(std::shared_ptr<lane> added);
  /// Lets the next lane in turn serve an accepted stream. Does nothing without lanes, or if that has happened already.
  void move_to_lane(std::uint64_t number);
  /// After this call, no lane answers anything by itself. Any thread.
  void stop_lanes() noexcept;

  /// Notes the interface of a link-local address that the user gave. Returns the address without it, as the core and
  /// other machines use it.
  [[nodiscard]] endpoint note_scope(const endpoint& at);

  /// Whether this peer and this node drop each other's datagrams, since they have no key in common, as far as is known.
  /// Call it on the strand.
  [[nodiscard]] bool lacks_common_key(const endpoint& peer) const;
  /// Returns the nodes that sent datagrams just now, but have no key in common with this node. Has link-local addresses
  /// only if there are no others. Any thread.
  [[nodiscard]] std::vector<key_mismatch> key_mismatches() const;

  /// Returns the number of datagrams that the system dropped because this process did not read them in time. Any
  /// thread.
  [[nodiscard]] std::uint64_t datagrams_unread() const noexcept;

  /// Visits the metric "<component>.datagrams_refused": the datagrams that were dropped because of their encryption.
  /// Any thread.
  void visit_refused_datagrams(const metric_sink& visit) const;

  [[nodiscard]] transport_counts counts() const;
  /// Visits the metrics of the transports. Their names start with "<component>.net.".
  void visit_metrics(const metric_sink& visit) const;

  void log(log_level level, std::string_view message) const noexcept;

protected:
  /// `executor` is the user's, or a result of `strand::for_sharing`.
  driver_base(asio::any_io_executor executor, driver_options options);

  /// Gives the core one input: reads the clock, runs `function(time_point now)` and `after_input`, hands on the
  /// resulting events and arms the timer. An exception stops the driver (`detail::broken_invariant` poisons it).
  /// Returns false if the driver has stopped, before or during this call.
  template <class Function>
  bool input(Function&& function) {
    return run_step(
        [](void* opaque, time_point now) { (*static_cast<std::remove_reference_t<Function>*>(opaque))(now); },
        &function);
  }

  /// The part of a core's effects that concerns the network and the disk: passes them to the driver. `Effects` is the
  /// interface of the core.
  template <class Effects>
  class sink_for : public Effects {
  public:
    using network_effects::send;
    void send(const connection& to, bytes_view header, std::span<const bytes> body) final {
      driver_.send(to, header, body);
    }
    void open(std::uint64_t number, const endpoint& to) final { driver_.open(number, to); }
    void close(std::uint64_t number) final { driver_.close(number); }
    void persist(operation op, std::span<const bytes> slices) final { driver_.persist(op, slices); }

  protected:
    explicit sink_for(driver_base& driver) noexcept : driver_{driver} {}

  private:
    driver_base& driver_;
  };

  /// Runs `function`, and then sends at once what it passed to streams. Otherwise they send at the end of the strand's
  /// turn. Call it from a handler of the strand, not from within an input.
  template <class Function>
  void send_at_once(Function&& function) {
    hold_streams();
    try {
      function();
    } catch (...) {
      send_held();  // it also arms the timer
      throw;
    }
    send_held();
  }

  /// Ends the step in which the core received all frames of one read. An override must call `input`, too.
  virtual void after_read(const connection& /*from*/) {
    input([](time_point) {});
  }
  /// See `stream::read_while_congested`. The core must then limit what it sends on this stream.
  void read_while_congested(std::uint64_t number);
  /// Passes an accepted stream to a driver that shares this one's port, after the current read. That driver first gets
  /// the frames in `received`, which the caller may extend until then.
  void pass_stream(std::uint64_t number, std::weak_ptr<driver_base> to, std::shared_ptr<std::vector<bytes>> received);

private:
  void release(std::error_code why);
  void hold_streams();
  void send_held();

  using step = void (*)(void* context, time_point now);
  bool run_step(step what, void* context);

  void send(const connection& to, bytes_view header, std::span<const bytes> body);
  void open(std::uint64_t number, const endpoint& to);
  void close(std::uint64_t number);
  void persist(operation op, std::span<const bytes> slices);

  /// Opens the transports and gives the core its first input. If it returns an error, the driver stops with that error.
  virtual std::error_code on_start() = 0;
  /// Closes the binding's own sockets and files. Called once, before `on_stop`, perhaps within the handle's destructor.
  virtual void on_release() {}
  /// Completes all waiting operations. The core receives no further input.
  virtual void on_stop(std::error_code why) = 0;

  virtual void core_receive(const connection& from, const bytes& message, time_point now) = 0;
  virtual void core_link(const connection& which, link_state state, time_point now) = 0;
  /// Called instead of `core_link(down)` if stream `which` could not be opened, but the peer did not refuse it: this
  /// machine lacked the resources (`is_shortage(why)`) or a route, or nobody answered.
  virtual void core_not_opened(const connection& which, std::error_code /*why*/, time_point now) {
    core_link(which, link_state::down, now);
  }
  virtual void core_completed(operation op, std::error_code error, time_point now) = 0;
  virtual void core_expire(time_point now) = 0;
  /// Part of a long frame was received or sent, which shows that the peer is alive.
  virtual void core_transfer(const connection& /*which*/, transfer /*what*/, time_point /*now*/) {}
  [[nodiscard]] virtual std::optional<time_point> core_deadline() const = 0;
  /// Called after each input, before its events are handed on: the place to publish the core's state to other threads.
  /// Like effects, it must not call the core's inputs.
  virtual void after_input(time_point /*now*/) {}
  /// Whether the binding has scheduled another input. Only that one then computes the deadline and sets the timer.
  [[nodiscard]] virtual bool is_step_due() const noexcept { return false; }
  /// Passes the events that the core delivered to the binding, in order.
  virtual void hand_on_events() = 0;
  virtual void drop_events() noexcept = 0;

  struct state;
  friend struct state;
  std::unique_ptr<state> state_;
};

/// Runs `function(Derived&)` on the strand of `object`; at once if already there. Keeps the object alive until then.
/// Any thread.
template <class Derived, class Function>
void submit(const std::shared_ptr<Derived>& object, Function function) {
  net::dispatch_task(object->executor(), detail::task::of([object, function = std::move(function)]() mutable {
                       std::move(function)(*object);
                     }));
}

/// Like `submit`, with `strand::run_now`. For functions that own or free a resource, which must not stay in the queue
/// of a stopped executor.
template <class Derived, class Function>
void submit_now(const std::shared_ptr<Derived>& object, Function function) {
  object->executor().run_now(detail::task::of([object, function = std::move(function)] { function(*object); }));
}

/// Drives a `Core` that reports events of type `Event` to the user. The state of a binding derives from it, implements
/// `on_start`, `on_stop` and `on_event`, and is created by `std::make_shared`.
///
/// The core needs `receive`, `expire` and `next_deadline`. It needs `link` only if it uses streams, and `completed`
/// only if it persists data. If it has `not_opened(which, now, sink)`, that is called instead of `link(down)` for a
/// stream that could not be opened, but that the peer did not refuse.
template <class Core, class Event>
class driver : public driver_base {
public:
  /// For derived classes, in which the name `core` means the accessor.
  using core_type = Core;

  driver(asio::any_io_executor executor, driver_options options, Core core)
      : driver_base{std::move(executor), std::move(options)}, core_{std::move(core)}, sink_{*this} {}

  /// Passes a call of the user to the core: `function(Core&, time_point now, effects<Event>&)`. Call it on the strand.
  /// The resulting events are handed on before it returns, unless it is called from within `on_event`. Returns false if
  /// the driver had already stopped, in which case nothing ran, or if the call broke an invariant, which stops the
  /// driver.
  template <class Function>
  bool call(Function&& function) {
    return input([&](time_point now) { function(core_, now, static_cast<effects<Event>&>(sink_)); });
  }

  [[nodiscard]] const Core& core() const noexcept { return core_; }

protected:
  /// For `after_input`, to take results that the core keeps for it.
  [[nodiscard]] Core& mutable_core() noexcept { return core_; }

private:
  /// Handles one event of the core, after the input that caused it. May use `call`.
  virtual void on_event(Event event) = 0;

  class sink final : public driver_base::sink_for<effects<Event>> {
  public:
    explicit sink(driver& owner) noexcept : driver_base::sink_for<effects<Event>>{owner}, owner_{owner} {}
    void deliver(Event event) override { owner_.events_.push_back(std::move(event)); }

  private:
    driver& owner_;
  };

  void core_receive(const connection& from, const bytes& message, time_point now) final {
    core_.receive(from, message, now, sink_);
  }
  void core_link(const connection& which, link_state current_phase, time_point now) final {
    if constexpr (requires { core_.link(which, current_phase, now, sink_); })
      core_.link(which, current_phase, now, sink_);
  }
  void core_not_opened(const connection& which, std::error_code /*why*/, time_point now) final {
    if constexpr (requires { core_.not_opened(which, now, sink_); })
      core_.not_opened(which, now, sink_);
    else
      core_link(which, link_state::down, now);
  }
  void core_transfer(const connection& which, transfer what, time_point now) final {
    if constexpr (requires { core_.transfer(which, what, now, sink_); }) core_.transfer(which, what, now, sink_);
  }
  void core_completed(operation op, std::error_code error, time_point now) final {
    if constexpr (requires { core_.completed(op, error, now, sink_); }) core_.completed(op, error, now, sink_);
  }
  void core_expire(time_point now) final { core_.expire(now, sink_); }
  [[nodiscard]] std::optional<time_point> core_deadline() const final { return core_.next_deadline(); }

  void hand_on_events() final {
    if (handing_on_) return;  // the outer call hands them on, in order
    handing_on_ = true;
    struct restore {
      driver& self;
      ~restore() {
        self.handing_on_ = false;
        self.events_.clear();
      }
    } at_end{*this};
    // By index, since `on_event` may add events.
    for (std::size_t next = 0; next < events_.size(); ++next) on_event(std::move(events_[next]));
  }
  void drop_events() noexcept final { events_.clear(); }

  Core core_;
  sink sink_;
  std::vector<Event> events_;
  bool handing_on_ = false;
};

}  // namespace artillery::net
