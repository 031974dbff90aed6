#include "node/io/node_life.hpp"

#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <chrono>
#include <utility>

#include "node/diagnosis/advice.hpp"
#include "node/io/restored_data.hpp"
#include "node/io/start_check.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery::detail {

namespace {

/// Interval between attempts to start a node.
constexpr duration start_interval = std::chrono::milliseconds{200};

std::string explain_unusable(const node_directory& directory, std::error_code error) {
  if (error == errc::directory_in_use)
    return "another process has used the directory " + directory.path() +
           " since this one started; nothing was changed. Start this one again, or give it its own directory";
  return "directory " + directory.path() +
         (error == std::errc::device_or_resource_busy
              ? " is in use by another process; nothing was changed. Stop that process, or give this one its own "
                "directory"
              : ": the file 'node' cannot be written: " + explain_disk_error(error));
}

}  // namespace

node_life::node_life(const strand_handlers& on_strand, hooks notify)
    : on_strand_{on_strand}, notify_{std::move(notify)}, timer_{on_strand.strand()} {}

void node_life::start(node_modules& modules) {
  modules_ = &modules;
  const node_config& config = modules.config;
  if (!modules.problem.empty()) {
    modules.log(log_level::error, "invalid configuration: " + modules.problem);
    return notify_.ended(errc::invalid_configuration);
  }
  if (modules.directory && !modules.directory->warning().empty())
    modules.log(log_level::warning, modules.directory->warning());
  if (!modules.role_warning.empty()) modules.log(log_level::warning, modules.role_warning);
  if (!config.keys && !config.bind.is_loopback())
    modules.log(log_level::warning, "this node has no keys, and is bound to " + to_string(config.bind) +
                                        ": anyone who can reach its ports can join, read and write. Make a key with "
                                        "`artillery key generate FILE`, and give it to all nodes");
  if (const std::string problem = objection_to_restored_data(config); !problem.empty()) {
    modules.log(log_level::error, problem);
    return notify_.ended(errc::invalid_configuration);
  }
  waits_until_ = clock::now() + config.start_patience;
  start_when_possible();
}

/// Waits for resources that another process still uses, or that are not available yet. This happens before the modules
/// start, since a module that failed to start cannot start again.
void node_life::start_when_possible() {
  const time_point now = clock::now();
  node_directory* const directory = modules_->directory.get();
  std::error_code unkept = directory != nullptr ? directory->keep_id() : std::error_code{};
  std::string explanation = unkept ? explain_unusable(*directory, unkept) : std::string{};
  if (!unkept) unkept = modules_->prepare_directory(explanation);
  if (unkept && (now >= waits_until_ || !can_pass(unkept))) {
    modules_->log(log_level::error, explanation);
    if (unkept == std::errc::device_or_resource_busy || unkept == errc::directory_in_use)
      return notify_.ended(errc::directory_in_use);
    return notify_.ended(can_pass(unkept) ? unkept : errc::invalid_configuration);
  }
  const bool votes = directory != nullptr && modules_->authority != nullptr && !modules_->is_private();
  const start_obstacle found =
      unkept ? start_obstacle{unkept, "the directory " + directory->path()}
             : find_start_obstacle(on_strand_.strand(), modules_->config, votes ? directory->register_path() : "");
  if (found.error && !has_waited_) {
    const std::string remedy = remedy_for(found);
    modules_->log(log_level::warning, "cannot start yet: waiting for " + found.what + ": " +
                                          explain_disk_error(found.error) + (remedy.empty() ? "" : ". " + remedy));
  }
  if (!found.error && has_waited_) modules_->log(log_level::warning, "nothing prevents the start any longer");
  if (!found.error) {
    return clone_guard_.check(*modules_,
                              [this](std::error_code error) { error ? notify_.ended(error) : start_modules(); });
  }
  if (now >= waits_until_) return start_modules();
  has_waited_ = true;
  notify_.waits("waiting for " + found.what + ": " + found.error.message());
  timer_.expires_after(std::min(start_interval, waits_until_ - now));
  timer_.async_wait(on_strand_([this](std::error_code) { start_when_possible(); }));
}

/// If a module fails to come up, its `async_run` reports the reason.
void node_life::start_modules() {
  notify_.waits({});
  has_started_modules_ = true;
  for (const std::string& each : modules_->unused_logs()) modules_->log(log_level::warning, explain_unused_log(each));
  // Other modules may choose any free port. They must not take the one that is configured for membership.
  membership_port_ = hold_port(on_strand_.strand(), modules_->config.bind);
  is_register_up_ = modules_->authority == nullptr || modules_->is_private();
  is_replica_up_ = modules_->replica == nullptr;
  if (modules_->config.discover) {
    modules_->beacon->async_next_event(on_strand_([this](std::error_code error, discovery::event what) {
      if (!error) first_discovery_ = std::move(what);
      start_membership();
    }));
  }
  if (modules_->beacon) run(*modules_->beacon, stop_discovery_, notify_.ended);
  if (modules_->is_private()) replication::embedding::use_private_register(*modules_->authority, *modules_->replica);
  if (modules_->authority != nullptr) run(*modules_->authority, stop_register_, notify_.ended);
  if (!is_register_up_) {
    modules_->authority->async_ready(on_strand_([this](std::error_code error, const endpoint&) {
      is_register_up_ = !error;
      start_membership();
    }));
  }
  if (modules_->replica != nullptr) run_replica();
  start_membership();
}

void node_life::replica_is_up() {
  is_replica_up_ = true;
  start_membership();
}

/// Membership starts last: if another process uses this node's directory or ports, the node must not join the others
/// under its id.
void node_life::start_membership() {
  const bool is_ready = is_register_up_ && is_replica_up_ && (!modules_->config.discover || first_discovery_);
  if (!is_ready || std::exchange(has_started_membership_, true)) return;
  membership_port_.reset();
  run(*modules_->cluster, stop_membership_, notify_.ended);
  modules_->cluster->async_ready(on_strand_([this](std::error_code error, const endpoint&) {
    if (!error) notify_.is_up(std::move(first_discovery_));
  }));
}

/// If the replica's disk fails, the node goes on without the replica, unless that is the whole chain.
void node_life::run_replica() {
  run(*modules_->replica, stop_replica_, [this](std::error_code error) {
    if (modules_->is_private() || !modules_->replica->status().disk_failed) return notify_.ended(error);
    notify_.replica_ended();
  });
}

void node_life::run_client(replication::client& client) {
  client.async_run(asio::bind_cancellation_slot(stop_client_.slot(), on_strand_([this](std::error_code error) {
                                                  if (error != asio::error::operation_aborted) notify_.ended(error);
                                                })));
}

template <class Module>
void node_life::run(Module& module, asio::cancellation_signal& cancellation,
                    const std::function<void(std::error_code)>& failed) {
  const auto ended = [this, failed](std::error_code error) {
    --running_;
    if (!is_stopping_ && error != asio::error::operation_aborted) return failed(error);
    if (is_stopping_ && running_ == 0) notify_.stopped();
  };
  ++running_;
  module.async_run(asio::bind_cancellation_slot(cancellation.slot(), on_strand_.even_if_stopped(ended)));
}

void node_life::stop(std::error_code why) {
  is_stopping_ = true;
  timer_.cancel();
  // Before the modules start, this error comes from the guard itself.
  if (why == errc::node_id_in_use && has_started_modules_) clone_guard_.store_displacement(*modules_);
  clone_guard_.stop();
  membership_port_.reset();
  for (asio::cancellation_signal* each :
       {&stop_discovery_, &stop_membership_, &stop_client_, &stop_replica_, &stop_register_})
    each->emit(asio::cancellation_type::all);
  if (running_ == 0) notify_.stopped();
}

}  // namespace artillery::detail
