#include "replication/io/replica_driver.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <iterator>
#include <string_view>
#include <variant>

#include "base/deadline.hpp"
#include "base/entropy.hpp"
#include "log/io/folder_files.hpp"
#include "net/detached_calls.hpp"
#include "net/shortage.hpp"
#include "replication/io/trim_heap.hpp"
#include "replication/metrics.hpp"
#include "replication/storage/io/live_log.hpp"
#include "replication/storage/io/saved_data.hpp"
#include "replication/store/store_damage.hpp"
#include "replication/views/authority_calls.hpp"

namespace artillery::replication {
namespace {

constexpr std::size_t early_adoptions_max = 16;
constexpr duration flush_delay_max = std::chrono::microseconds{100};
/// A disk that is busy for this many times `stopped_after`, and finishes nothing, hangs.
constexpr int busy_disk_max = 5;
/// Number of records that take effect at once. Other work of this thread goes on in between.
constexpr std::size_t records_at_once = 1000;
/// Connections besides those of clients: of other replicas, and of peers that have not said yet what they are.
constexpr std::size_t other_links_max = 124;
/// Threads that read the log. A learner needs one, but leaves it behind if it connects again while the disk hangs.
constexpr std::size_t log_reads_max = 16;

net::driver_options driver_options_for(const replica_config& config, const replica_options& given) {
  net::driver_options options;
  options.component = "replication";
  options.log = given.log;
  options.keys = given.keys;
  options.purpose = "replication/" + config.cluster;
  const std::size_t usual_frame = config.value_size_max + config.append_bytes_max + frame_overhead_max;
  // The chain may have larger values than this replica is configured for.
  options.streams.frame_size_max = std::max(usual_frame, value_size_limit + frame_overhead_max);
  const std::size_t queued_before = std::max(config.link_bytes_max, config.answer_bytes_max);
  options.streams.queue_bytes_max =
      std::max({options.streams.queue_bytes_max, 2 * config.link_bytes_max, 4 * usual_frame,
                options.streams.queue_bytes_high + queued_before + options.streams.frame_size_max});
  const std::size_t clients = std::min(config.clients_max, ~std::size_t{0} - other_links_max);
  options.streams.connections_max = std::max(options.streams.connections_max, clients + other_links_max);
  return options;
}

}  // namespace

template <class Function>
void replica_driver::with_core(time_point now, Function&& function) {
  const std::lock_guard guard{mutex_};
  if (store_.is_detached()) return;
  const step_context at = store_.context(now, sink_);
  if (may_have_peers() && std::exchange(checked_at_, now) != now) check_clock(at);  // once for all frames of a read
  function(core_, at);
}

template <class Function>
bool replica_driver::step(Function&& function) {
  return input([&](time_point now) { with_core(now, function); });
}

/// Posts `function()` to the strand. It is not called if this object is destroyed before.
template <class Function>
void replica_driver::post_weak(Function function) {
  asio::post(executor(), [weak = weak_from_this(), function = std::move(function)]() mutable {
    if (const auto alive = weak.lock()) function();
  });
}

/// Posts `function(replica_driver&)` to the strand, from any thread. It is not called if the replica ends before.
template <class Function>
void replica_driver::post_while_in_use(const std::weak_ptr<driver_base>& to, Function function) {
  const auto alive = std::static_pointer_cast<replica_driver>(to.lock());
  if (alive == nullptr) return;
  asio::post(alive->executor(), [alive, function = std::move(function)]() mutable {
    if (alive->is_in_use()) function(*alive);
  });
}

/// The driver still runs for a moment after its handle was destroyed.
bool replica_driver::is_in_use() const {
  const std::lock_guard guard{mutex_};
  return running() && !store_.is_detached();
}

replica_driver::replica_driver(asio::any_io_executor executor, replica_config config, replica_options options,
                               authority* decides, store* objects)
    : driver_base{std::move(executor), driver_options_for(config, options)},
      config_{std::move(config)},
      options_{std::move(options)},
      fault_{core::check(config_)},
      has_authority_{decides != nullptr},
      store_{objects, config_, options_.copies_on,
             [this](log_level level, std::string line) {
               post_weak([this, level, line = std::move(line)] { log(level, line); });
             }},
      authority_{decides},
      engine_{store_.find_engine(), options_.copies_on},
      core_{config_, detail::random{detail::entropy()}, kept_in()},
      front_{store_.objects(), [this] { post_weak([this] { note_local_read(); }); }},
      reads_{config_.waiting_reads_max},
      disk_{options_.directory, busy_disk_max * config_.stopped_after,
            [this](log_level level, std::string_view line) { log(level, line); }},
      sink_{*this},
      events_{options_.events_max, [](std::uint64_t lost) { return event{event::kind::overflow, 0, {}, lost}; }},
      advertised_{options_.advertise} {
  // The node may be asked to leave before its log runs.
  core_.set_log(false, {.has_entries = !options_.directory.empty() && machines::has_journal_in(options_.directory)});
  for (const asio::any_io_executor& each : options_.clients_on) {
    add_lane(std::make_shared<net::lane>(each ? each : user_executor(), driver_options_for(config_, options_).streams,
                                         front_.make_responder()));
  }
}

void replica_driver::let_go() noexcept {
  log_port_->close(asio::error::operation_aborted);
  stop_lanes();
  {
    const std::lock_guard guard{mutex_};
    store_.detach();
    authority_ = nullptr;
    front_.publish({});
  }
  // The executor may never run again. No thread of this object may post to it, or keep the directory locked.
  space_.close();
  disk_.close();
  store_.stop();
  engine_.stop();
  {
    const std::lock_guard guard{mutex_};
    store_.release();
  }
  shut_down();
}

// --- steps of the core ---

/// Flushes at the end of the strand's turn. Many frames then leave as one, and readers are notified once.
void replica_driver::after_input(time_point now) {
  transport_figures_.refresh(*this, now);
  ++inputs_;
  if (std::exchange(is_flush_due_, true)) return;
  net::hand_over(executor(), [self = shared()] { self->flush(); });
}

/// Other replicas send their frames in batches, and so does a client that is the only one to send. A later flush would
/// collect nothing more, and cost a pass of the event loop at each replica.
void replica_driver::after_read(const connection& from) {
  const bool is_client = core_.is_client(from);
  if (is_client) move_to_lane(from.number);
  const bool is_one_of_many = is_client && std::exchange(last_client_, from.number) != from.number;
  if (std::exchange(is_flush_due_, true)) return driver_base::after_read(from);
  if (!is_one_of_many) return flush();
  if (input([this](time_point now) { flush_by_ = now + flush_delay_max; })) post_flush();
}

/// While many clients send, each of them a little, the flush waits for a pause between their requests.
void replica_driver::post_flush() {
  post_weak([this, seen = inputs_] {
    if (inputs_ != seen && clock::now() < flush_by_) return post_flush();
    flush();
  });
}

/// Only the caller that has set `is_flush_due_` calls this.
void replica_driver::flush() {
  bool gathers = false;
  send_at_once([this, &gathers] {
    step([this, &gathers](core& c, const step_context& at) {
      gathers = c.gathers_writes(disk_.sync_takes(), at.now);
      read_for_barriers(at);
      store_.count_memory(c.expiring_objects());
      if (store_.objects().is_damaged()) c.store_damaged(at);
      c.flush(at, gathers);
      pass_barriers(at.now);
      trims_.observe(store_.usage(), c.log().last_seq(), at.now);
      if (engine_.queue() != nullptr) engine_.write(c.committed(), c.engine_may_have(), at.now);
      front_.publish(c.serving());
      if (is_listening_)
        log_port_->observe(c.in_force(), {c.self(), reached_at()}, bound_, c.replicas_wanted(), c.follows_views());
    });
    is_flush_due_ = false;  // this step needs no further flush, but a link that fails while sending does
  });
  poll_backup();
  // Only now, since the thread that writes would take the processor, and delay the successor.
  if (!gathers) disk_.flush();
  if (core_.has_examined_space()) report_space();
  if (core_.client_links() >= config_.clients_max) report_client_limit(clock::now());
}

void replica_driver::report_space() {
  if (core_.space().is_measured()) {
    const space_claim claim = core_.space().claim();
    if (std::exchange(claimed_, claim) != claim) space_.claim(claim);
  }
  if (const auto news = disk_.note_space(core_.lacks_space(), engine_.lack_of_space()))
    events_.push({*news, core_.in_force().epoch, {}, 0});
}

void replica_driver::report_slowness(time_point now) {
  if (!slow_.is_due(now)) return;
  const slow_notices::output found = slow_.update(status(), options_.directory, now);
  for (const std::string& each : found.warnings) log(log_level::warning, each);
  for (const event& each : found.events) heard(each);
}

void replica_driver::report_client_limit(time_point now) {
  if (now < reports_limit_at_) return;
  reports_limit_at_ = now + std::chrono::minutes{10};
  log(log_level::warning, std::to_string(config_.clients_max) +
                              " clients are connected to this replica; further ones are refused until some of them "
                              "end. For more, raise clients_max, or the limit on open files of an agent (ulimit -Hn)");
}

void replica_driver::core_receive(const connection& from, const bytes& message, time_point now) {
  with_core(now, [&](core& c, const step_context& at) {
    reading_ ? reading_->receive(from, message, disk_.percent_read(), now, at.out) : c.receive(from, message, at);
  });
}

void replica_driver::core_link(const connection& which, link_state became, time_point now) {
  if (reading_) return;
  with_core(now, [&](core& c, const step_context& at) {
    // A copy congests the stream to a learner, whose progress the tail must still see.
    if (became == link_state::congested && !c.is_client(which)) read_while_congested(which.number);
    c.link(which, became, at);
  });
}

void replica_driver::core_not_opened(const connection& which, std::error_code why, time_point now) {
  if (!net::is_shortage(why)) return core_link(which, link_state::down, now);
  with_core(now, [&](core& c, const step_context& at) { c.not_opened(which, at); });
}

void replica_driver::core_transfer(const connection& which, transfer what, time_point now) {
  with_core(now, [&](core& c, const step_context& at) { c.transfer(which, what, at); });
}

void replica_driver::core_completed(operation /*op*/, std::error_code /*error*/, time_point /*now*/) {}

void replica_driver::core_expire(time_point now) {
  settle_store(now);
  const auto trim = [this] { trims_.trimmed(trim_heap()); };
  if (trims_.expire(now)) post_weak(trim);
  if (disk_.expire(now)) with_core(now, [](core& c, const step_context& /*at*/) { c.disk_hangs(); });
  check_alarms(now);
  front_.ask_for_use();  // each renewal of the lease passes here
  with_core(now, [&](core& c, const step_context& at) {
    c.expire(at);
    if (store_.free_cleared(at.now)) post_weak(trim);  // new objects do not reuse the heap of the loading thread
    read_for_barriers(at);
    pass_barriers(at.now);
  });
  report_slowness(now);
}

void replica_driver::note_local_read() {
  if (is_following_) step([](core& c, const step_context& at) { c.note_local_read(at); });
}

/// Returns nothing after `let_go`: the core takes no more steps, even while the last copy is still running.
std::optional<time_point> replica_driver::core_deadline() const {
  const std::lock_guard guard{mutex_};
  if (store_.is_detached()) return std::nullopt;
  return detail::earlier_of(core_.next_deadline(), store_.next_deadline(), engine_.next_deadline(),
                            disk_.next_deadline(), store_.next_freeing(), trims_.next_deadline(), slow_.next_deadline(),
                            barriers_.next_deadline());
}

/// Called before each step, and once before all frames of a read. Readers on other threads see the result at once.
void replica_driver::check_clock(const step_context& at) {
  const time_point before = clock::now();
  const duration wall = std::chrono::system_clock::now().time_since_epoch();
  const bool was_paused = pauses_.has_missed_time(before, wall, clock::now());
  const bool doubts = was_paused && core_.serving().lease_until > before;
  if (was_paused) {  // also between two short leases: a request from before the pause may still be granted
    core_.doubt_lease(at);
    front_.publish(core_.serving());
  }
  front_.publish_lead(pauses_.lead());
  if (!doubts) return;
  post_weak([this] {  // not under the mutex
    log(log_level::info, "the wall clock was set forward, or this host was paused: requests a new lease");
  });
}

// --- life ---

std::error_code replica_driver::on_start() {
  if (fault_) return fault_;
  if (const auto error = begin_store()) return error;
  if (!has_disk()) return listen();
  // After an error, `listen` tries again, and reports it.
  if (may_have_peers() && !open_port()) reading_.emplace(config_, clock::now());
  space_.on_news([this] { post_weak([this] { refresh_usage(); }); });
  reads_since_ = clock::now();
  read_disk();
  return {};
}

std::error_code replica_driver::open_port() {
  if (shared_port_.is_none()) return listen_streams(options_.listen);
  share_port(shared_port_);
  return {};
}

std::error_code replica_driver::listen() {
  if (const auto error = reading_ ? std::error_code{} : open_port()) return error;
  reading_.reset();
  {
    const std::lock_guard guard{mutex_};
    bound_ = streams_bound();
  }
  is_listening_ = true;
  if (tags_) step([this](core& c, const step_context& at) { c.set_tags(*tags_, at); });
  if (replicas_wanted_) step([this](core& c, const step_context&) { c.set_replicas_wanted(*replicas_wanted_); });
  events_.push({event::kind::listening, 0, {}, 0});
  for (adoption& each : std::exchange(early_adoptions_, {})) adopt_here(std::move(each));
  if (!has_authority_ || (options_.awaits_address && advertised_ == endpoint{})) return {};
  if (reached_at().is_any()) return errc::invalid_configuration;
  follow_views();
  return {};
}

void replica_driver::follow_views() {
  is_following_ = true;
  step([this](core& c, const step_context& at) {
    if (is_private_) c.use_private_register();
    c.start(reached_at(), at);
  });
}

void replica_driver::on_stop(std::error_code why) {
  log_port_->close(why);
  stop_lanes();
  {
    const std::lock_guard guard{mutex_};
    is_over_ = true;
    front_.publish({});
    release_store();  // otherwise when the last copy or write has ended
  }
  close_disk(why);
  events_.close(why);
  reads_.close(why);
  changes_.complete_all(why);
  barrier_calls_.complete_all(why);
  end_backup(why);
  for (adoption& each : std::exchange(early_adoptions_, {})) each.done(why);
}

// --- the view ---

void replica_driver::adopt(view chosen, detail::completion<run_signature> done) {
  submit(shared(), [asked = adoption{std::move(chosen), std::move(done)}](replica_driver& self) mutable {
    self.adopt_here(std::move(asked));
  });
}

void replica_driver::adopt_here(adoption asked) {
  if (is_over_) return asked.done(errc::not_running);
  if (running() && is_listening_) return asked.done(put_in_force(asked.chosen));
  // Adopting a view opens links, and only a running driver can do that. The data from the disk comes first.
  if (early_adoptions_.size() >= early_adoptions_max) return asked.done(errc::would_overflow);
  early_adoptions_.push_back(std::move(asked));
}

std::error_code replica_driver::put_in_force(const view& chosen) {
  const view& known = has_authority_ ? core_.in_force() : view_;
  if (has_authority_ || known.epoch != 0)
    return known == chosen ? std::error_code{} : make_error_code(errc::stale_epoch);
  if (chosen.chain != config_.chain || check_view(chosen)) return errc::invalid_configuration;
  if (has_disk() && chosen.replicas.size() != 1) {
    log(log_level::error, "`directory` needs an authority that changes views, unless this replica is the whole chain");
    return errc::invalid_configuration;
  }
  view_ = core_.fit_to_disk(chosen);
  const time_point asked_at = clock::now();
  const bool begun = step([&](core& c, const step_context& at) { c.adopt(view_, duration::max(), asked_at, at); });
  return begun ? std::error_code{} : stopped();
}

// --- views that change ---

/// Called in a step of the core, under the mutex. The answer comes on any thread, perhaps before this returns.
void replica_driver::put_to_authority(const authority_question& question) {
  if (authority_ == nullptr) return;
  const auto answered = [weak = weak_from_this()](std::error_code fault, const authority_answer& answer) {
    const auto alive = weak.lock();
    if (!alive) return;
    asio::post(alive->executor(), [alive, fault, answer] { static_cast<replica_driver&>(*alive).told(fault, answer); });
  };
  // An authority that throws counts as one that does not answer: the core asks again.
  std::string thrown = "an exception of an unknown type";
  try {
    return put_question(*authority_, core_.self(), question, answered);
  } catch (const std::exception& error) {
    thrown = error.what();
  } catch (...) {  // NOLINT(bugprone-empty-catch): the text says so
  }
  log(log_level::error, "the authority threw an exception, and is asked again later: " + thrown);
}

void replica_driver::told(std::error_code fault, const authority_answer& answer) {
  if (!running()) return;
  const auto* read = std::get_if<authority_view>(&answer);
  const bool is_ours = read == nullptr || (read->newest.view.chain == config_.chain && !check_view(read->newest.view));
  if (fault || !is_ours) return stop(make_error_code(errc::invalid_configuration));
  step([&](core& c, const step_context& at) {
    c.answered(answer, at);
    front_.publish(c.serving());  // from now on no reader uses a lease of the epoch before
  });
}

void replica_driver::heard(const event& what) {
  if (const std::string text = explain(what); !text.empty()) log(log_level::warning, text);
  events_.push(what);
  const bool is_displaced = what.what == event::kind::displaced;
  if (what.what != event::kind::removed && !is_displaced) return;
  post_weak([this, is_displaced] {
    if (is_displaced) return stop(make_error_code(errc::node_id_in_use));
    begin_anew();
  });
}

/// Readers on other threads have already been notified that this replica serves nothing.
void replica_driver::begin_anew() {
  store_.drop_copies();
  step([](core& c, const step_context& at) { c.begin_anew(c.next_incarnation(), at); });
}

// --- changes of the chain ---

void replica_driver::change(const view_change& what, duration timeout, detail::completion<change_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument);
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  const auto self = shared();
  detail::on_cancel(done.slot(), self, [number](replica_driver& own) { own.cancel_change(number); });
  submit(self, [number, what, timeout, done = std::move(done)](replica_driver& own) mutable {
    own.change_here(number, what, timeout, std::move(done));
  });
}

void replica_driver::change_here(request_id number, const view_change& what, duration timeout,
                                 detail::completion<change_signature> done) {
  if (!running()) return done(errc::not_running);
  changes_.add(number, std::move(done));
  step([&](core& c, const step_context& at) { c.change(number, what, detail::deadline_after(at.now, timeout), at); });
}

void replica_driver::cancel_change(request_id number) {
  auto done = changes_.take(number);
  if (!done) return;
  step([number](core& c, const step_context&) { c.forget_change(number); });
  done(asio::error::operation_aborted);
}

void replica_driver::retire() {
  submit(shared(), [](replica_driver& self) { self.step([](core& c, const step_context&) { c.retire(); }); });
}

void replica_driver::stay() {
  submit(shared(),
         [](replica_driver& self) { self.step([&self](core& c, const step_context&) { c.stay(self.reached_at()); }); });
}

void replica_driver::rename() {
  submit(shared(), [](replica_driver& self) { self.step([](core& c, const step_context& at) { c.rename(at); }); });
}

void replica_driver::forget_view() {
  submit(shared(), [](replica_driver& self) {
    self.step([&self](core& c, const step_context& at) {
      c.forget_view(at);
      self.front_.publish(c.serving());
    });
  });
}

void replica_driver::share_register(std::function<void()> done) {
  submit(shared(), [done = std::move(done)](replica_driver& self) {
    self.step([&self](core& c, const step_context& at) {
      self.is_private_ = false;
      c.share_register(at);
      self.front_.publish(c.serving());
    });
    done();
  });
}

void replica_driver::change_address(const endpoint& to) {
  submit(shared(), [to](replica_driver& self) {
    const bool is_known = self.advertised_ == to;
    self.advertised_ = to;
    if (is_known || !self.running() || !self.is_listening_) return;  // `listen` uses the address
    if (!self.has_authority_) {
      self.step([&self](core& c, const step_context& at) { c.move_alone(self.reached_at(), at); });
      self.view_ = self.core_.in_force();
      return;
    }
    if (!self.is_following_) return self.follow_views();
    self.step([&self](core& c, const step_context&) { c.move(self.reached_at()); });
  });
}

void replica_driver::hint(const node_id& about, peer_hint what) {
  submit(shared(), [about, what](replica_driver& self) {
    self.step([&](core& c, const step_context& at) { c.hint(about, what, at); });
  });
}

void replica_driver::set_replicas_wanted(std::size_t count) {
  submit(shared(), [count](replica_driver& self) {
    self.replicas_wanted_ = count;
    self.step([count](core& c, const step_context&) { c.set_replicas_wanted(count); });
  });
}

void replica_driver::set_tags(std::map<std::string, std::string> tags) {
  submit(shared(), [tags = std::move(tags)](replica_driver& self) {
    self.tags_ = tags;
    self.step([&](core& c, const step_context& at) { c.set_tags(tags, at); });
  });
}

// --- reads of this process that need the core ---

void replica_driver::read(bytes key, consistency level, const read_options& options,
                          detail::completion<read_signature> done) {
  if (options.timeout() <= duration{0}) return done(errc::invalid_argument, read_result{});
  pending_reads::call call{0, std::move(key), level, options.after(), options.timeout(), std::move(done)};
  put_read(call, call.done.slot());
}

void replica_driver::run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                               detail::completion<query_signature> done) {
  pending_reads::call call{0, {}, level, options.after(), options.timeout(), {}, std::move(asked), std::move(done)};
  put_read(call, call.query_done.slot());
}

void replica_driver::put_read(pending_reads::call& call, asio::cancellation_slot slot) {
  call.number = next_request_.fetch_add(1, std::memory_order_relaxed);
  const auto self = shared();
  detail::on_cancel(slot, self, [number = call.number](replica_driver& own) { own.cancel_read(number); });
  if (reads_.put(call)) net::hand_over(executor(), [self] { self->take_reads(); });
}

void replica_driver::take_reads() {
  // Their places become free. And one that is still queued must not be forgotten after the core has got it.
  forget_cancelled_reads();
  reads_.take([this](const std::vector<pending_reads::call>& calls) {
    step([&calls](core& c, const step_context& at) {
      for (const pending_reads::call& call : calls) {
        const auto deadline = detail::deadline_after(at.now, call.timeout);
        if (call.asked) {
          c.query(call.number, call.asked, call.level, call.after, deadline, at);
        } else {
          c.read(call.number, call.key.compact(), call.level, call.after, deadline, at);
        }
      }
    });
  });
}

void replica_driver::cancel_read(request_id number) {
  if (reads_.cancel(number)) asio::post(executor(), [self = shared()] { self->forget_cancelled_reads(); });
}

void replica_driver::forget_cancelled_reads() {
  const std::vector<request_id> numbers = reads_.take_cancelled();
  if (!numbers.empty()) step([&numbers](core& c, const step_context&) { c.cancel(own_requests{numbers}); });
}

// --- the disk ---

storage replica_driver::kept_in() const noexcept {
  if (!has_disk()) return storage::memory;
  return engine_.has_engine() ? storage::engine : storage::disk;
}

chain_disk::events replica_driver::disk_events() {
  const auto post = [weak = weak_from_this()](auto function) { post_while_in_use(weak, std::move(function)); };
  chain_disk::events on;
  on.synced = [post](std::uint64_t items) { post([items](replica_driver& self) { self.disk_synced(items); }); };
  on.failed = [post](const disk_problem& problem) {
    post([problem](replica_driver& self) { self.disk_failed(problem); });
  };
  on.full = [post](const disk_problem& problem) {
    post([problem](replica_driver& self) { self.disk_troubled(event::kind::disk_full, problem.explanation); });
  };
  on.free_again = [post] { post([](replica_driver& self) { self.disk_troubled(event::kind::disk_free, {}); }); };
  on.measured = [post] {
    post([](replica_driver& self) { self.step([&](core&, const step_context& at) { self.pass_usage(at.now); }); });
  };
  on.saved_log = [post](const std::string& name) {
    post([name](replica_driver& self) { self.raise_alarm(full_path(self.options_.directory, name)); });
  };
  on.saved_records = [post](const std::string& name) {
    post([name](replica_driver& self) {
      self.log(log_level::warning, unconfirmed_warning(full_path(self.options_.directory, name)));
    });
  };
  return on;
}

/// Reads on another thread, since a large directory takes long. The replica listens when it has its data.
void replica_driver::read_disk() {
  const std::lock_guard guard{mutex_};  // `let_go` either finds the disk and the thread, or prevents them
  if (store_.is_detached() || is_over_) return;
  store_.load([this, disk = disk_.begin_reading(disk_events(), options_.disk_on)](store& objects) {
    const disk_problem problem = open_disk(*disk, objects);
    asio::post(executor(), [self = shared(), problem] {
      {
        const std::lock_guard ended{self->mutex_};
        self->store_.end_load();
        self->release_store();
      }
      if (self->is_in_use()) self->disk_read(problem);
    });
  });
}

/// Runs on the thread that reads.
disk_problem replica_driver::open_disk(chain_disk& disk, store& objects) {
  const auto report = disk_.track_reading([this] {
    post_while_in_use(weak_from_this(),
                      [](replica_driver& self) { self.log(log_level::info, self.status().disk_remark); });
  });
  if (engine_.has_engine()) disk.use_engine(engine_.share());
  dry_store of_engine = engine_.store_for_log();
  store& into = engine_.has_engine() ? of_engine : objects;
  return disk.open(options_.directory, {config_.chain, config_.self.node}, into, report, [&] {
    space_.open(options_.directory);
    const bool may_replace = may_have_peers() && (disk.found().was_used || disk_.was_set_aside());
    const auto report_damage = [this](const std::string& text) { store_.report_damage(text); };
    if (auto damage = engine_.check_for_damage(disk.found().data, may_replace, report_damage)) return damage;
    disk_problem problem = report_saved_data();
    return problem ? problem : engine_.join(disk, of_engine, options_.directory, disk_.was_set_aside(), report);
  });
}

/// Reports what earlier processes have saved. Runs on the thread that reads.
disk_problem replica_driver::report_saved_data() {
  const saved_paths saved = saved_in(options_.directory);
  if (saved.error)
    return {saved.error, "the replica's directory " + options_.directory +
                             " cannot be listed: " + saved.error.message() + ". Check its disk"};
  post_while_in_use(weak_from_this(), [saved](replica_driver& self) {
    for (const std::string& folder : saved.logs) self.raise_alarm(folder);
    for (const std::string& file : saved.unconfirmed) self.log(log_level::warning, unconfirmed_warning(file));
  });
  return {};
}

void replica_driver::disk_read(const disk_problem& problem) {
  disk_.end_reading(problem);
  if (problem.code == errc::damaged_data && may_have_peers()) {
    if (const auto error = disk_.set_aside(problem)) return stop(error);
    events_.push({event::kind::data_set_aside, 0, {}, 0});
    return read_disk();
  }
  if (problem) {
    log(log_level::error, problem.explanation);
    return stop(problem.code);
  }
  if (!is_in_use()) return;  // the log's sink may have ended this replica
  if (engine_.has_engine()) begin_engine();
  chain_disk::contents& found = disk_.found();
  if (found.was_used && found.incarnation != 0) {
    replica_config config = config_;
    config.self.incarnation = found.incarnation;
    {
      const std::lock_guard guard{mutex_};
      core_ = core{config, detail::random{detail::entropy()}, kept_in()};
    }
    std::vector<record> records = std::exchange(found.data.records, {});
    const bool goes_on = step([&](core& c, const step_context& at) {
      store_.objects().list_keys();
      c.restore(std::move(found.data), at);
    });
    if (goes_on) restore_records(std::move(records), 0);
    return;
  }
  disk_.begin_log(config_.self.incarnation);
  has_data();
}

/// Lets the records of the log take effect, from this one on.
void replica_driver::restore_records(std::vector<record> all, std::size_t next) {
  const std::size_t end = std::min(all.size(), next + records_at_once);
  const auto at_index = [&all](std::size_t i) {
    return std::make_move_iterator(all.begin() + static_cast<std::ptrdiff_t>(i));
  };
  std::vector<record> part(at_index(next), at_index(end));
  if (!step([&](core& c, const step_context& at) { c.restore_records(std::move(part), at); })) return;
  if (end == all.size()) {
    step([](core& c, const step_context& at) { c.end_restore(at); });
    if (store_.is_own()) trims_.trimmed(trim_heap());  // the log may have had erased objects
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock::now() - reads_since_);
    log(log_level::info, "has read the log in " + options_.directory + " in " + std::to_string(took.count()) + " ms");
    return has_data();
  }
  disk_.track_restore(end, all.size());
  post_while_in_use(weak_from_this(), [all = std::move(all), end](replica_driver& self) mutable {
    self.restore_records(std::move(all), end);
  });
}

void replica_driver::has_data() {
  disk_.end_restore();
  if (!is_in_use()) return;
  if (engine_.only_in_engine().seq != 0)
    step([this](core& c, const step_context&) { c.found_in_engine(engine_.only_in_engine()); });
  if (const auto error = listen()) stop(error);
}

/// Reads on a thread of its own, so that no sync waits for it, and it waits for no look-up of a name.
bool replica_driver::read_log(const log_request& what) {
  if (!has_disk()) return false;
  const auto refuse = [this](std::error_code why) {
    post_weak([this, why] {  // not under the mutex
      log(log_level::warning, explain_gap({.gap = log_gap::damaged, .error = why}, options_.directory));
    });
    return false;
  };
  if (log_reads_ == log_reads_max) return refuse(std::make_error_code(std::errc::device_or_resource_busy));
  const auto batch = std::make_shared<log_batch>(  // this stays if reading throws
      log_batch{.gap = log_gap::damaged, .error = std::make_error_code(std::errc::not_enough_memory)});
  const auto deliver = [batch, which = what.which](replica_driver& self) {
    --self.log_reads_;
    if (batch->gap != log_gap::none) {
      self.log(batch->gap == log_gap::damaged ? log_level::warning : log_level::info,
               explain_gap(*batch, self.options_.directory));
    }
    batch->bytes_left = excess_of(batch->bytes_left, self.disk_.usage().spare);  // it is from the sizes of files
    batch->copy_bytes = self.store_.copy_bytes();
    self.step([&](core& c, const step_context& /*at*/) { c.log_read(which, std::move(*batch)); });
  };
  const auto error = net::detached_calls::run_alone(
      executor(), [batch, what, path = options_.directory] { *batch = read_live_log(path, what); },
      [weak = weak_from_this(), deliver] { post_while_in_use(weak, deliver); });
  if (error) return refuse(error);
  ++log_reads_;
  return true;
}

void replica_driver::keep(const kept_item& what) {
  if (engine_queue* queue = engine_.queue()) return queue->keep(what);
  disk_.persist(what);
}

void replica_driver::disk_synced(std::uint64_t items) {
  const std::uint64_t of_core = disk_.synced(items);
  const bool flushes_here = !std::exchange(is_flush_due_, true);  // the successor waits for this news
  step([&](core& c, const step_context& at) {
    if (of_core != 0) c.synced(of_core, at);
    pass_usage(at.now);
  });
  if (flushes_here) flush();
}

/// Passes the state of the log, the engine and the budget to the core. Call this in a step.
void replica_driver::pass_usage(time_point now) {
  disk_usage usage = space_.share(disk_.usage());
  disk_.watch_spare(usage, now);
  usage.has_priority = has_priority_;
  engine_.add_to(usage, space_, now);
  core_.measured(usage);
}

void replica_driver::refresh_usage() {
  if (!is_in_use()) return;
  step([this](core& c, const step_context& at) {
    // With an older measurement, what the engine has written since would count as free.
    if (c.space().is_measured()) engine_.has_engine() ? disk_.measure() : pass_usage(at.now);
  });
}

void replica_driver::raise_alarm(const std::string& folder) {
  bool is_new = false;
  step([&](core& /*c*/, const step_context& at) { is_new = disk_.raise_alarm(folder, at.now); });
  if (is_new) log(log_level::error, aside_alarm(folder));
}

void replica_driver::check_alarms(time_point now) {
  disk_.check_alarms(now, executor(), [weak = weak_from_this()](const disk_session::folders& gone) {
    post_while_in_use(weak, [gone](replica_driver& self) {
      std::vector<std::string> ended;
      self.step([&](core& /*c*/, const step_context& at) { ended = self.disk_.end_alarms(gone, at.now); });
      for (const std::string& each : ended)
        self.log(log_level::info, "the alarm about " + each + " has ended: it is gone");
    });
  });
}

/// Nothing is tried again on files that could not be synced: a later sync could succeed without the data.
void replica_driver::disk_failed(const disk_problem& problem) {
  disk_troubled(
      event::kind::disk_failed,
      problem.explanation +
          ". This replica has ended, and the others of the chain continue. Restart this process when the disk works");
  stop(problem.code);
}

void replica_driver::disk_troubled(event::kind what, const std::string& explanation) {
  disk_.note_trouble(what, explanation);
  events_.push({what, core_.in_force().epoch, {}, 0});
}

/// Ends the reading, or writes what waits. The run completes afterwards, when the directory is unlocked.
void replica_driver::close_disk(std::error_code why) {
  space_.close();
  const auto closed = [self = shared(), why](bool has_closed) {
    self->disk_closed(has_closed);
    self->run_done_(why);
  };
  std::unique_lock guard{mutex_};
  // `let_go` has closed the disk already. And a detached thread must not hold the user's executor.
  const bool closes_here = store_.is_detached() || options_.disk_on;
  guard.unlock();
  if (closes_here || !disk_.close_detached(executor(), closed)) return disk_closed(disk_.close());
  run_done_ = defer_end_of_run();
}

void replica_driver::disk_closed(bool has_closed) {
  {
    const std::lock_guard guard{mutex_};
    disk_.reset();
    is_disk_closed_ = true;
    if (has_closed) store_.end_load();
    release_store();
  }
  if (has_closed) return;
  log(log_level::warning, "the disk hangs: this replica has ended without waiting for it. Its directory " +
                              options_.directory + " is in use until the disk works again, or the process ends");
}

// --- the store and its engine ---

/// Claims the store and clears it, since its content is from an earlier life.
std::error_code replica_driver::begin_store() {
  const std::lock_guard guard{mutex_};
  if (store_.is_detached()) return asio::error::operation_aborted;
  if (!store_.claim()) {
    log(log_level::error, "another replica uses this store: give each replica its own");
    return errc::invalid_configuration;
  }
  if (engine_.has_engine() && !has_disk()) {
    log(log_level::error, "a store with an engine needs `directory`, where the replica keeps its log");
    return errc::invalid_configuration;
  }
  try {
    store_.objects().begin();
  } catch (const store_failure& failed) {
    return failed.code();
  }
  return {};
}

void replica_driver::settle_store(time_point now) {
  const auto due = store_.next_deadline();
  if (!due || *due > now) return;
  with_core(now, [&](core& c, const step_context& at) {
    store_.objects().settle(at.now);
    c.store_ready(at);
  });
  copy_next();
}

/// Called in a step of the core, under the mutex. So the result is passed to the core as a later input.
void replica_driver::asked_for_copy(const copy_request& what) {
  if (!store_.objects().has_small_parts()) {
    store_.queue_copy(what);
    return post_weak([this] { copy_next(); });
  }
  post_weak([this, which = what.which, result = store_.copy_now(what)]() mutable { copied(which, std::move(result)); });
}

void replica_driver::copy_next() {
  const std::lock_guard guard{mutex_};
  if (store_.is_detached() || is_over_) return;
  store_.copy_next(core_.serving().commit, [this](copy_id which, store_session::copy_result result) {
    post_weak([this, which, result = std::move(result)]() mutable {
      {
        const std::lock_guard ended{mutex_};
        store_.objects().end_copy();
        release_store();
      }
      copied(which, std::move(result));
      copy_next();
    });
  });
}

void replica_driver::copied(copy_id which, std::optional<copied_range> result) {
  step([&](core& c, const step_context& at) {
    if (result) return c.copied(which, std::move(*result));
    c.copy_failed(which, at);
  });
}

/// Lets another replica use the store, if this one has ended and nothing is read or written any more. Call this under
/// the mutex.
void replica_driver::release_store() noexcept {
  if (!is_over_ || store_.is_busy() || engine_.is_writing()) return;
  store_.release();
  if (is_disk_closed_ && on_released_) std::exchange(on_released_, {})(stopped());
}

/// Called when the data on disk were read.
void replica_driver::begin_engine() {
  const std::lock_guard guard{mutex_};
  if (store_.is_detached()) return;
  engine_.begin([this](const kept_item& what) { disk_.persist(what); },
                [this](const std::exception_ptr& failure) { post_weak([this, failure] { engine_written(failure); }); });
}

void replica_driver::engine_barrier(duration timeout, detail::completion<void(std::error_code)> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument);
  if (!engine_.has_engine()) return done(errc::invalid_configuration);
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  detail::on_cancel(done.slot(), shared(), [number](replica_driver& own) {
    own.barriers_.cancel(number);
    own.barrier_calls_.take(number)(asio::error::operation_aborted);
  });
  submit(shared(), [number, timeout, done = std::move(done)](replica_driver& own) mutable {
    if (own.is_over_) return done(errc::not_running);
    if (own.barriers_.size() >= own.config_.waiting_reads_max) return done(errc::would_overflow);
    own.barrier_calls_.add(number, std::move(done));
    own.barriers_.add(number, detail::deadline_after(clock::now(), timeout));
    own.step([](core& /*c*/, const step_context& /*at*/) {});  // the flush follows
  });
}

/// A query without keys reads the chain's position.
void replica_driver::read_for_barriers(const step_context& at) {
  if (barriers_.size() == 0 || !is_listening_) return;
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  if (barriers_.begin_read(number, at.now))
    core_.query(number, std::make_shared<const query>(), strong, {}, at.now + default_timeout, at);
}

void replica_driver::pass_barriers(time_point now) {
  if (barriers_.size() == 0) return;
  for (const auto& [number, error] :
       barriers_.take_refused(core_.in_force(), core_.self().node, core_.replicas_wanted()))
    barrier_calls_.take(number)(error);
  engine_queue* const queue = core_.serving().epoch == 0 ? nullptr : engine_.queue();
  const version newest = core_.committed();
  const auto in_engine = queue == nullptr ? std::nullopt : queue->reached(newest.seq);
  for (const auto& [number, error] : barriers_.take_ended(in_engine, now)) barrier_calls_.take(number)(error);
  if (queue != nullptr && barriers_.needs_batch(newest.seq)) queue->hurry(newest);
}

void replica_driver::sync_engine(copy_id which) {
  if (core_.space().reclaims_engine()) engine_.reclaim_after_sync();
  engine_.queue()->sync(core_.committed(),
                        [this, which] { post_weak([this, which] { copied(which, copied_range{}); }); });
}

void replica_driver::engine_written(const std::exception_ptr& failure) {
  std::unique_lock guard{mutex_};
  if (store_.is_detached()) return;  // the engine may no longer exist
  const auto [is_full, text] = engine_.end_write(failure);
  release_store();
  guard.unlock();
  refresh_usage();  // on a full disk, this also sets the timer for the next try
  if (is_full) return;
  if (failure && may_have_peers() && running() && means_damage(failure)) {
    if (!store_.objects().is_damaged()) store_.report_damage("the storage engine is damaged: " + text);
    step([this](core& /*c*/, const step_context& at) {
      store_.objects().note_damage();
      engine_.queue()->retry_later(at.now);
    });
  } else if (failure) {
    log(log_level::error, "the storage engine failed, and this replica ends: " + text);
    stop(make_error_code(errc::store_failed));
  } else {
    step([](core& c, const step_context& at) { c.store_ready(at); });
  }
}

// --- the backup ---

void replica_driver::back_up(const std::shared_ptr<backup_job>& job) {
  detail::on_cancel(job->slot(), shared(), [weak = std::weak_ptr{job}](replica_driver& own) {
    if (own.is_current(weak)) own.end_backup(asio::error::operation_aborted);
  });
  submit(shared(), [job](replica_driver& own) { own.begin_backup(job); });
}

void replica_driver::begin_backup(const std::shared_ptr<backup_job>& job) {
  if (!running()) return job->refuse(errc::not_running);
  if (backup_ != nullptr) return job->refuse(errc::already_running);
  backup_ = job;
  if (core_.serving().epoch == 0 || !status().machine) return copy_for_backup();
  job->include_log();
  poll_backup();
}

void replica_driver::ask_log_for_backup() {
  const auto answered = [weak = weak_from_this(), job = std::weak_ptr{backup_}](const machines::backup_group& group) {
    post_while_in_use(weak, [job, group](replica_driver& self) {
      if (!self.is_current(job)) return;
      self.backup_->add(group);
      self.backup_->is_copying() ? self.copy_for_backup() : self.poll_backup();
    });
  };
  log_port_->ask_backup(backup_->window(), answered);
}

void replica_driver::copy_for_backup() {
  std::error_code error = errc::not_running;
  step([&error](core& c, const step_context& at) { error = c.begin_backup(at); });
  if (error) end_backup(error);
}

/// Passes on what is ready, and requests more from the core.
void replica_driver::poll_backup() {
  if (backup_ == nullptr) return;
  const std::shared_ptr<backup_job> job = backup_;  // a step that fails ends the backup
  if (const auto why = job->failure()) return end_backup(why);
  if (job->request_part() && !step([](core& c, const step_context&) { c.continue_backup(); })) return;
  if (job->request_log_group()) ask_log_for_backup();
  if (job->is_busy() || job->is_holding()) return;
  const std::weak_ptr<replica_driver> weak = shared();
  const std::weak_ptr<backup_job> which = job;
  if (auto piece = job->next_piece()) {
    job->deliver(*std::move(piece), user_executor(), [weak, which](std::error_code error) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      asio::post(self->executor(), [self, which, error] {
        if (!self->is_current(which)) return;
        self->backup_->piece_taken();
        if (error) return self->end_backup(error);
        self->poll_backup();
      });
    });
  } else if (job->is_complete()) {
    job->finish(executor(), [weak, which](std::error_code error) {
      if (const auto self = weak.lock(); self != nullptr && self->is_current(which)) self->end_backup(error);
    });
  }
}

void replica_driver::end_backup(std::error_code why) {
  const auto ended = std::exchange(backup_, nullptr);
  if (ended == nullptr) return;
  log_port_->end_backup();
  if (ended->is_copying()) with_core(clock::now(), [why](core& c, const step_context& at) { c.end_backup(why, at); });
  ended->end(why);
}

// --- other threads ---

void replica_driver::post_step(std::function<void(core&, const step_context&)> function) {
  net::hand_over(executor(), [self = shared(), function = std::move(function)] { self->step(function); });
}

log_sink replica_driver::shared_log() {
  return [weak = weak_from_this()](log_level level, std::string_view /*component*/, std::string_view text) {
    post_while_in_use(weak, [level, line = std::string{text}](replica_driver& self) { self.log(level, line); });
  };
}

endpoint replica_driver::reached_at() const {
  if (advertised_ == endpoint{}) return bound_;
  return advertised_.none() ? advertised_.with_port(bound_.port()) : advertised_;
}

endpoint replica_driver::local_endpoint() const {
  const std::lock_guard guard{mutex_};
  return bound_;
}

replica_status replica_driver::status() const {
  const std::lock_guard guard{mutex_};
  replica_status now = core_.status();
  store_.add_to(now);
  disk_.add_to(now);
  if (is_over_) {
    now.epoch = 0;
    now.role = role::none;
    now.successor_up = false;
  }
  return now;
}

std::optional<view> replica_driver::view_from(std::uint64_t epoch) const {
  const std::lock_guard guard{mutex_};
  return core_.in_force().epoch < epoch ? std::nullopt : std::optional{core_.in_force()};
}

replica_counters replica_driver::counters() const {
  const std::lock_guard guard{mutex_};
  replica_counters all = core_.counters();
  front_.add_to(all);
  all.store_failures = store_.failures();
  return all;
}

void replica_driver::visit_metrics(const metric_sink& visit) const {
  std::size_t objects = 0;
  {
    const std::lock_guard guard{mutex_};
    objects = store_.size() - std::min(store_.size(), core_.internal_objects());
  }
  visit_counters(counters(), visit);
  visit_state(status(), objects, visit);
  transport_figures_.visit("replication", visit);
}

}  // namespace artillery::replication

namespace artillery::detail {

void start_backup(const std::shared_ptr<replication::replica_driver>& from, replication::backup_sink to,
                  completion<replication::backup_signature> done) {
  from->back_up(std::make_shared<replication::backup_job>(from->configuration(), std::move(to), std::move(done)));
}

void start_backup(const std::shared_ptr<replication::replica_driver>& from, std::string path,
                  completion<replication::backup_signature> done) {
  from->back_up(std::make_shared<replication::backup_job>(from->configuration(), std::move(path), from->executor(),
                                                          std::move(done)));
}

}  // namespace artillery::detail
