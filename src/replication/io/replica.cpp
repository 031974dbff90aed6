#include <utility>

#include "artillery/replication.hpp"
#include "base/metrics.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery::replication {

replica::replica(asio::any_io_executor executor, replica_config config, replica_options options)
    : binding_{std::make_shared<replica_driver>(std::move(executor), std::move(config), std::move(options), nullptr,
                                                nullptr)} {}

replica::replica(asio::any_io_executor executor, replica_config config, replica_options options, authority& decides)
    : binding_{std::make_shared<replica_driver>(std::move(executor), std::move(config), std::move(options), &decides,
                                                nullptr)} {}

replica::replica(asio::any_io_executor executor, replica_config config, replica_options options, store& objects)
    : binding_{std::make_shared<replica_driver>(std::move(executor), std::move(config), std::move(options), nullptr,
                                                &objects)} {}

replica::replica(asio::any_io_executor executor, replica_config config, replica_options options, authority& decides,
                 store& objects)
    : binding_{std::make_shared<replica_driver>(std::move(executor), std::move(config), std::move(options), &decides,
                                                &objects)} {}

replica::replica(replica&& other) noexcept = default;

replica& replica::operator=(replica&& other) noexcept {
  replica moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

replica::~replica() {
  if (!binding_) return;  // a handle that was moved from has none
  binding_->let_go();
  if (!binding_->is_embedded()) binding_->executor().await_turn();
}

const asio::any_io_executor& replica::get_executor() const noexcept {
  return binding_->user_executor();
}

void replica::start_run(const std::shared_ptr<replica_driver>& self, detail::completion<run_signature> done) {
  self->run(std::move(done));
}

void replica::start_adopt(const std::shared_ptr<replica_driver>& self, view chosen,
                          detail::completion<run_signature> done) {
  self->adopt(std::move(chosen), std::move(done));
}

void replica::start_wait_event(const std::shared_ptr<replica_driver>& self,
                               detail::completion<void(std::error_code)> done) {
  self->events().wait(std::move(done));
}

std::optional<event> replica::try_next_event() {
  return binding_->events().try_take();
}

void replica::start_next_event(const std::shared_ptr<replica_driver>& self, detail::completion<event_signature> done) {
  self->events().read(std::move(done));
}

void replica::start_read(const std::shared_ptr<replica_driver>& self, bytes key, consistency level,
                         const read_options& options, detail::completion<read_signature> done) {
  self->read(std::move(key), level, options, std::move(done));
}

void replica::start_change(const std::shared_ptr<replica_driver>& self, view_change what, duration timeout,
                           detail::completion<change_signature> done) {
  self->change(what, timeout, std::move(done));
}

void replica::retire() {
  binding_->retire();
}

std::error_code replica::change_address(const endpoint& at) {
  if (at == endpoint{} || at.is_any()) return errc::invalid_argument;
  binding_->change_address(at);
  return {};
}

void replica::set_detours(std::vector<std::pair<endpoint, endpoint>> detours) {
  binding_->log_port()->set_detours(detours);
  binding_->set_detours(std::move(detours));
}

void replica::set_replicas_wanted(std::size_t count) {
  binding_->set_replicas_wanted(count);
}

void replica::set_tags(std::map<std::string, std::string> tags) {
  binding_->set_tags(std::move(tags));
}

void replica::cancel_retire() {
  binding_->stay();
}

void replica::hint(const node_id& about, peer_hint what) {
  give_hint(*binding_, about, what);
}

void replica::give_hint(replica_driver& to, const node_id& about, peer_hint what) {
  to.hint(about, what);
}

local_read replica::try_read(std::string_view key) const {
  return binding_->front().try_read(key);
}

void replica::try_read(std::span<const std::string_view> keys, std::span<local_read> into) const {
  binding_->front().try_read(keys, into);
}

void replica::start_engine_barrier(const std::shared_ptr<replica_driver>& self, duration timeout,
                                   detail::completion<void(std::error_code)> done) {
  self->engine_barrier(timeout, std::move(done));
}

bool replica::try_engine_barrier() const {
  return binding_->front().try_engine_barrier();
}

endpoint replica::local_endpoint() const {
  return binding_->local_endpoint();
}

replica_status replica::status() const {
  return binding_->status();
}

replica_counters replica::counters() const {
  return binding_->counters();
}

void replica::visit_metrics(const metric_sink& visit) const {
  binding_->visit_metrics(visit);
}

void replica::metrics(const metric_visitor& visit) const {
  visit_metrics(detail::names_and_values(visit));
}

}  // namespace artillery::replication
