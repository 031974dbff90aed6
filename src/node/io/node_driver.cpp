#include "node/io/node_driver.hpp"

#include <asio/dispatch.hpp>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <utility>
#include <variant>

#include "base/entropy.hpp"
#include "base/metrics.hpp"
#include "membership/io/embedding.hpp"
#include "net/driver.hpp"
#include "node/diagnosis/findings.hpp"
#include "node/diagnosis/replica_metrics.hpp"
#include "node/io/part_configs.hpp"
#include "node/io/seeds.hpp"
#include "node/zone_tag.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery::detail {

namespace {

constexpr std::string_view binding_remark = "binding the sockets";
constexpr std::string_view down_remark = "the node is not running";
constexpr std::string_view invalid_timeout_remark = "invalid timeout: expected a time above 0";
/// Limits the open resizes and waits together. Each one has rounds of the survey of its own.
constexpr std::size_t waits_max = 64;

/// Lets the observers receive the log messages, too.
node_config observed_by(std::shared_ptr<node_observers> all, node_config config) {
  config.log = [all = std::move(all), sink = std::move(config.log)](log_level level, std::string_view component,
                                                                    std::string_view message) {
    all->notify(&node_observer::on_log, level, component, message);
    if (sink) sink(level, component, message);
  };
  return config;
}

}  // namespace

node_impl::node_impl(const asio::any_io_executor& executor, node_config config,
                     std::vector<asio::any_io_executor> clients_on)
    : on_strand_{net::strand{executor}},
      life_{on_strand_,
            {.waits =
                 [this](std::string text) { set_remark(text.empty() ? std::string{binding_remark} : std::move(text)); },
             .is_up = [this](std::optional<discovery::event> first) { come_up(std::move(first)); },
             .replica_ended = [this] { on_change(); },
             .ended = [this](std::error_code why) { stop(why); },
             .stopped = [this] { end_run(); }}},
      modules_{executor, on_strand_.strand(), observed_by(observers_, std::move(config)), std::move(clients_on)},
      runner_{modules_, life_, on_strand_,
              [this](node_reply reply) {
                core_->on_reply(std::move(reply));
                update_soon();
              },
              [this](call_result result) {
                core_->on_shards_result(std::move(result));
                update_soon();
              }},
      first_tags_{modules_.config.tags},
      timer_{on_strand_.strand()},
      events_{std::make_shared<application_events>(executor, modules_.config.events_max,
                                                   modules_.config.events_bytes_max)} {}

node_impl::~node_impl() {
  {
    const std::lock_guard lock{key_listener_->mutex};
    key_listener_->notify = nullptr;
  }
  const std::error_code aborted = asio::error::operation_aborted;
  if (run_done_) run_done_(stopped_by_);
  if (modules_.log_port != nullptr) replication::embedding::end_log(*modules_.log_port, aborted);
  events_->queue.close(aborted);
}

template <class Function, class... Results>
void node_impl::submit(completion<void(std::error_code, Results...)> when_over, Function function) {
  auto call = [weak = weak_from_this(), when_over = std::move(when_over), function = std::move(function)]() mutable {
    if (const auto self = weak.lock()) return function(*self, std::move(when_over));
    when_over(asio::error::operation_aborted, Results{}...);
  };
  net::dispatch_task(executor(), task::of(std::move(call)));
}

// --- life cycle ---

void node_impl::run(done when_over) {
  // A cancellation stops the node only if it belongs to the run that was accepted.
  const auto accepted = std::make_shared<bool>(false);
  on_cancel(when_over.slot(), shared_from_this(), [accepted](node_impl& self) {
    if (*accepted) self.stop(asio::error::operation_aborted);
  });
  submit(std::move(when_over), [accepted](node_impl& self, auto caller) {
    if (self.phase_ == phase::running) return caller(errc::already_running);
    if (self.phase_ == phase::stopped) return caller(errc::not_running);
    *accepted = true;
    self.run_done_ = std::move(caller);
    self.start();
  });
}

void node_impl::start() {
  phase_ = phase::running;
  on_strand_.start(weak_from_this());
  if (std::string doubt = misspelled_zone(modules_.config.tags); !doubt.empty()) warn(std::move(doubt));
  if (modules_.authority != nullptr) {
    relay_votes();
    pull_alarms();
  }
  if (modules_.replica != nullptr) pull_replication();
  life_.start(modules_);
}

void node_impl::come_up(std::optional<discovery::event> first_discovery) {
  const node_config& config = modules_.config;
  const joined_chain joined = modules_.directory ? modules_.directory->joined() : joined_chain{};
  if (joined.genesis == 0 && modules_.directory && modules_.directory->has_damaged_log()) modules_.note_damaged_log();
  node_facts facts = modules_.facts();
  if (modules_.directory && !facts.is_private) {
    facts.stored_size = decode_size_record(modules_.directory->register_file("size"));
    facts.stored_lineage = decode_lineage(modules_.directory->register_file("lineage"));
  }
  const endpoint membership_at = modules_.cluster->local_endpoint();
  if (joined.genesis == unreadable_genesis)
    modules_.log(log_level::warning,
                 "directory " + modules_.directory->path() +
                     ": the file 'register/joined' cannot be read. This node bootstraps no chain. It "
                     "writes the file again when it has found its chain");
  core_.emplace(core_settings_of(modules_.given), std::move(first_tags_), joined, facts, random{entropy()});
  {
    const std::lock_guard lock{mutex_};
    snapshot_.membership = membership_at;
    snapshot_.replication = facts.replica_at;
  }
  if (modules_.log_port != nullptr) replication::embedding::open_log(*modules_.log_port, config.id, membership_at);
  publish(node_started{config.id, membership_at, facts.replica_at});
  modules_.log(log_level::info, "up: membership at " + to_string(membership_at) +
                                    (config.expect == 0 ? "" : ", replication at " + to_string(facts.replica_at)));
  if (modules_.beacon) {
    modules_.beacon->announce(service_of(config, config.advertise.is_any() ? membership_at : facts.self.at));
    modules_.beacon->browse(node_service_type);
    if (first_discovery) publish(node_event{std::move(*first_discovery)});
    pull_discovery();
  }
  if (config.keys) watch_keys();
  if (modules_.chains != nullptr) start_chains();
  if (phase_ == phase::stopped) return;
  for (auto& [call, begin] : waits_) std::exchange(begin, {})(*core_, call);
  divert_membership();
  update();
}

void node_impl::start_chains() {
  const auto is_root_head = [this] {
    const auto root = modules_.replica ? replication::embedding::view_from(*modules_.replica, 1) : std::nullopt;
    return root && root->replicas.front().id.node == modules_.config.id;
  };
  const auto set_tag = [this](std::string rest) {
    core_->set_chains_tag(std::move(rest));
    update_soon();
  };
  const auto revive_root = [this] {
    core_->revive_root();
    update_soon();
  };
  const auto on_departure = [this](departure_report report) {
    core_->on_departure(std::move(report));
    update_soon();
  };
  modules_.chains->start({.on_strand = &on_strand_,
                          .cluster = &*modules_.cluster,
                          .directory_lock = modules_.directory ? modules_.directory->lock() : nullptr,
                          .is_root_head = is_root_head,
                          .set_tag = set_tag,
                          .report = [this](node_event what) { publish(std::move(what)); },
                          .failed = [this](std::error_code why) { stop(why); },
                          .root = [this] { return core_->root(); },
                          .revive_root = revive_root,
                          .on_departure = on_departure});
}

void node_impl::stop(std::error_code why) {
  if (std::exchange(phase_, phase::stopped) == phase::stopped) return;
  if (why && why != asio::error::operation_aborted) modules_.log(log_level::error, "stopped: " + why.message());
  on_strand_.stop();
  timer_.cancel();  // a pending timer would prevent the user's context from running out of work
  net::submit(modules_.calls, [](call_table& table) { table.close(errc::not_running); });
  set_remark("not running");
  const std::error_code end = why ? why : make_error_code(asio::error::operation_aborted);
  if (modules_.replica != nullptr) replication::embedding::end_log(*modules_.replica, end);
  if (modules_.log_port != nullptr) replication::embedding::end_log(*modules_.log_port, end);
  if (modules_.cluster) membership::embedding::end_sharing(*modules_.cluster, end);
  events_->queue.close(end);
  calls_.end_all(end, errc::not_running);
  stopped_by_ = why;
  if (modules_.chains == nullptr) return life_.stop(why);
  modules_.chains->stop([this, why] { life_.stop(why); });
}

/// From here on, another node can use the directory and the ports.
void node_impl::end_run() {
  runner_.await_files();
  if (modules_.directory) modules_.directory->release();
  observers_->end();
  run_done_(stopped_by_);
}

// --- events of the modules ---

/// Lets membership carry the register's datagrams where firewalls drop UDP. Errors are ignored: the register repeats
/// what is lost.
void node_impl::relay_votes() {
  modules_.authority->use_fallback([weak = weak_from_this()](const node_id& to, const bytes& message) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->modules_.cluster->async_send(to, std::string{node_core::vote_topic}, message,
                                       membership::send_options{.timeout = node_core::vote_timeout},
                                       [](std::error_code) {});
  });
}

/// The thread that changes a key must never own the node: it may outlive the node's executor.
void node_impl::watch_keys() {
  key_listener_->notify = [changed = on_strand_([this] { on_change(); })] {
    auto copy = changed;  // Asio may move from a handler, even if it is an lvalue
    asio::post(std::move(copy));
  };
  modules_.config.keys->on_change([listener = key_listener_] {
    const std::lock_guard lock{listener->mutex};
    if (listener->notify) listener->notify();
    return listener->notify != nullptr;
  });
}

/// The register logs its alarms itself. They change its status, such as the votes that are lost.
void node_impl::pull_alarms() {
  modules_.authority->async_next_event(on_strand_([this](std::error_code error, const replication::quorum_event&) {
    if (error) return;
    on_change();
    pull_alarms();
  }));
}

void node_impl::pull_discovery() {
  modules_.beacon->async_next_event(on_strand_([this](std::error_code error, discovery::event what) {
    if (error) return;
    add_seeds(what, modules_.config.id, *modules_.cluster);
    const auto* found = std::get_if<discovery::found>(&what);
    const std::string shared = found == nullptr ? "" : explain_shared_address(found->what, modules_.cluster->self());
    if (!shared.empty()) modules_.log(log_level::warning, shared);
    publish(node_event{std::move(what)});
    pull_discovery();
  }));
}

/// The application's events do not pass this strand. So the cluster knows the room for a message when it confirms it.
void node_impl::divert_membership() {
  const auto observe = [all = observers_](const membership::event& what) {
    all->notify(&node_observer::on_event, what);
  };
  membership::embedding::divert_events(*modules_.cluster, {events_, std::string{node_config::own_topics}, observe},
                                       {on_strand_([this] { pull_membership(); }), modules_.executor});
}

void node_impl::pull_membership() {
  modules_.cluster->async_next_event(on_strand_([this](std::error_code error, const membership::event& what) {
    if (error) return;
    if (modules_.chains != nullptr) modules_.chains->on_event(what);
    node_output output;
    core_->on_event(what, clock::now(), output);
    carry_out(std::move(output));
    update_soon();
    pull_membership();
  }));
}

void node_impl::pull_replication() {
  modules_.replica->async_next_event(on_strand_([this](std::error_code error, replication::event what) {
    if (error) return;
    if (what.what == replication::event::kind::data_set_aside) modules_.note_damaged_log();
    if (what.what == replication::event::kind::listening) {
      life_.replica_is_up();
    } else {
      node_output output;
      if (core_) core_->on_event(what, clock::now(), output);
      output.events.emplace_back(what);
      carry_out(std::move(output));
      update_soon();
    }
    pull_replication();
  }));
}

void node_impl::publish(node_event what) {
  observers_->notify(&node_observer::on_event, what);
  events_->queue.push(std::move(what));
}

// --- the core ---

void node_impl::on_change() {
  if (core_) core_->on_change();
  update_soon();
}

/// One update covers all inputs that arrive before it.
void node_impl::update_soon() {
  if (!is_up() || !core_->needs_update() || std::exchange(is_update_posted_, true)) return;
  asio::post(executor(), on_strand_([this] {
               is_update_posted_ = false;
               update();
             }));
}

void node_impl::update() {
  node_output output;
  const node_facts facts = core_->examines_health() ? modules_.facts_with_health(*observers_) : modules_.facts();
  life_.note_address(facts.self.at);
  core_->update(facts, output);
  if (const auto deadline = core_->next_deadline()) {
    timer_.expires_after(*deadline - clock::now());
    timer_.async_wait(on_strand_([this](std::error_code error) {
      if (!error) update();
    }));
  } else {
    timer_.cancel();
  }
  for (node_action& each : std::exchange(output.actions, {})) runner_.run(std::move(each));
  {
    const std::lock_guard lock{mutex_};
    snapshot_.report = core_->report();
  }
  carry_out(std::move(output));
}

void node_impl::carry_out(node_output output) {
  for (node_action& each : output.actions) runner_.run(std::move(each));
  for (const auto& [level, message] : output.logs) modules_.log(level, message);
  for (node_event& each : output.events) publish(std::move(each));
  if (output.going) observers_->notify(&node_observer::on_going, *output.going);
  for (call_result& each : output.results) {
    if (leaves_.erase(each.call) != 0 && each.error && leaves_.empty())
      observers_->notify(&node_observer::on_leaving, false);
    waits_.erase(each.call);
    calls_.complete(std::move(each));
  }
  if (output.stop) stop(*output.stop);
}

// --- the user's calls ---

void node_impl::warn(std::string text) {
  submit(done{}, [text = std::move(text)](node_impl& self, done) { self.modules_.log(log_level::warning, text); });
}

membership::tag_map node_impl::tags() const {
  const std::lock_guard lock{mutex_};
  return tags_;
}

void node_impl::set_tags(membership::tag_map tags) {
  std::string doubt = misspelled_zone(tags);
  {
    const std::lock_guard lock{mutex_};
    if (doubt == misspelled_zone(tags_)) doubt.clear();  // it was reported before
    tags_ = tags;
  }
  if (!doubt.empty()) warn(std::move(doubt));
  submit(done{}, [tags = std::move(tags)](node_impl& self, done) mutable {
    if (self.modules_.replica != nullptr) self.modules_.replica->set_tags(tags);
    if (self.core_) {
      self.core_->set_tags(std::move(tags));
      return self.update_soon();
    }
    static_cast<void>(self.modules_.cluster->set_tags(tags));  // its size was checked
    self.first_tags_ = std::move(tags);
  });
}

void node_impl::leave(std::string reason, const leave_options& how, done when_over) {
  const call_id call = next_call_++;
  on_cancel(when_over.slot(), shared_from_this(), [call](node_impl& self) { self.cancel_call(call); });
  submit(std::move(when_over), [call, reason = std::move(reason), how](node_impl& self, auto caller) mutable {
    if (!self.is_up()) return caller(errc::not_running);
    if (reason.size() > membership::leave_reason_size_max) return caller(errc::too_large);
    if (!self.calls_.add(call, std::move(caller))) return;
    self.leaves_.insert(call);
    self.observers_->notify(&node_observer::on_leaving, true);
    self.core_->leave(call, std::move(reason), how, clock::now());
    self.update_soon();
  });
}

template <class Completion, class Begin, class... Parts>
void node_impl::submit_call(Completion when_over, Begin begin, call_result if_down, Parts... parts) {
  submit(std::move(when_over), [begin, if_down = std::move(if_down), parts...](node_impl& self, auto caller) mutable {
    if_down.call = self.next_call_++;
    if (!self.calls_.add(if_down.call, std::move(caller), parts...)) return;
    if (!self.is_up()) return self.calls_.complete(std::move(if_down));
    begin(self, if_down.call);
    self.update_soon();
  });
}

template <class Completion, class Part>
void node_impl::submit_wait(Completion when_over, std::function<void(node_core&, call_id)> begin,
                            call_result if_crowded, Part part) {
  const call_id call = if_crowded.call = next_call_++;
  on_cancel(when_over.slot(), shared_from_this(), [call](node_impl& self) { self.cancel_call(call); });
  submit(std::move(when_over),
         [call, begin = std::move(begin), if_crowded = std::move(if_crowded), part](node_impl& self, auto caller) {
           if (!self.calls_.add(call, std::move(caller), part)) return;
           if (self.phase_ != phase::running)
             return self.calls_.complete(
                 {.call = call, .error = errc::not_running, .resized = {0, 0, std::string{down_remark}}});
           if (self.waits_.size() >= waits_max) return self.calls_.complete(if_crowded);
           self.waits_.emplace(call, self.core_ ? nullptr : begin);
           if (self.core_) begin(*self.core_, call);
           self.update_soon();
         });
}

/// Ends the wait of the caller. The core continues a step that it has begun, and any leave.
void node_impl::cancel_call(call_id call) {
  waits_.erase(call);
  if (core_) core_->cancel(call);
  calls_.complete({call, asio::error::operation_aborted});
}

void node_impl::replace_node(const node_id& gone, const node_id& by, duration timeout, done when_over) {
  const auto begin = [gone, by, timeout](node_impl& self, call_id call) {
    self.core_->replace({call, gone, by, timeout}, clock::now());
  };
  submit_call(std::move(when_over), begin, {.error = errc::not_running});
}

void node_impl::force_chain(const force_options& how, completion<force_signature> when_over) {
  const auto begin = [how, disregards = take_disregard() || how.ignore_other_keys()](node_impl& self, call_id call) {
    self.core_->force({call, how.older_copy(), disregards});
  };
  submit_call(std::move(when_over), begin, {.error = errc::not_running}, &call_result::forced);
}

void node_impl::drain(const node_id& which, const drain_options& how, completion<drain_signature> when_over) {
  if (how.timeout <= duration{0}) return when_over(errc::invalid_argument, std::string{invalid_timeout_remark});
  const auto begin = [which, how](node_impl& self, call_id call) {
    const node_config& config = self.modules_.config;
    const std::string role = replication::embedding::objection_to_voting(config.keys.get(), config.cluster);
    if (role.empty()) return self.core_->drain(call, which, how, clock::now());
    self.calls_.complete({.call = call, .error = errc::not_serving, .text = role + ". Drain at another node"});
  };
  submit_call(std::move(when_over), begin, {.error = errc::not_running, .text = std::string{down_remark}},
              &call_result::text);
}

void node_impl::recover(const recover_options& how, completion<recover_signature> when_over) {
  if (how.timeout <= duration{0})
    return when_over(errc::invalid_argument, {recovery_kind::none, std::string{invalid_timeout_remark}});
  const auto begin = [how](node_impl& self, call_id call) { self.core_->recover({call, how}, clock::now()); };
  submit_call(std::move(when_over), begin,
              {.error = errc::not_running, .recovery = {recovery_kind::none, std::string{down_remark}}},
              &call_result::recovery);
}

void node_impl::restart_chain(const replication::view_change& what, duration timeout, done when_over) {
  if (timeout <= duration{0}) return when_over(errc::invalid_argument);
  const recover_call asked{next_call_++, {.is_confirmed = true, .ignores_other_keys = true, .timeout = timeout}, what};
  on_cancel(when_over.slot(), shared_from_this(), [call = asked.call](node_impl& self) { self.cancel_call(call); });
  submit(std::move(when_over), [asked](node_impl& self, auto caller) {
    if (!self.is_up()) return caller(self.phase_ == phase::running ? errc::not_serving : errc::not_running);
    if (!self.calls_.add(asked.call, std::move(caller))) return;
    self.core_->recover(asked, clock::now());
    self.update_soon();
  });
}

void node_impl::can_stop(duration timeout, completion<can_stop_signature> when_over) {
  if (timeout < std::chrono::milliseconds{1} || timeout > membership::query_timeout_max)
    return when_over(errc::invalid_argument, {});
  submit(std::move(when_over), [timeout](node_impl& self, auto caller) {
    if (self.phase_ != phase::running) return caller(errc::not_running, {});
    if (!self.core_) return caller({}, std::string{down_remark});
    const call_id call = self.next_call_++;
    if (!self.calls_.add(call, std::move(caller), &call_result::text)) return;
    self.core_->check_stop(call, timeout);
    self.update_soon();
  });
}

void node_impl::survey(done when_over) {
  submit_call(std::move(when_over), [](node_impl& self, call_id call) { self.core_->survey(call); },
              {.error = errc::not_running});
}

void node_impl::resize(std::size_t size, resize_options how, completion<resize_signature> when_over) {
  const auto begin = [size, how = std::move(how)](node_core& core, call_id call) { core.resize({call, size, how}); };
  submit_wait(std::move(when_over), begin, {.error = errc::busy, .resized = {0, 0, "too many resizes are open"}},
              &call_result::resized);
}

void node_impl::wait_settled(duration timeout, completion<settled_signature> when_over) {
  if (timeout <= duration{0}) return when_over(errc::invalid_argument, {});
  const auto begin = [timeout](node_core& core, call_id call) { core.wait_settled(call, timeout); };
  submit_wait(std::move(when_over), begin, {.error = errc::would_overflow},
              [](call_result& result) -> std::string& { return result.resized.reason; });
}

// --- status ---

void node_impl::set_remark(std::string remark) {
  const std::lock_guard lock{mutex_};
  snapshot_.is_running = phase_ == phase::running;
  snapshot_.report.remark = std::move(remark);
  snapshot_.report.code = finding_code::not_running;
  snapshot_.report.remote.clear();
}

node_impl::snapshot node_impl::snapshot_now() const {
  const std::lock_guard lock{mutex_};
  return snapshot_;
}

std::optional<replication::view> node_impl::chain() const {
  const auto client = modules_.client();
  if (client == nullptr || !snapshot_now().report.is_serving) return std::nullopt;
  replication::view known = client->view();
  if (modules_.replica != nullptr) {
    if (auto newer = replication::embedding::view_from(*modules_.replica, known.epoch + 1)) known = *std::move(newer);
  }
  return known.epoch == 0 ? std::nullopt : std::optional{std::move(known)};
}

node_status node_impl::status() const {
  const snapshot known = snapshot_now();
  const node_config& config = modules_.config;
  node_status status;
  if (known.membership.is_none()) {
    replication::replica_status here;
    if (modules_.replica != nullptr) here = modules_.replica->status();
    const bool reads_disk = known.is_running && !here.disk_remark.empty();
    status = status_while_down(config.id, reads_disk ? here.disk_remark : known.report.remark);
    status.replica = std::move(here);
  } else {
    status = status_of(settings_of(config), known.report, modules_.facts_with_health(*observers_));
    const bool has_one_data_chain = modules_.chains != nullptr && config.chains.count == 1;
    if (const auto only = has_one_data_chain ? modules_.chains->replica_of(0) : nullptr)
      status.replica = only->status();
  }
  status.id = config.id;
  status.name = config.name;
  status.cluster = config.cluster;
  status.expect = modules_.given.expect;
  if (status.size == 0) status.size = status.expect;
  status.running = known.is_running;
  status.membership = known.membership;
  status.replication = known.replication;
  return status;
}

void node_impl::visit_metrics(const metric_sink& visit) const {
  const snapshot known = snapshot_now();
  const bool is_formed = known.report.chain == chain_state::formed;
  visit(gauge("node.running", known.is_running ? 1 : 0, "1 if the node is running, else 0"));
  visit(gauge("node.chain_formed", is_formed ? 1 : 0, "1 if a chain is in force, else 0"));
  visit(gauge("node.malformed_tags", known.report.malformed_tags, "Members whose tags for the chain cannot be read"));
  visit_findings(status().health, visit);
  modules_.visit_metrics(visit);
  visit_replica_figures(known.report.replicas, visit);
}

}  // namespace artillery::detail
