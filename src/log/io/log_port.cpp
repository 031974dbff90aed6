#include "log/io/log_port.hpp"

#include <algorithm>

#include "replication/model/log_window.hpp"

namespace artillery::replication::machines {

void log_port::publish(const view& in_force, const member& self, const endpoint& bound) {
  epoch_ = in_force.epoch;
  self_ = self;
  // Without an authority, only the view has the address of a replica that listens at a wildcard.
  const auto listed = std::ranges::find(in_force.replicas, self.id, &member::id);
  const std::lock_guard guard{mutex_};
  state_.bound = bound;
  state_.chain.self = listed == in_force.replicas.end() ? self : *listed;
  state_.chain.follow(in_force);
  state_.chain.replicas_wanted = replicas_wanted_;
  state_.chain.can_change_view = can_change_view_;
  note_change();
}

void log_port::committed(const window_bounds& bounds, const std::optional<batch>& appended) {
  const std::lock_guard guard{mutex_};
  if (inputs_ == nullptr) return;
  inputs_->committed(bounds, appended);
}

void log_port::called(std::uint64_t caller, const bytes& request) {
  const std::lock_guard guard{mutex_};
  if (inputs_ == nullptr) return;
  inputs_->called(caller, request);
}

request_id log_port::begin_call(std::shared_ptr<log_listener> from, ticket which) {
  calls_.try_emplace(++last_call_, std::move(from), which);
  return last_call_;
}

void log_port::call_ended(request_id request, std::error_code error, const bytes& answer) {
  const auto ended = calls_.extract(request);
  if (ended.empty()) return;
  ended.mapped().first->call_ended(ended.mapped().second, error, answer);
}

void log_port::ask_backup(const std::optional<backup_window>& window, std::function<void(const backup_group&)> done) {
  const std::lock_guard guard{mutex_};
  if (!window) holds_files_ = takes_backups_;
  if (!holds_files_) return done(refuse_backup(window ? "its log has ended" : "it runs no replicated_log"));
  backup_done_ = std::move(done);
  inputs_->ask_backup(++backup_request_, window);
}

void log_port::end_backup() {
  const std::lock_guard guard{mutex_};
  backup_done_ = nullptr;
  if (std::exchange(holds_files_, false)) inputs_->end_backup();
}

void log_port::answer_backup(const backup_answer& answer) {
  const std::lock_guard guard{mutex_};
  if (backup_done_ && answer.request == backup_request_) std::exchange(backup_done_, nullptr)(answer.group);
}

void log_port::refuse_backups() {
  const std::lock_guard guard{mutex_};
  takes_backups_ = holds_files_ = false;
  if (backup_done_) std::exchange(backup_done_, nullptr)(refuse_backup("its log has ended"));
}

void log_port::set_client(std::weak_ptr<client_driver> client) {
  const std::lock_guard guard{mutex_};
  state_.client = std::move(client);
  note_change();
}

void log_port::set_detours(std::vector<std::pair<endpoint, endpoint>> detours) {
  const std::lock_guard guard{mutex_};
  state_.detours = std::move(detours);
  note_change();
}

void log_port::set_resigned(bool is_resigned) {
  const std::lock_guard guard{mutex_};
  state_.chain.is_resigned = is_resigned;
  note_change();
}

void log_port::close(std::error_code why) {
  front_ = nullptr;
  for (const reader_lock& each : readers_) {
    const std::lock_guard waits{each.mutex};
  }
  const std::lock_guard guard{mutex_};
  if (state_.ended) return;
  state_.ended = why;
  note_change();
}

/// Call this under the mutex.
void log_port::note_change() {
  has_changed_ = true;
  if (inputs_ != nullptr) inputs_->wake();
}

bool log_port::claim(std::shared_ptr<log_listener> inputs) {
  const std::lock_guard guard{mutex_};
  if (inputs_ != nullptr) return false;
  inputs_ = std::move(inputs);
  takes_backups_ = true;
  note_change();
  return true;
}

void log_port::release() {
  refuse_backups();
  const std::lock_guard guard{mutex_};
  inputs_.reset();
}

std::optional<host_state> log_port::take_change() {
  const std::lock_guard guard{mutex_};
  return std::exchange(has_changed_, false) ? std::optional{state_} : std::nullopt;
}

std::optional<position> log_port::try_read_end() const {
  if (front_ == nullptr) return std::nullopt;  // new readers must not starve `close`
  const std::shared_lock guard{readers_[reader_stripe()].mutex};
  const read_front* const front = front_;
  const local_read found = front == nullptr ? local_read{} : front->try_read(window_bounds_key);
  if (found.absent()) return position{};
  const auto bounds = found.found() ? decode_window_bounds(found.value) : std::nullopt;
  return bounds ? std::optional{bounds->last} : std::nullopt;
}

}  // namespace artillery::replication::machines
