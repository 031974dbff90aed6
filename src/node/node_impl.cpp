#include "node/node_impl.hpp"

#include <algorithm>
#include <asio/dispatch.hpp>
#include <asio/error.hpp>
#include <chrono>
#include <utility>

#include "base/metrics.hpp"
#include "net/driver.hpp"
#include "node/chain_keys.hpp"
#include "node/forwarding.hpp"
#include "node/part_configs.hpp"
#include "node/restored_data.hpp"
#include "node/start_check.hpp"
#include "node/write_remark.hpp"
#include "replication/epoch_layout.hpp"
#include "replication/replica_binding.hpp"

namespace artillery::detail {

namespace {

/// Interval between attempts to start a node.
constexpr duration start_interval = std::chrono::milliseconds{200};

bool keeps_something(const node_config& config) noexcept {
  return !config.directory.empty() || (config.expect > 1 && config.expect <= node_config::expect_max);
}

}  // namespace

node_impl::node_impl(asio::any_io_executor executor, node_config config, std::vector<asio::any_io_executor> clients_on)
    : user_executor_{std::move(executor)},
      strand_{user_executor_},
      directory_{keeps_something(config) ? std::make_unique<node_directory>(config.directory, config.id) : nullptr},
      config_{completed(std::move(config), directory_ ? directory_->id() : node_id{})},
      problem_{directory_ && !directory_->problem().empty() ? directory_->problem() : config_.validate()},
      incarnation_{draw_incarnation()},
      calls_{std::make_shared<call_table>(strand_, config_.waiting_calls_max, config_.value_size_max)},
      events_{config_.events_max, [](std::uint64_t lost) { return node_event{node_overflow{lost}}; }},
      timer_{strand_},
      leaving_timer_{strand_},
      going_timer_{strand_},
      force_timer_{strand_},
      loss_timer_{strand_},
      same_id_timer_{strand_},
      waiting_timer_{strand_},
      keys_timer_{strand_} {
  if (!problem_.empty()) return;
  own_tags_ = config_.tags;
  if (config_.discover || !config_.discovery_providers.empty())
    beacon_.emplace(user_executor_, discovery_config_of(config_));
  cluster_.emplace(user_executor_, membership_config_of(config_));
  if (config_.expect != 0) make_replica(std::move(clients_on));
  for (const endpoint& seed : config_.seeds) static_cast<void>(cluster_->add_seed(seed));  // already validated
}

void node_impl::make_replica(std::vector<asio::any_io_executor> clients_on) {
  const auto hosted = std::make_shared<hosted_replica>();
  hosted->objects = config_.objects;
  replication::replica_options options = replica_options_of(config_);
  options.clients_on = std::move(clients_on);
  const auto make = [&](auto&... parts) {
    hosted->here.emplace(user_executor_, replica_config_of(config_, incarnation_), std::move(options), parts...);
  };
  const bool has_store = hosted->objects != nullptr;
  if (config_.expect == 1) {
    has_store ? make(*hosted->objects) : make();
  } else {
    hosted->decides.emplace(user_executor_, quorum_config_of(config_, directory_->register_path()));
    decides_ = &*hosted->decides;
    has_store ? make(*decides_, *hosted->objects) : make(*decides_);
  }
  replica_ = std::shared_ptr<replication::replica>{hosted, &*hosted->here};
}

node_impl::~node_impl() {
  const std::error_code aborted = asio::error::operation_aborted;
  if (run_done_) run_done_(aborted);
  asio::dispatch(strand_, [calls = calls_, aborted] { calls->close(aborted); });
}

// ---- life cycle -----------------------------------------------------------------------------------------------------

void node_impl::run(done when_over) {
  // A cancellation stops the node only if it belongs to the run that was accepted.
  const auto accepted = std::make_shared<bool>(false);
  on_cancel(when_over.slot(), shared_from_this(), [accepted](node_impl& self) {
    if (*accepted) self.stop(asio::error::operation_aborted);
  });
  net::submit(shared_from_this(), [accepted, when_over = std::move(when_over)](node_impl& self) mutable {
    if (self.phase_ == phase::running) return when_over(errc::already_running);
    if (self.phase_ == phase::stopped) return when_over(errc::not_running);
    *accepted = true;
    self.run_done_ = std::move(when_over);
    self.start();
  });
}

void node_impl::start() {
  phase_ = phase::running;
  running_since_ = clock::now();
  if (!problem_.empty()) {
    log(log_level::error, "invalid configuration: " + problem_);
    return stop(errc::invalid_configuration);
  }
  if (directory_ && !directory_->warning().empty()) log(log_level::warning, directory_->warning());
  if (!config_.keys && !config_.bind.is_loopback())
    log(log_level::warning, "this node has no keys, and is bound to " + to_string(config_.bind) +
                                ": anyone who can reach its ports can join, read and write. Make a key with `artillery "
                                "key generate FILE`, and give it to all nodes");
  if (const std::string problem = place_restored_data(config_); !problem.empty()) {
    log(log_level::error, problem);
    return stop(errc::invalid_configuration);
  }
  start_until_ = clock::now() + config_.start_patience;
  start_when_possible();
}

/// Waits for resources that another process still uses, or that are not available yet. This happens before the parts
/// start, since a part that failed to start cannot start again.
void node_impl::start_when_possible() {
  const time_point now = clock::now();
  const std::error_code unkept = directory_ ? directory_->keep_id() : std::error_code{};
  if (unkept && (now >= start_until_ || !can_pass(unkept))) {
    const bool is_in_use = unkept == std::errc::device_or_resource_busy;
    log(log_level::error, "directory " + directory_->path() +
                              (is_in_use ? " is in use by another process; nothing was changed. Stop that process, or "
                                           "give this one its own directory"
                                         : ": the file 'node' cannot be written: " + explain_disk_error(unkept)));
    if (is_in_use) return stop(errc::directory_in_use);
    return stop(can_pass(unkept) ? unkept : errc::invalid_configuration);
  }
  const std::string register_path = decides_ == nullptr ? std::string{} : directory_->register_path();
  const start_obstacle found = unkept ? start_obstacle{unkept, "the directory " + directory_->path()}
                                      : find_start_obstacle(strand_, config_, register_path);
  if (found.error && start_remark_.empty()) {
    const std::string remedy = remedy_for(found);
    log(log_level::warning, "cannot start yet: waiting for " + found.what + ": " + explain_disk_error(found.error) +
                                (remedy.empty() ? "" : ". " + remedy));
  }
  if (!found.error && !start_remark_.empty()) log(log_level::warning, "nothing prevents the start any longer");
  if (!found.error || now >= start_until_) return start_parts();
  start_remark_ = "waiting for " + found.what + ": " + found.error.message();
  publish();
  timer_.expires_after(std::min(start_interval, start_until_ - now));
  timer_.async_wait(on_strand([](node_impl& self, std::error_code error) {
    if (!error && self.phase_ == phase::running) self.start_when_possible();
  }));
}

/// Membership starts last: if another process uses this node's directory or ports, the node must not join the others
/// under its id.
void node_impl::start_parts() {
  start_remark_.clear();
  publish();
  // Other parts may choose any free port. They must not take the one that is configured for membership.
  membership_port_ = hold_port(strand_, config_.bind);
  register_up_ = decides_ == nullptr;
  replication_up_ = replica_ == nullptr;
  if (beacon_) start_discovery();
  if (decides_ != nullptr) {
    send_votes_by_membership();
    run_part(*decides_, stop_register_);
    decides_->async_ready(on_strand([](node_impl& self, std::error_code error, const endpoint&) {
      if (error) return;  // its `async_run` reports the reason
      self.register_up_ = true;
      self.start_membership();
    }));
  }
  if (replica_ != nullptr) {
    pull_replication();
    run_replica();
  }
  start_membership();
}

/// Starts discovery, and opens its port if it uses one. The node is not announced before it is up.
void node_impl::start_discovery() {
  if (config_.discover) {
    beacon_->async_next_event(on_strand([](node_impl& self, std::error_code error, discovery::event what) {
      if (error) return;  // its `async_run` reports the reason
      self.discovery_begun_ = std::move(what);
      self.start_membership();
    }));
  }
  run_part(*beacon_, stop_discovery_);
}

/// Starts membership once all other parts are up.
void node_impl::start_membership() {
  const bool is_ready = register_up_ && replication_up_ && (!config_.discover || discovery_begun_);
  if (phase_ != phase::running || !is_ready || std::exchange(membership_begun_, true)) return;
  pull_membership();
  membership_port_.reset();
  run_part(*cluster_, stop_membership_);
  cluster_->async_ready(on_strand([](node_impl& self, std::error_code error, const endpoint&) {
    if (!error && self.phase_ == phase::running) self.up();  // otherwise its `async_run` reports the reason
  }));
}

void node_impl::up() {
  const endpoint membership_at = cluster_->local_endpoint();
  const endpoint replication_at = replica_ == nullptr ? endpoint{} : replica_->local_endpoint();

  if (replica_ != nullptr) incarnation_ = own_replica().incarnation;  // it may be the one on its disk
  bootstrap_config of_chain;
  of_chain.self = {{config_.id, incarnation_}, cluster_->self().at.with_port(replication_at.port())};
  if (decides_ != nullptr) {
    of_chain.voter_port = decides_->local_endpoint().port();
    // A chain has served if its first view was replaced.
    const std::uint64_t epoch = decides_->status().epoch;
    of_chain.has_chain = epoch != 0 && !replication::begins_chain(epoch);
  }
  of_chain.expect = config_.expect;
  of_chain.uses_leases = config_.leases != replication::lease_mode::none;
  of_chain.name = cluster_->self().name;
  if (replica_ != nullptr) {
    const replication::replica_status data = replica_->status();
    of_chain.restored = backup_mark(data.restored, data.last);
  }
  of_chain.settle = 2 * membership_config_of(config_).gossip_interval;
  bootstrap_.emplace(of_chain);
  {
    const std::lock_guard lock{mutex_};
    seen_.membership = membership_at;
    seen_.replication = replication_at;
  }
  events_.push(node_started{config_.id, membership_at, replication_at});
  log(log_level::info, "up: membership at " + to_string(membership_at) +
                           (replica_ == nullptr ? "" : ", replication at " + to_string(replication_at)));
  if (beacon_) {
    beacon_->announce(service_of(config_, config_.advertise.is_any() ? membership_at : cluster_->self().at));
    beacon_->browse(node_service_type);
    if (discovery_begun_) events_.push(node_event{std::move(*discovery_begun_)});
    pull_discovery();
  }
  watch_keys();
  bootstrap_->observe(cluster_->members(), clock::now());
  update_chain();
}

void node_impl::stop(std::error_code why) {
  if (phase_ == phase::stopped) return;
  phase_ = phase::stopped;
  membership_port_.reset();
  if (why && why != asio::error::operation_aborted) log(log_level::error, "stopped: " + why.message());
  // A pending timer would prevent the user's context from running out of work.
  for (asio::steady_timer* each : {&timer_, &leaving_timer_, &going_timer_, &force_timer_, &loss_timer_,
                                   &same_id_timer_, &waiting_timer_, &keys_timer_})
    each->cancel();
  calls_->close(errc::not_running);
  for (asio::cancellation_signal* part :
       {&stop_discovery_, &stop_membership_, &stop_client_, &stop_replication_, &stop_register_})
    part->emit(asio::cancellation_type::all);
  if (directory_) directory_->release();
  const std::error_code end = why ? why : make_error_code(asio::error::operation_aborted);
  events_.close(end);
  leaving_.close(end);
  end_force(errc::not_running, {});
  publish();
  run_done_(why);
}

// ---- the user's calls -----------------------------------------------------------------------------------------------

void node_impl::next_event(completion<event_signature> waiting) {
  const auto number = events_.reserve();
  on_cancel(waiting.slot(), shared_from_this(), [number](node_impl& self) { self.events_.cancel(number); });
  net::submit(shared_from_this(), [number, waiting = std::move(waiting)](node_impl& self) mutable {
    self.events_.next(number, std::move(waiting));
  });
}

std::error_code node_impl::problem_of_key(const bytes& key) const noexcept {
  if (key.empty() || key.size() > replication::key_size_max) return errc::invalid_argument;
  return {};
}

void node_impl::read(bytes key, replication::consistency level, call_options options,
                     completion<read_signature> when_over) {
  if (const auto error = problem_of_key(key)) return when_over(error, {});
  if (options.timeout() <= duration{0}) return when_over(errc::invalid_argument, {});
  const bool is_here =
      config_.reads == read_routing::own_replica && options.where().what() == replication::routing::kind::any;
  if (is_here && level == replication::strong && options.after().is_none()) {
    // Most reads end here, on the caller's thread. Only the replica's strand can report that an object is absent: just
    // there, `as_of` is sure to include the erase.
    const replication::local_read here = try_read(key.text());
    if (here.found()) {
      replication::read_result result;
      result.value = here.value;
      result.version = here.version;
      result.as_of = here.as_of;
      result.local = true;
      return when_over({}, std::move(result));
    }
  }
  const auto number = calls_->reserve();
  on_cancel(when_over.slot(), calls_, [number](call_table& calls) { calls.cancel(number); });
  net::submit(calls_, [number, what = make_read(std::move(key), level, options, std::move(when_over))](
                          call_table& calls) mutable { calls.start(number, std::move(what)); });
}

void node_impl::write(replication::write what, call_options options, completion<write_signature> when_over) {
  if (const auto error = problem_of_key(what.key)) return when_over(error, {});
  if (options.timeout() <= duration{0}) return when_over(errc::invalid_argument, {});
  if (what.value.size() > config_.value_size_max) return when_over(errc::too_large, {});
  if (calls_->write_directly(what, options, when_over)) return;
  const auto number = calls_->reserve();
  on_cancel(when_over.slot(), calls_, [number](call_table& calls) { calls.cancel(number); });
  calls_->submit_write(number, make_write(std::move(what), options, std::move(when_over)));
}

void node_impl::change_chain(replication::view_change what, call_options options, done when_over) {
  if (replica_ == nullptr) return when_over(errc::not_serving);
  // Replicas that run with other keys may have the data that a restart gives up.
  if (what.what == replication::view_change::kind::restart && !disregards_keys_next_.exchange(false) &&
      !lives_now().key_mismatches().empty())
    return when_over(errc::unknown_key);
  replica_->async_change(what, options.timeout(), forwarding(std::move(when_over)));
}

// ---- status ---------------------------------------------------------------------------------------------------------

std::vector<membership::member> node_impl::members() const {
  if (!cluster_) return {};
  auto all = cluster_->members();
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return all;
}

membership::member node_impl::self() const {
  if (cluster_) return cluster_->self();
  membership::member nobody;
  nobody.id = config_.id;
  nobody.name = config_.name;
  return nobody;
}

std::error_code node_impl::add_seed(const endpoint& seed) {
  return cluster_ ? cluster_->add_seed(seed) : make_error_code(errc::not_running);
}

std::error_code node_impl::add_seed(std::string_view name) {
  return cluster_ ? cluster_->add_seed(name) : make_error_code(errc::not_running);
}

std::error_code node_impl::set_tags(membership::tag_map tags) {
  if (!cluster_) return errc::not_running;
  for (const std::string_view reserved : node_config::reserved_tags(config_.keys != nullptr)) {
    if (tags.contains(std::string{reserved})) return errc::invalid_argument;
  }
  if (membership::size_of(tags) > node_config::tags_size_max(config_.expect, config_.keys != nullptr))
    return errc::too_large;
  net::submit(shared_from_this(), [tags = std::move(tags)](node_impl& self) mutable {
    self.own_tags_ = std::move(tags);
    if (self.replica_ != nullptr) self.replica_->set_tags(self.own_tags_);
    if (self.bootstrap_) {
      self.publish_tags();
    } else {
      static_cast<void>(self.cluster_->set_tags(self.own_tags_));  // its size was checked
    }
  });
  return {};
}

std::error_code node_impl::set_advertise(const endpoint& at) {
  return cluster_ ? cluster_->set_advertise(at) : make_error_code(errc::not_running);
}

replication::local_read node_impl::try_read(std::string_view key) const {
  return replica_ == nullptr ? replication::local_read{} : replica_->try_read(key);
}

std::optional<replication::view> node_impl::chain() const {
  std::shared_ptr<replication::client> client;
  {
    const std::lock_guard lock{mutex_};
    client = seen_.client;
  }
  if (client == nullptr) return std::nullopt;
  replication::view known = client->view();
  if (replica_ != nullptr) {
    if (auto newer = replication::replica_binding::of(*replica_)->view_from(known.epoch + 1)) known = *std::move(newer);
  }
  return known.epoch == 0 ? std::nullopt : std::optional{std::move(known)};
}

/// Returns the current id of the replica here. Its incarnation is 0 if this node hosts none.
replication::replica_id node_impl::own_replica() const {
  return replica_ == nullptr ? replication::replica_id{config_.id, 0} : replica_->status().self;
}

std::optional<replication::client_status> node_impl::status_of_client() const {
  std::shared_ptr<replication::client> client;
  {
    const std::lock_guard lock{mutex_};
    client = seen_.client;
  }
  return client == nullptr ? std::nullopt : std::optional{client->status()};
}

node_status node_impl::status() const {
  node_status status;
  status.id = config_.id;
  status.name = config_.name;
  status.cluster = config_.cluster;
  status.expect = config_.expect;
  {
    const std::lock_guard lock{mutex_};
    status.leave_remark = seen_.leave_remark;
    status.running = seen_.running;
    status.membership = seen_.membership;
    status.replication = seen_.replication;
    status.chain = seen_.chain;
    status.chain_remark = seen_.remark;
  }
  if (replica_ != nullptr) status.replica = replica_->status();
  if (status.running && status.membership.is_none() && !status.replica.disk_remark.empty())
    status.chain_remark = status.replica.disk_remark;
  if (!cluster_ || status.membership.is_none()) {
    status.stop_remark = "the node is not running";
    status.write_remark = status.stop_remark;
    return status;
  }
  status.address_remark = cluster_->address_remark();
  const auto all = cluster_->members();
  const auto view = chain();
  // Other clusters on the same links matter only if this node misses nodes of its own.
  chain_lives lives{all, own_replica(), cluster_->key_mismatches()};
  if (status.chain == chain_state::waiting || (view && !has_majority(*view, lives))) lives = lives_now();
  add_missing_keys(status, view.value_or(replication::view{}), lives);
  add_warnings(status, lives);
  add_unreachable_learners(status, lives);
  add_readmissions(status, lives);
  if (view && !status.replica.disk_failed) show_newest_view(*view, status);
  if (view) add_lost_voters(*view, lives, status);
  if (!view || status.chain != chain_state::formed)
    status.stop_remark = "no chain is in force" + (status.chain_remark.empty() ? "" : ": " + status.chain_remark);
  else
    status.stop_remark = why_not_to_stop(*view, config_.expect, lives);
  add_nodes_without_storage(status, lives);
  if (view) status.vote_remark = explain_votes_without_directory(*view, lives);
  status.write_remark =
      why_no_writes({status, view.value_or(replication::view{}), status_of_client(), clock::now()}, lives);
  status.members = static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [](const membership::member& one) {
    return one.state == membership::member_state::alive || one.state == membership::member_state::suspect;
  }));
  return status;
}

void node_impl::visit_metrics(const metric_sink& visit) const {
  snapshot seen;
  {
    const std::lock_guard lock{mutex_};
    seen = seen_;
  }
  visit(gauge("node.running", seen.running ? 1 : 0, "1 if the node is running, else 0"));
  visit(gauge("node.chain_formed", seen.chain == chain_state::formed ? 1 : 0, "1 if a chain is in force, else 0"));
  visit(gauge("node.malformed_tags", seen.malformed_tags, "Members whose tags for the chain cannot be read"));
  if (beacon_) beacon_->visit_metrics(visit);
  if (cluster_) cluster_->visit_metrics(visit);
  if (replica_ != nullptr) replica_->visit_metrics(visit);
  if (decides_ != nullptr) decides_->visit_metrics(visit);
  if (seen.client != nullptr) seen.client->visit_metrics(visit);
}

void node_impl::log(log_level level, std::string_view message) const {
  if (!config_.log) return;
  try {
    config_.log(level, "node", message);
  } catch (...) {  // the user's sink must not end the node
  }
}

}  // namespace artillery::detail
