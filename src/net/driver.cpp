#include "net/driver.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <exception>
#include <map>
#include <system_error>
#include <vector>

#include "artillery/error.hpp"
#include "base/assert.hpp"
#include "base/failure.hpp"
#include "net/datagram/datagram_gate.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/driver_metrics.hpp"
#include "net/host/forks.hpp"
#include "net/host/link_scopes.hpp"
#include "net/recurring.hpp"
#include "net/shortage.hpp"
#include "net/stream/stream_guard.hpp"
#include "net/stream/stream_hub.hpp"

namespace artillery::net {
namespace {

// With port 0 the system chooses the port of the streams. Another program may use the same number for datagrams.
constexpr int same_port_attempts_max = 16;
// Interval at which a core is called if its deadline stays in the past, and the number of such calls before it is
// logged.
constexpr duration stuck_pause = std::chrono::milliseconds{10};
constexpr std::uint32_t stuck_before_logged = 10;
// Time for which a timer that is due may wait behind other handlers.
constexpr duration timer_late_max = std::chrono::milliseconds{2};
// A shortage that did not occur for this long is over. The next one is logged again.
constexpr duration shortage_over_after = std::chrono::minutes{1};
// Likewise for a peer that has no key in common with this node.
constexpr duration refusal_over_after = std::chrono::minutes{10};
// Time for which a peer must cut off all handshakes until it is logged.
constexpr duration cut_off_min = std::chrono::seconds{3};
// Time after which a lane that has not taken a stream gets no more.
constexpr duration lane_stalled_after = std::chrono::seconds{1};

}  // namespace

struct driver_base::state final : stream_hub::observer {
  enum class phase : std::uint8_t {
    idle,
    running,
    released,  ///< Sockets and files are closed. Operations wait for the posted `stop`.
    stopped
  };

  state(driver_base& owner, const asio::any_io_executor& executor, driver_options given)
      : self{owner},
        own_strand{executor},
        options{std::move(given)},
        timer{own_strand},
        gate{owner, own_strand, options.keys, options.component} {}

  /// All frames of a read are one step, since their sender sent them before this moment. What follows each step, such
  /// as setting the timer and sending, follows them once.
  void frames_begin() override {
    batch_keeps = self.shared_from_this();
    batch_began = clock::now();
    is_batch_empty = true;
    self.hold_streams();
  }

  void frames_end(const connection& from) override {
    const auto kept = std::exchange(batch_keeps, nullptr);
    if (!is_batch_empty) self.after_read(from);
    self.send_held();
  }

  void stream_received(const connection& from, const bytes& frame) override {
    self.input([&](time_point now) { self.core_receive(from, frame, now); });
  }

  void stream_link(const connection& which, link_state link) override {
    if (link == link_state::up) cut_off.end(which.peer);
    self.input([&](time_point now) { self.core_link(which, link, now); });
  }

  void stream_not_opened(const connection& which, std::error_code why) override {
    if (!remedy_for(why).empty()) log_shortage("cannot open a connection to " + to_string(which.peer), why);
    if (why == asio::error::eof || why == std::errc::connection_reset) handshake_cut_off(which);
    self.input([&](time_point now) { self.core_not_opened(which, why, now); });
  }

  /// A peer does this when it restarts. Only if it goes on, the peer has no key, or refuses this node.
  void handshake_cut_off(const connection& which) {
    const time_point now = clock::now();
    if (!cut_off.is_news(which.peer, now) && cut_off.age(which.peer, now) >= cut_off_min)
      stream_refused(which, errc::unproven_peer);
  }

  void stream_transfer(const connection& which, transfer what) override {
    self.input([&](time_point now) { self.core_transfer(which, what, now); });
  }

  void stream_not_accepted(std::error_code why) override { log_shortage("cannot accept a connection", why); }

  void stream_refused(const connection& which, std::error_code why) override {
    if (why == errc::connected_to_itself) return;  // its own address may be among those that it was given
    const bool is_stranger = why == errc::unknown_key || why == errc::retired_key || why == errc::peer_without_keys ||
                             why == errc::keys_required || why == errc::unproven_peer;
    const endpoint host = which.peer.with_port(0);
    if (!(is_stranger ? gate.is_news_about(host) : refusals.is_news({host, why}, clock::now()))) return;
    self.log(log_level::warning,
             (which.outgoing() ? "cannot talk to " : "refused a connection from ") + to_string(which.peer) + ": " +
                 (why == errc::would_overflow ? "too many connections have not proven yet that they have a cluster key"
                                              : why.message()));
  }

  /// Logs a shortage once for as long as it lasts, since it may occur many times a second.
  void log_shortage(const std::string& what, std::error_code why) {
    if (shortages.is_news(why, clock::now()))
      self.log(log_level::warning, what + ": " + explained(why) + ". It is tried again until it succeeds.");
  }

  void datagrams_lost(const endpoint& at, std::uint64_t count, std::size_t buffer) {
    datagrams_unread.fetch_add(count, std::memory_order_relaxed);
    if (!shortages.is_news(std::make_error_code(std::errc::no_buffer_space), clock::now())) return;
    const std::size_t wanted = datagram_options{}.receive_buffer;
    self.log(log_level::warning,
             "the system dropped " + std::to_string(count) + " datagrams that arrived at " + to_string(at) +
                 ", since this process did not read them in time. " +
                 (buffer < wanted ? "Its receive buffer has only " + std::to_string(buffer) +
                                        " bytes: raise net.core.rmem_max to " + std::to_string(wanted)
                                  : std::string{"Give it more CPU time"}));
  }

  void listen(datagram_socket& socket, datagram_socket::handler on_message) {
    socket.receive(std::move(on_message), [this, &socket](std::uint64_t count, std::size_t receive_buffer) {
      datagrams_lost(socket.bound(), count, receive_buffer);
    });
  }

  stream_hub& hub() {
    if (streams == nullptr)
      streams = std::make_shared<stream_hub>(own_strand, options.streams, *this, std::move(guards));
    return *streams;
  }

  /// Returns an error if this machine cannot encrypt streams.
  std::error_code prepare_guards() {
    if (options.keys == nullptr) return {};
    try {
      guards = options.keys->guard_streams(options.purpose);
    } catch (const key_error& refused) {
      self.log(log_level::error, refused.what());
      return errc::invalid_configuration;
    } catch (const std::system_error& failed) {
      self.log(log_level::error, "cannot encrypt connections: " + std::string{failed.what()});
      return failed.code();
    }
    return {};
  }

  void close_transports() noexcept {
    timer.cancel();
    gate.close();
    if (streams != nullptr) streams->shut_down();
    for (auto& [number, port] : ports) port->close();
  }

  /// A daemon continues a driver that its parent has started, so it needs the parent's locks.
  void follow_fork() {
    if (current_phase != phase::running || started_at_depth == fork_depth() || !take_over_locks()) return;
    self.log(log_level::error,
             "another process has locked a directory of this one since the fork. Stop that process, and start this one "
             "again");
    self.stop(errc::directory_in_use);
  }

  void arm_timer(time_point now);
  void timer_fired();
  void watch_deadline(time_point now);
  void poison(const char* what, const char* file, unsigned line);

  driver_base& self;
  strand own_strand;
  driver_options options;
  strand_timer timer;
  std::optional<time_point> armed_for;
  std::unique_ptr<stream_guards> guards;  // until `streams` exists
  std::shared_ptr<stream_hub> streams;
  std::vector<std::pair<endpoint, endpoint>> detours;
  endpoint shortcut_at;
  std::weak_ptr<driver_base> shortcut;
  std::vector<std::shared_ptr<lane>> lanes;
  std::size_t next_lane = 0;
  recurring<std::size_t> stalled_lanes{shortage_over_after};

  /// Returns where to connect in place of this address. A detour of one port comes before that of its host.
  [[nodiscard]] endpoint detour_of(const endpoint& to) const {
    const auto find = [this](const endpoint& from) {
      return std::find_if(detours.begin(), detours.end(), [&](const auto& one) { return one.first == from; });
    };
    if (const auto of_port = find(to); of_port != detours.end()) return of_port->second;
    const auto of_host = find(to.with_port(0));
    return of_host == detours.end() ? to : of_host->second.with_port(to.port());
  }
  link_scopes scopes;
  std::map<std::uint64_t, std::shared_ptr<datagram_port>> ports;
  std::map<std::uint64_t, std::shared_ptr<datagram_socket>> sockets;  // those in `ports` that this driver opened
  datagram_gate gate;
  recurring<std::error_code> shortages{shortage_over_after};
  recurring<std::pair<endpoint, std::error_code>> refusals{refusal_over_after};
  recurring<endpoint> cut_off{shortage_over_after};  // peers that ended a handshake
  std::uint32_t stuck = 0;                           // consecutive calls of `expire` that left the deadline in the past
  std::uint64_t stuck_in_all = 0;
  std::uint64_t unknown_ports = 0;
  std::atomic<std::uint64_t> datagrams_unread{0};
  std::uint32_t started_at_depth = fork_depth();  // also installs the handlers before a node has threads
  phase current_phase = phase::idle;
  bool in_core = false;
  bool defers_log = false;  // in a destructor: if the executor has stopped, the sink may refer to destroyed objects
  bool is_holding_streams = false;
  std::optional<time_point> held_step_at;    // of the last step while the streams were held; it has not set the timer
  std::shared_ptr<driver_base> batch_keeps;  // set while the frames of a read are handled
  time_point batch_began;
  bool is_batch_empty = true;
  std::error_code why_stopped;
  detail::completion<void(std::error_code)> run_done;
};

driver_base::driver_base(asio::any_io_executor executor, driver_options options)
    : state_{std::make_unique<state>(*this, std::move(executor), std::move(options))} {}

driver_base::~driver_base() {
  state_->close_transports();
}

const strand& driver_base::executor() const noexcept {
  return state_->own_strand;
}

const asio::any_io_executor& driver_base::user_executor() const noexcept {
  return state_->own_strand.user_executor();
}

bool driver_base::running() const noexcept {
  return state_->current_phase == state::phase::running;
}

std::error_code driver_base::stopped() const noexcept {
  return state_->why_stopped;
}

void driver_base::run(detail::completion<void(std::error_code)> done) {
  // A cancellation stops the driver only if it belongs to the run that was accepted.
  const auto accepted = std::make_shared<bool>(false);
  detail::on_cancel(done.slot(), shared_from_this(), [accepted](driver_base& self) {
    if (*accepted) self.stop(asio::error::operation_aborted);
  });
  submit(shared_from_this(), [accepted, done = std::move(done)](driver_base& self) mutable {
    auto& own = *self.state_;
    if (own.current_phase == state::phase::released) return done(own.why_stopped);
    if (own.current_phase != state::phase::idle) {
      done(make_error_code(own.current_phase == state::phase::running ? errc::already_running : errc::not_running));
      return;
    }
    *accepted = true;
    own.run_done = std::move(done);
    own.current_phase = state::phase::running;
    own.started_at_depth = fork_depth();
    if (const auto error = own.prepare_guards()) return self.stop(error);
    if (const auto error = self.on_start()) return self.stop(error);
    // Arms the timer for deadlines that calls before the start have set.
    self.input([](time_point) {});
  });
}

void driver_base::release(std::error_code why) {
  auto& own = *state_;
  if (own.current_phase >= state::phase::released) return;
  own.current_phase = state::phase::released;
  own.why_stopped = why;
  // This may overtake the hand-over that sends the frames of the user's last call.
  if (why == asio::error::operation_aborted && own.streams != nullptr) own.streams->send_queued();
  own.close_transports();
  on_release();
}

void driver_base::stop(std::error_code why) {
  auto& own = *state_;
  release(why);
  if (std::exchange(own.current_phase, state::phase::stopped) == state::phase::stopped) return;
  on_stop(own.why_stopped);
  own.run_done(own.why_stopped);
}

detail::completion<void(std::error_code)> driver_base::defer_end_of_run() {
  return std::exchange(state_->run_done, {});
}

void driver_base::shut_down() noexcept {
  submit_now(shared_from_this(), [](driver_base& self) {
    self.state_->defers_log = true;
    self.release(asio::error::operation_aborted);
    self.state_->defers_log = false;
  });
  stop_soon();
}

void driver_base::stop_soon() noexcept {
  // Always posted: the object may be destroyed from within one of its own calls, such as a log sink.
  asio::post(executor(), [self = shared_from_this()] { self->stop(asio::error::operation_aborted); });
}

// --- transports ---

std::error_code driver_base::open_datagrams(std::uint64_t number, datagram_options options) {
  std::error_code error;
  options.arrival |= options.bind.is_any();
  auto socket = datagram_socket::open(executor(), options, error);
  if (error) return error;
  state_->listen(*socket, [this, number](const bytes& datagram, const received_datagram& details) {
    connection way = connection::datagram(details.from, number);
    way.local = details.local.without_scope();
    const auto message = state_->gate.open(way, datagram);
    if (!message) return;
    way.peer = state_->scopes.note(details.from);
    state_->stream_received(way, *message);
  });
  add_datagram_port(number, state_->gate.guard(number, socket));
  state_->sockets[number] = std::move(socket);
  return {};
}

std::error_code driver_base::listen_streams(const endpoint& at) {
  return state_->hub().listen(at);
}

void driver_base::share_port(const endpoint& at) {
  state_->hub().share_port(at);
}

void driver_base::pass_stream(std::uint64_t number, std::weak_ptr<driver_base> to,
                              std::shared_ptr<std::vector<bytes>> received) {
  state_->hub().release(number, [to = std::move(to), received = std::move(received)](framed_stream::parts what) {
    const auto other = to.lock();
    if (other == nullptr) return;
    submit(other, [what = std::move(what), received](driver_base& next) mutable {
      if (next.running()) next.state_->hub().accept_released(std::move(what), *received);
    });
  });
}

std::error_code driver_base::open_both(const endpoint& at, datagram_options options) {
  std::error_code error;
  const int attempts = at.none() ? same_port_attempts_max : 1;
  for (int i = 0; i < attempts; ++i) {
    error = listen_streams(at);
    if (error) return error;
    options.bind = at.with_port(streams_bound().port());
    error = open_datagrams(0, options);
    if (!error) return {};
    state_->hub().stop_listening();
    if (error != std::errc::address_in_use) return error;
  }
  return error;
}

endpoint driver_base::datagrams_bound(std::uint64_t number) const {
  const auto at = state_->sockets.find(number);
  return at == state_->sockets.end() ? endpoint{} : at->second->bound();
}

endpoint driver_base::streams_bound() const {
  return state_->streams == nullptr ? endpoint{} : state_->streams->bound();
}

void driver_base::add_datagram_port(std::uint64_t number, std::shared_ptr<datagram_port> port) {
  remove_datagram_port(number);
  if (state_->current_phase >= state::phase::released) return port->close();
  state_->ports.emplace(number, std::move(port));
}

void driver_base::remove_datagram_port(std::uint64_t number) {
  const auto node = state_->ports.extract(number);
  state_->sockets.erase(number);
  if (!node.empty()) node.mapped()->close();
}

std::error_code driver_base::send_multicast_by(std::uint64_t number, std::uint32_t interface) {
  const auto at = state_->sockets.find(number);
  return at == state_->sockets.end() ? make_error_code(errc::invalid_argument)
                                     : at->second->send_multicast_by(interface);
}

void driver_base::receive_from(datagram_socket& socket,
                               std::function<void(const bytes& message, const received_datagram& details)> on_message) {
  state_->listen(socket, [this, &socket, on_message = std::move(on_message)](const bytes& datagram,
                                                                             const received_datagram& details) {
    if (const auto message = state_->gate.open_from_group(socket, details.from, datagram))
      on_message(*message, details);
  });
}

void driver_base::send_to_group(datagram_port& by, const endpoint& to, bytes_view header, std::span<const bytes> body) {
  state_->gate.send_to_group(by, connection::datagram(to), header, body);
}

void driver_base::add_group(const endpoint& group) {
  state_->gate.add_group(group);
}

void driver_base::set_detours(std::vector<std::pair<endpoint, endpoint>> detours) {
  submit(shared_from_this(),
         [detours = std::move(detours)](driver_base& self) mutable { self.state_->detours = std::move(detours); });
}

void driver_base::set_shortcut(const endpoint& at, std::weak_ptr<driver_base> other) {
  submit(shared_from_this(), [at, other = std::move(other)](driver_base& self) {
    self.state_->shortcut_at = at;
    self.state_->shortcut = other;
  });
}

void driver_base::add_lane(std::shared_ptr<lane> added) {
  state_->lanes.push_back(std::move(added));
}

void driver_base::move_to_lane(std::uint64_t number) {
  auto& own = *state_;
  if (own.lanes.empty()) return;
  const std::size_t next = own.next_lane % own.lanes.size();
  const time_point now = clock::now();
  const bool is_stalled = own.lanes[next]->waits_since() < now - lane_stalled_after;
  if (is_stalled || own.hub().move(number, own.lanes[next])) ++own.next_lane;
  if (is_stalled && own.stalled_lanes.is_news(next, now))
    log(log_level::warning, "executor " + std::to_string(next) +
                                " of clients_on does not run, so its clients get no answers. New ones are served "
                                "elsewhere. Keep it running: an io_context needs a work guard");
}

void driver_base::stop_lanes() noexcept {
  for (const auto& each : state_->lanes) each->stop_answering();
}

endpoint driver_base::note_scope(const endpoint& at) {
  return state_->scopes.note(at);
}

bool driver_base::lacks_common_key(const endpoint& peer) const {
  return state_->gate.lacks_common_key(peer);
}

std::vector<key_mismatch> driver_base::key_mismatches() const {
  return state_->gate.mismatches();
}

std::uint64_t driver_base::datagrams_unread() const noexcept {
  return state_->datagrams_unread.load(std::memory_order_relaxed);
}

void driver_base::visit_refused_datagrams(const metric_sink& visit) const {
  state_->gate.visit_metrics(state_->options.component, visit);
}

bool driver_base::receive_datagram(std::uint64_t number, const endpoint& from, const bytes& message,
                                   const endpoint& local) {
  connection way = connection::datagram(from, number);
  way.local = local;
  state_->stream_received(way, message);
  return state_->current_phase == state::phase::running;
}

transport_counts driver_base::counts() const {
  const auto& own = *state_;
  transport_counts sum;
  for (const auto& [number, socket] : own.sockets) add(sum.datagrams, socket->counters());
  if (own.streams != nullptr) {
    sum.streams = own.streams->counters();
    sum.open_streams = own.streams->size();
  }
  for (const auto& each : own.lanes) add(sum.streams, each->counters());
  sum.datagrams_without_port = own.unknown_ports;
  sum.deadlines_in_past = own.stuck_in_all;
  return sum;
}

void driver_base::visit_metrics(const metric_sink& visit) const {
  visit_counts(state_->options.component, counts(), visit);
}

void driver_base::log(log_level level, std::string_view message) const noexcept {
  try {
    if (!state_->options.log) return;
    if (executor().running_in_this_thread() && state_->defers_log)
      asio::post(executor(),
                 [self = shared_from_this(), level, text = std::string{message}] { self->log(level, text); });
    else
      state_->options.log(level, state_->options.component, message);
  } catch (...) {  // NOLINT(bugprone-empty-catch): the sink's contract says that its exceptions are swallowed
  }
}

// --- inputs to the core ---

bool driver_base::run_step(step what, void* context) {
  auto& own = *state_;
  own.follow_fork();
  if (own.current_phase >= state::phase::released) return false;
  const bool is_in_batch = own.batch_keeps != nullptr;
  time_point now;
  try {
    ARTILLERY_INVARIANT(!own.in_core);  // fails if an effect or a log sink calls back into the core
    struct leave {
      bool& flag;
      ~leave() { flag = false; }
    } at_end{own.in_core};
    own.in_core = true;
    now = is_in_batch ? own.batch_began : clock::now();
    what(context, now);
    if (!is_in_batch) after_input(now);
  } catch (const detail::broken_invariant& broken) {
    own.poison(broken.what(), broken.file(), broken.line());
  } catch (const detail::failure& failed) {
    log(log_level::error, "stopped: " + std::string{failed.what()});
    drop_events();
    stop(failed.code());
  } catch (const std::exception& unexpected) {
    // The core stopped in the middle of a step, so its state is as unreliable as after a broken invariant.
    own.poison(unexpected.what(), "an exception of the core", 0);
  } catch (...) {
    own.poison("an exception of an unknown type", "an exception of the core", 0);
  }
  if (own.current_phase >= state::phase::released) return false;
  if (is_in_batch) {
    own.is_batch_empty = false;
    return true;
  }
  try {
    hand_on_events();
  } catch (const std::exception& unexpected) {
    own.poison(unexpected.what(), "an exception of the binding", 0);
    return false;
  }
  if (own.is_holding_streams) {
    own.held_step_at = now;
  } else if (own.current_phase == state::phase::running) {
    own.arm_timer(now);
  }
  return true;
}

void driver_base::state::poison(const char* what, const char* file, unsigned line) {
  self.log(log_level::error,
           "stopped: broken invariant: " + std::string{what} + " (" + file + ":" + std::to_string(line) + ")");
  self.drop_events();
  self.stop(make_error_code(errc::invariant_broken));
}

void driver_base::state::arm_timer(time_point now) {
  if (self.is_step_due()) return;
  const auto deadline = self.core_deadline();
  if (!deadline) return;
  // A later deadline leaves the timer as it is: if the timer fires too early, it is armed again. So does a time that
  // has just passed. If it has passed for long, the timer is set anew. It uses the steady clock, which stops while the
  // machine is suspended; the protocol's clock does not.
  const auto due = *deadline > now ? *deadline : now + (stuck == 0 ? duration::zero() : stuck_pause);
  if (armed_for && *armed_for + timer_late_max > now && *armed_for <= due) return;
  armed_for = due;
  timer.expires_after(std::chrono::ceil<std::chrono::microseconds>(due - clock::now()));
  timer.async_wait([weak = self.weak_from_this()](std::error_code error) {
    if (auto alive = weak.lock(); alive && !error) alive->state_->timer_fired();
  });
}

void driver_base::state::timer_fired() {
  if (current_phase != phase::running) return;
  armed_for.reset();
  self.input([this](time_point now) {
    const auto deadline = self.core_deadline();
    if (!deadline || *deadline > now) return;
    self.core_expire(now);
    watch_deadline(now);
  });
}

/// Checks that the next deadline of the core is in the future, as cores guarantee. If a bug breaks this, the driver
/// limits how often it calls the core, so that it does not use a whole processor.
void driver_base::state::watch_deadline(time_point now) {
  const auto next = self.core_deadline();
  if (!next || *next > now) {
    stuck = 0;
    return;
  }
  ++stuck_in_all;
  if (++stuck != stuck_before_logged) return;
  self.log(log_level::warning, "a deadline of the " + options.component +
                                   " core stays in the past: this is a bug in artillery; the core is called every " +
                                   std::to_string(stuck_pause / std::chrono::milliseconds{1}) + " ms until it moves");
}

// --- the core's effects ---

void driver_base::send(const connection& to, bytes_view header, std::span<const bytes> body) {
  if (state_->current_phase != state::phase::running) return;
  if (to.is_stream) {
    state_->hub().send(to.number, header, body);
    return;
  }
  const auto port = state_->ports.find(to.number);
  if (port == state_->ports.end()) {
    ++state_->unknown_ports;
    return;
  }
  if (!link_scopes::is_missing(to.peer)) return port->second->send(to, header, body);
  connection complete = to;
  complete.peer = state_->scopes.complete(to.peer, clock::now());
  port->second->send(complete, header, body);
}

void driver_base::hold_streams() {
  state_->is_holding_streams = true;
  if (state_->streams != nullptr) state_->streams->hold();
}

void driver_base::read_while_congested(std::uint64_t number) {
  if (state_->streams != nullptr) state_->streams->read_while_congested(number);
}

/// The peer need not wait until the next deadline is found and the timer is set, which may take a system call.
void driver_base::send_held() {
  auto& own = *state_;
  own.is_holding_streams = false;
  if (own.streams != nullptr) own.streams->send_held();
  if (const auto at = std::exchange(own.held_step_at, {}); at && running()) own.arm_timer(*at);
}

void driver_base::open(std::uint64_t number, const endpoint& to) {
  if (state_->current_phase != state::phase::running) return;
  auto other = to == state_->shortcut_at ? state_->shortcut.lock() : nullptr;
  if (other == nullptr) return state_->hub().open(number, state_->scopes.complete(state_->detour_of(to), clock::now()));
  auto shared = std::make_shared<pipe>();
  state_->hub().open_piped(number, to, shared);
  asio::post(other->executor(), [other, shared] {
    if (!other->running()) return piped_stream::refuse(*shared, pipe::side::acceptor);
    other->state_->hub().accept_piped(shared);
  });
}

void driver_base::close(std::uint64_t number) {
  if (state_->current_phase == state::phase::running) state_->hub().close(number);
}

void driver_base::persist(operation op, std::span<const bytes> slices) {
  persister::done finished = [weak = weak_from_this(), op](std::error_code error) {
    const auto alive = weak.lock();
    if (!alive) return;
    asio::post(alive->executor(),
               [alive, op, error] { alive->input([&](time_point now) { alive->core_completed(op, error, now); }); });
  };
  if (state_->options.persister == nullptr)
    finished({});
  else
    state_->options.persister->persist(op, slices, std::move(finished));
}

}  // namespace artillery::net
