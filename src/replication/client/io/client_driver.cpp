#include "replication/client/io/client_driver.hpp"

#include <algorithm>
#include <utility>

#include "base/deadline.hpp"
#include "base/entropy.hpp"
#include "replication/metrics.hpp"

namespace artillery::replication {
namespace {

net::driver_options driver_options_for(const client_config& config, const client_options& given) {
  net::driver_options options;
  options.component = "replication.client";
  options.log = given.log;
  options.keys = given.keys;
  options.purpose = "replication/" + config.cluster;
  const std::size_t written = config.value_size_max + frame_overhead_max;
  // The values that this client reads may be larger than those it writes.
  options.streams.frame_size_max = std::max(written, value_size_limit + frame_overhead_max);
  options.streams.queue_bytes_max = std::max(options.streams.queue_bytes_max, 4 * written);
  return options;
}

}  // namespace

client_driver::client_driver(asio::any_io_executor executor, client_config config, const client_options& options)
    : driver_base{std::move(executor), driver_options_for(config, options)},
      config_{std::move(config)},
      fault_{client_core::check(config_)},
      inbox_{config_.queue_max},
      core_{config_, detail::random{detail::entropy()}},
      sink_{*this} {}

// --- steps of the core ---

template <class Function>
bool client_driver::step(Function&& function) {
  return input([&](time_point now) {
    const std::lock_guard guard{mutex_};
    function(now);
  });
}

void client_driver::core_receive(const connection& from, const bytes& message, time_point now) {
  const std::lock_guard guard{mutex_};
  core_.receive(from, message, now, sink_);
}

void client_driver::core_link(const connection& which, link_state became, time_point now) {
  const std::lock_guard guard{mutex_};
  core_.link(which, became, now, sink_);
}

void client_driver::core_completed(operation /*op*/, std::error_code /*error*/, time_point /*now*/) {}

void client_driver::core_expire(time_point now) {
  const std::lock_guard guard{mutex_};
  core_.expire(now, sink_);
}

void client_driver::core_transfer(const connection& which, transfer what, time_point now) {
  const std::lock_guard guard{mutex_};
  core_.transfer(which, what, now, sink_);
}

void client_driver::sink::differs(const settings_difference& what, const endpoint& who) {
  std::string text = explain(what, "the replica at " + to_string(who));
  if (const client_core& core = owner_.core_; what.setting == "cluster" && !core.status().other_cluster.empty())
    text +=
        ". It is " + text_of_key(core.status().other_cluster) + " there, and " + text_of_key(core.cluster()) + " here";
  owner_.log(log_level::warning, text);
}

void client_driver::sink::answer(request_id request, std::error_code error, const read_result& result) {
  if (error) return owner_.fail(request, error);
  owner_.reads_.take(request)(error, result);
  owner_.expect_calls();
}

void client_driver::sink::answer(request_id request, std::error_code error, const write_result& result) {
  if (error) return owner_.fail(request, error);
  owner_.writes_.take(request)(error, result);
  owner_.expect_calls();
}

void client_driver::sink::answer_query(request_id request, query_result&& result) {
  if (result.part.goes_on) {
    if (const receiver* const early = owner_.receivers_.find(request)) early->take(std::move(result));
    return;
  }
  owner_.receivers_.erase(request);
  owner_.queries_.take(request)({}, std::move(result));
}

void client_driver::sink::answer_plan(request_id request, const write_result& result, const bytes& outcome) {
  owner_.plans_.take(request)({}, {result, outcome});
}

/// The handler of the last answer usually makes the next call. Before that answer, an early turn would split a batch.
void client_driver::expect_calls() {
  if (reads_.empty() && writes_.empty()) executor().expect_calls();
}

void client_driver::fail(request_id number, std::error_code why) {
  receivers_.erase(number);
  reads_.take(number)(why, {});  // all but one are empty, and do nothing
  writes_.take(number)(why, {});
  queries_.take(number)(why, {});
  plans_.take(number)(why, {});
}

// --- life ---

std::error_code client_driver::on_start() {
  if (fault_) return fault_;
  step([this](time_point now) { core_.start(now, sink_); });
  return {};
}

void client_driver::on_stop(std::error_code why) {
  is_over_ = true;
  if (!fault_ && why != errc::invariant_broken) {
    // The core knows which writes were sent: their outcome is unknown. All other operations did not happen.
    const std::lock_guard guard{mutex_};
    class ending final : public client_effects {
    public:
      ending(client_driver& owner, std::error_code why) noexcept : owner_{owner}, why_{why} {}
      void send(const connection& /*to*/, bytes_view /*header*/, std::span<const bytes> /*body*/) override {}
      void open(std::uint64_t /*number*/, const endpoint& /*to*/) override {}
      void close(std::uint64_t /*number*/) override {}
      void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
      void answer(request_id request, std::error_code /*error*/, const read_result& /*result*/) override {
        owner_.fail(request, why_);
      }
      void answer(request_id request, std::error_code error, const write_result& /*result*/) override {
        if (error == errc::outcome_unknown) owner_.fail(request, error);
      }

    private:
      client_driver& owner_;
      std::error_code why_;
    } out{*this, why};
    auto open = core_.open_writes();
    const time_point now = clock::now();
    core_.stop(now, out);
    for (client_core::open_write& each : open) {
      const duration left = each.deadline ? std::max(*each.deadline - now, duration{1}) : duration::max();
      give_up(std::move(each.what), left, writes_.take(each.request), why);
    }
  }
  receivers_.clear();
  log_calls_.complete_all(make_error_code(errc::not_serving), bytes{});
  reads_.complete_all(why, read_result{});
  queries_.complete_all(why, query_result{});
  const std::error_code of_writes = why == errc::invariant_broken ? make_error_code(errc::outcome_unknown) : why;
  writes_.complete_all(of_writes, write_result{});
  plans_.complete_all(of_writes, plan_result{});
  // A stop may overtake the hand-over of earlier calls. They end like the open ones, so that a node starts them again.
  std::vector<call> overtaken;
  inbox_.take(overtaken);
  refuse(overtaken, why);
  ending_.give(why);
}

void client_driver::give_up(replication::write what, duration left, detail::completion<write_signature> done,
                            std::error_code why) {
  const bool is_inherited = done && heir_ && !done.slot().is_connected() && stopped() == asio::error::operation_aborted;
  if (is_inherited) return heir_(std::move(what), left, std::move(done), why);
  done(why, write_result{});
}

// --- operations ---

void client_driver::read(bytes key, consistency level, const read_options& options,
                         detail::completion<read_signature> done) {
  if (options.timeout() <= duration{0}) return done(errc::invalid_argument, read_result{});
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  cancel_by(done.slot(), number);
  call asked{number, options.timeout(),
             read_call{std::move(key), level, options.where(), options.after(), std::move(done)}};
  put(asked);
}

void client_driver::write(replication::write&& what, const write_options& options,
                          detail::completion<write_signature> done) {
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  cancel_by(done.slot(), number);
  call asked{number, options.timeout(), write_call{std::move(what), options.ack(), std::move(done)}};
  put(asked);
}

void client_driver::run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                              detail::completion<query_signature> done) {
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  cancel_by(done.slot(), number);
  call next{number, options.timeout(),
            query_call{std::move(asked), level, options.where(), options.after(), std::move(done)}};
  put(next);
}

void client_driver::run_poll(query asked, const read_options& options, change_receiver&& early,
                             detail::completion<query_signature> done) {
  if (early) asked.window = watch_window;
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  cancel_by(done.slot(), number);
  call next{number, options.timeout(),
            query_call{std::make_shared<query>(std::move(asked)), strong, options.where(), options.after(),
                       std::move(done), std::move(early)}};
  put(next);
}

void client_driver::run_plan(bytes plan, const write_options& options, detail::completion<plan_signature> done) {
  const request_id number = next_request_.fetch_add(1, std::memory_order_relaxed);
  cancel_by(done.slot(), number);
  call next{number, options.timeout(), plan_call{std::move(plan), options.ack(), std::move(done)}};
  put(next);
}

void client_driver::cancel_by(asio::cancellation_slot slot, request_id number) {
  if (!slot.is_connected()) return;
  detail::on_cancel(slot, std::static_pointer_cast<client_driver>(shared_from_this()),
                    [number](client_driver& self) { self.cancel(number); });
}

void client_driver::put(call& asked) {
  switch (inbox_.put(asked)) {
    case inbox<call>::taken::joined: return;
    case inbox<call>::taken::first:
      net::hand_over(executor(), [self = std::static_pointer_cast<client_driver>(shared_from_this())] {
        self->send_at_once([&] { self->take_calls(); });
      });
      return;
    case inbox<call>::taken::full: asked.fail(errc::would_overflow);
  }
}

void client_driver::take_calls() {
  inbox_.take(taken_);
  const bool begun = !is_over_ && step([this](time_point now) {
    for (call& each : taken_) begin(each, now);
  });
  if (!begun) refuse(taken_, errc::not_running);
  taken_.clear();
}

void client_driver::refuse(std::vector<call>& calls, std::error_code why) {
  for (call& each : calls) {
    if (auto* writing = std::get_if<write_call>(&each.what))
      give_up(std::move(writing->what), each.timeout, std::move(writing->done), why);
    else
      each.fail(why);
  }
}

void client_driver::begin(call& asked, time_point now) {
  if (auto* reading = std::get_if<read_call>(&asked.what)) {
    reads_.add(asked.number, std::move(reading->done));
    core_.read(asked.number, reading->key, reading->level, reading->where, reading->after,
               detail::deadline_after(now, asked.timeout), now, sink_);
    return;
  }
  if (auto* querying = std::get_if<query_call>(&asked.what)) {
    queries_.add(asked.number, std::move(querying->done));
    if (querying->early) receivers_.insert({asked.number, std::move(querying->early)});
    core_.query(asked.number, *querying->asked, querying->level, querying->where, querying->after,
                detail::deadline_after(now, asked.timeout), now, sink_);
    return;
  }
  if (auto* planning = std::get_if<plan_call>(&asked.what)) {
    plans_.add(asked.number, std::move(planning->done));
    core_.execute(asked.number, std::move(planning->plan), planning->ack, detail::deadline_after(now, asked.timeout),
                  now, sink_);
    return;
  }
  auto& writing = std::get<write_call>(asked.what);
  writes_.add(asked.number, std::move(writing.done));
  core_.write(asked.number, writing.what, detail::deadline_after(now, asked.timeout), now, sink_, writing.ack);
}

void client_driver::cancel(request_id number) {
  take_calls();  // the thread that announces the inbox may be late
  fail(number, asio::error::operation_aborted);
  step([this, number](time_point now) { core_.cancel(number, now, sink_); });
}

// --- other threads ---

void client_driver::change_replicas(std::vector<endpoint> replicas) {
  submit(std::static_pointer_cast<client_driver>(shared_from_this()),
         [replicas = std::move(replicas)](client_driver& self) mutable {
           if (self.step([&](time_point now) { self.core_.change_contacts(replicas, now, self.sink_); })) return;
           const std::lock_guard guard{self.mutex_};
           if (!self.is_over_) self.core_.change_contacts(std::move(replicas), clock::now(), self.sink_);
         });
}

void client_driver::stay_with_chain(std::uint64_t epoch) {
  submit(std::static_pointer_cast<client_driver>(shared_from_this()), [epoch](client_driver& self) {
    const std::lock_guard guard{self.mutex_};
    self.core_.stay_with_chain(epoch);
  });
}

void client_driver::call_log(const node_id& from, const endpoint& to, bytes request,
                             detail::completion<void(std::error_code, bytes)> done) {
  net::hand_over(executor(), [self = std::static_pointer_cast<client_driver>(shared_from_this()), from, to,
                              request = std::move(request), done = std::move(done)]() mutable {
    const request_id number = self->next_request_.fetch_add(1, std::memory_order_relaxed);
    self->log_calls_.add(number, std::move(done));
    if (!self->step(
            [&](time_point now) { self->core_.call_log(number, from, to, std::move(request), now, self->sink_); }))
      self->log_calls_.take(number)(errc::not_serving, {});
  });
}

void client_driver::observe_view(std::function<void(const replication::view&)> observer) {
  submit(std::static_pointer_cast<client_driver>(shared_from_this()),
         [observer = std::move(observer)](client_driver& self) {
           self.view_observer_ = observer;
           observer(self.core_.view());
         });
}

replication::view client_driver::view() const {
  const std::lock_guard guard{mutex_};
  return core_.view();
}

client_status client_driver::status() const {
  const std::lock_guard guard{mutex_};
  return core_.status();
}

client_counters client_driver::counters() const {
  const std::lock_guard guard{mutex_};
  return core_.counters();
}

void client_driver::visit_metrics(const metric_sink& visit) const {
  visit_counters(counters(), visit);
  transport_figures_.visit("replication.client", visit);
}

}  // namespace artillery::replication
