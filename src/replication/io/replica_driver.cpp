#include "replication/io/replica_driver.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <string>

#include "base/assert.hpp"
#include "base/entropy.hpp"
#include "net/shortage.hpp"
#include "replication/deadline.hpp"
#include "replication/io/lane_reads.hpp"
#include "replication/metrics.hpp"
#include "replication/views/authority_calls.hpp"

namespace artillery::replication {
namespace {

constexpr std::size_t early_adoptions_max = 16;
constexpr duration flush_delay_max = std::chrono::microseconds{100};
/// A disk that is busy for this many times `stopped_after`, and finishes nothing, hangs.
constexpr int busy_disk_max = 5;
/// Connections besides those of clients: of other replicas, and of peers that have not said yet what they are.
constexpr std::size_t other_links_max = 124;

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

replica_driver::replica_driver(asio::any_io_executor executor, replica_config config, replica_options options,
                               authority* decides, store* objects)
    : driver_base{std::move(executor), driver_options_for(config, options)},
      config_{std::move(config)},
      options_{std::move(options)},
      fault_{core::check(config_)},
      has_authority_{decides != nullptr},
      own_objects_{objects == nullptr ? std::make_unique<memory_store>() : nullptr},
      objects_{
          objects == nullptr ? *own_objects_ : *objects, config_.backlog_bytes_max,
          [this](std::string_view call, std::string_view key, std::string_view text) { store_threw(call, key, text); }},
      inbox_{config_.waiting_reads_max},
      user_objects_{objects == nullptr ? own_objects_.get() : objects},
      engine_{engine_buffer::of(*user_objects_)},
      decides_{decides},
      copier_{options_.copies_on},
      engine_writer_{options_.copies_on},
      core_{config_, detail::random{detail::entropy()}, kept_in()},
      disk_watch_{busy_disk_max * config_.stopped_after},
      sink_{*this},
      events_{options_.events_max, [](std::uint64_t lost) { return event{event::kind::overflow, 0, {}, lost}; }},
      advertised_{options_.advertise} {
  if (own_objects_ != nullptr)
    own_objects_->limit(config_.store_bytes_max, [this](bool is_full) { memory_changed(is_full); });
  const lane_reads::sources shared{objects_, published_, wall_lead_, local_reads_, stale_reads_};
  for (const asio::any_io_executor& each : options_.clients_on) {
    add_lane(std::make_shared<net::lane>(each ? each : user_executor(), driver_options_for(config_, options_).streams,
                                         std::make_unique<lane_reads>(shared)));
  }
}

void replica_driver::let_go() noexcept {
  stop_lanes();
  std::shared_ptr<chain_disk> disk;
  {
    const std::lock_guard guard{mutex_};
    disk = disk_;
    user_objects_ = nullptr;
    decides_ = nullptr;
    published_.publish({});
  }
  // The executor may never run again. No thread of this object may post to it, or keep the directory locked.
  if (disk != nullptr) disk->close();
  copier_.stop();
  engine_writer_.stop();
  {
    const std::lock_guard guard{mutex_};
    claim_.release();
  }
  shut_down();
}

// --- steps of the core ---

/// Flushes after everything else that is ready now. Many frames then leave as one, and readers are notified once.
void replica_driver::after_input(time_point now) {
  transport_figures_.refresh(*this, now);
  ++inputs_;
  if (std::exchange(is_flush_due_, true)) return;
  flush_by_ = now + flush_delay_max;
  post_flush();
}

/// Other replicas send their frames in batches, and so does a client that is the only one to send. A later flush would
/// collect nothing more, and cost a pass of the event loop at each replica.
void replica_driver::after_read(const connection& from) {
  const bool is_client = core_.is_client(from);
  if (is_client) move_to_lane(from.number);
  const bool is_one_of_many = is_client && std::exchange(last_client_, from.number) != from.number;
  if (is_one_of_many || std::exchange(is_flush_due_, true)) return driver_base::after_read(from);
  flush();
}

/// While many clients send, each of them a little, the flush waits for a pause between their requests.
void replica_driver::post_flush() {
  asio::post(executor(), [weak = weak_from_this(), seen = inputs_] {
    const auto alive = weak.lock();
    if (!alive) return;
    auto& self = static_cast<replica_driver&>(*alive);
    if (self.inputs_ != seen && clock::now() < self.flush_by_) return self.post_flush();
    self.flush();
  });
}

/// Only the caller that has set `is_flush_due_` calls this.
void replica_driver::flush() {
  const time_point now = clock::now();
  report_client_limit(now);
  const bool gathers = gathers_writes(now);
  send_at_once([this, gathers] {
    step([this, gathers](core& c, const step_context& at) {
      c.flush(at, gathers);
      if (engine_queue_) write_to_engine(at.now);
      published_.publish(c.serving());
    });
    is_flush_due_ = false;  // this step needs no further flush, but a link that fails while sending does
  });
  tend_backup();
  // Only now, since the thread that writes would take the processor, and delay the successor.
  if (!gathers && disk_ != nullptr && disk_->bytes_waiting() != 0) disk_->flush();
}

void replica_driver::report_client_limit(time_point now) {
  if (core_.client_links() < config_.clients_max || now < reports_limit_at_) return;
  reports_limit_at_ = now + std::chrono::minutes{10};
  log(log_level::warning, std::to_string(config_.clients_max) +
                              " clients are connected to this replica; further ones are refused until some of them "
                              "end. For more, raise clients_max, or the limit on open files of an agent (ulimit -Hn)");
}

/// Whether the head waits for more writes before it passes on those that it has.
bool replica_driver::gathers_writes(time_point now) {
  const view& chain = core_.in_force();
  const bool is_head = !chain.replicas.empty() && chain.replicas.front().id == core_.self();
  if (!has_disk() || !is_head || chain.storage == storage_mode::memory) return false;
  const std::uint64_t last = core_.log().last_seq();
  const auto waiting = static_cast<std::size_t>(last - std::min(last, passed_on_));
  if (gathering_.wait_for_more(waiting, core_.log().size(), disk_watch_.usual(), now)) return true;
  passed_on_ = last;
  return false;
}

void replica_driver::core_receive(const connection& from, const bytes& message, time_point now) {
  with_core(now, [&](core& c, const step_context& at) {
    reading_ ? reading_->receive(from, message, percent_read_, now, at.out) : c.receive(from, message, at);
  });
}

void replica_driver::core_link(const connection& which, link_state became, time_point now) {
  if (!reading_) with_core(now, [&](core& c, const step_context& at) { c.link(which, became, at); });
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
  gathering_.expire(now);
  settle_store(now);
  tend_disk(now);
  check_alarms(now);
  with_core(now, [](core& c, const step_context& at) { c.expire(at); });
}

/// Called before each step, and once before all frames of a read. Readers on other threads see the result at once.
void replica_driver::check_clock(const step_context& at) {
  const time_point before = clock::now();
  const duration wall = std::chrono::system_clock::now().time_since_epoch();
  const bool doubts = pauses_.has_missed_time(before, wall, clock::now()) && core_.serving().lease_until > before;
  if (doubts) {
    core_.doubt_lease(at);
    published_.publish(core_.serving());
  }
  wall_lead_.publish(pauses_.lead());
  if (!doubts) return;
  asio::post(executor(), [weak = weak_from_this()] {  // not under the mutex
    if (const auto self = std::static_pointer_cast<replica_driver>(weak.lock()))
      self->log(log_level::info, "the wall clock was set forward, or this machine was paused: requests a new lease");
  });
}

// --- life ---

std::error_code replica_driver::on_start() {
  if (fault_) return fault_;
  if (const auto error = begin_store()) return error;
  if (!has_disk()) return listen();
  // After an error, `listen` tries again, and reports it.
  if (has_authority_ && !listen_streams(options_.listen)) reading_.emplace(config_, clock::now());
  read_disk();
  return {};
}

std::error_code replica_driver::listen() {
  if (const auto error = reading_ ? std::error_code{} : listen_streams(options_.listen)) return error;
  reading_.reset();
  {
    const std::lock_guard guard{mutex_};
    bound_ = streams_bound();
  }
  is_listening_ = true;
  if (tags_) step([this](core& c, const step_context& at) { c.set_tags(*tags_, at); });
  events_.push({event::kind::listening, 0, {}, 0});
  for (adoption& each : std::exchange(early_adoptions_, {})) adopt_here(std::move(each));
  if (!has_authority_ || (options_.awaits_address && advertised_ == endpoint{})) return {};
  if (reached_at().is_any()) return errc::invalid_configuration;
  follow_views();
  return {};
}

void replica_driver::follow_views() {
  is_following_ = true;
  step([this](core& c, const step_context& at) { c.start(reached_at(), at); });
}

void replica_driver::on_stop(std::error_code why) {
  stop_lanes();
  {
    const std::lock_guard guard{mutex_};
    is_over_ = true;
    published_.publish({});
    release_store();  // otherwise when the last copy or write has ended
  }
  close_disk();
  events_.close(why);
  reads_.complete_all(why, read_result{});
  queries_.complete_all(why, query_result{});
  changes_.complete_all(why);
  end_backup(why);
  for (adoption& each : std::exchange(early_adoptions_, {})) each.done(why);
}

// --- the view ---

void replica_driver::adopt(view chosen, detail::completion<run_signature> done) {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()),
         [asked = adoption{std::move(chosen), std::move(done)}](replica_driver& self) mutable {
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
  if (decides_ == nullptr) return;
  const auto answered = [weak = weak_from_this()](std::error_code fault, const authority_answer& answer) {
    const auto alive = weak.lock();
    if (!alive) return;
    asio::post(alive->executor(), [alive, fault, answer] { static_cast<replica_driver&>(*alive).told(fault, answer); });
  };
  // An authority that throws counts as one that does not answer: the core asks again.
  std::string thrown = "an exception of an unknown type";
  try {
    return put_question(*decides_, core_.self(), question, answered);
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
    published_.publish(c.serving());  // from now on no reader uses a lease of the epoch before
  });
}

void replica_driver::heard(const event& what) {
  if (const std::string text = explain(what); !text.empty()) log(log_level::warning, text);
  events_.push(what);
  const bool is_displaced = what.what == event::kind::displaced;
  if (what.what != event::kind::removed && !is_displaced) return;
  asio::post(executor(), [weak = weak_from_this(), is_displaced] {
    const auto alive = weak.lock();
    if (!alive) return;
    auto& self = static_cast<replica_driver&>(*alive);
    if (is_displaced) return self.stop(make_error_code(errc::node_id_in_use));
    self.begin_anew();
  });
}

/// Readers on other threads have already been notified that this replica serves nothing.
void replica_driver::begin_anew() {
  copies_.clear();
  step([](core& c, const step_context& at) { c.begin_anew(c.next_incarnation(), at); });
}

// --- changes of the chain ---

void replica_driver::change(const view_change& what, duration timeout, detail::completion<change_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument);
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  const auto self = std::static_pointer_cast<replica_driver>(shared_from_this());
  detail::on_cancel(done.slot(), self, [number](replica_driver& own) { own.cancel_change(number); });
  submit(self, [number, what, timeout, done = std::move(done)](replica_driver& own) mutable {
    own.change_here(number, what, timeout, std::move(done));
  });
}

void replica_driver::change_here(request_id number, const view_change& what, duration timeout,
                                 detail::completion<change_signature> done) {
  if (!running()) return done(errc::not_running);
  changes_.add(number, std::move(done));
  step([&](core& c, const step_context& at) { c.change(number, what, deadline_after(at.now, timeout), at); });
}

void replica_driver::cancel_change(request_id number) {
  auto done = changes_.take(number);
  if (!done) return;
  step([number](core& c, const step_context&) { c.forget_change(number); });
  done(asio::error::operation_aborted);
}

void replica_driver::retire() {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()),
         [](replica_driver& self) { self.step([](core& c, const step_context&) { c.retire(); }); });
}

void replica_driver::stay() {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()),
         [](replica_driver& self) { self.step([&self](core& c, const step_context&) { c.stay(self.reached_at()); }); });
}

void replica_driver::forget_view() {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()), [](replica_driver& self) {
    self.step([&self](core& c, const step_context& at) {
      c.forget_view(at);
      self.published_.publish(c.serving());
    });
  });
}

void replica_driver::change_address(const endpoint& to) {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()), [to](replica_driver& self) {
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
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()), [about, what](replica_driver& self) {
    self.step([&](core& c, const step_context& at) { c.hint(about, what, at); });
  });
}

void replica_driver::set_tags(std::map<std::string, std::string> tags) {
  submit(std::static_pointer_cast<replica_driver>(shared_from_this()), [tags = std::move(tags)](replica_driver& self) {
    self.tags_ = tags;
    self.step([&](core& c, const step_context& at) { c.set_tags(tags, at); });
  });
}

// --- other threads ---

void replica_driver::next_event(detail::completion<event_signature> done) {
  const auto number = events_.reserve();
  const auto self = std::static_pointer_cast<replica_driver>(shared_from_this());
  detail::on_cancel(done.slot(), self, [number](replica_driver& own) { own.events_.cancel(number); });
  submit(self,
         [number, done = std::move(done)](replica_driver& own) mutable { own.events_.next(number, std::move(done)); });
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
  if (own_objects_ != nullptr) now.memory_bytes = own_objects_->bytes_held();
  now.disk_remark = disk_remark_;
  now.disk_failed = has_disk_failed_;
  for (std::string& each : alarms_.texts()) now.alarms.push_back(std::move(each));
  if (const std::uint32_t percent = percent_read_.load(std::memory_order_relaxed); percent < 100)
    now.disk_remark = "reading the data from disk: " + std::to_string(percent) + " %";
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
  all.local_reads += local_reads_.sum();
  all.stale_reads += stale_reads_.sum();
  all.store_failures = store_failures_.load(std::memory_order_relaxed);
  return all;
}

void replica_driver::visit_metrics(const metric_sink& visit) const {
  std::size_t objects = 0;
  {
    const std::lock_guard guard{mutex_};
    if (!is_reading_) objects = objects_.size();
  }
  visit_counters(counters(), visit);
  visit_state(status(), objects, visit);
  transport_figures_.visit("replication", visit);
}

}  // namespace artillery::replication
