#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/replication.hpp"
#include "base/metrics.hpp"
#include "replication/client/io/client_driver.hpp"

namespace artillery::replication {

client::client(asio::any_io_executor executor, client_config config, client_options options)
    : binding_{std::make_shared<client_driver>(std::move(executor), std::move(config), options)} {
  access_ = binding_;
}

client::client(client&& other) noexcept = default;

client& client::operator=(client&& other) noexcept {
  client moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  std::swap(access_, moved.access_);
  return *this;
}

client::~client() {
  if (!binding_) return;  // a handle that was moved from has none
  // A client has no port or file that another object needs. So it still sends the last calls, if the executor runs.
  binding_->executor().is_stopped() ? binding_->shut_down() : binding_->stop_soon();
}

const asio::any_io_executor& client::get_executor() const noexcept {
  return binding_->user_executor();
}

void client::start_run(const std::shared_ptr<client_driver>& self, detail::completion<run_signature> done) {
  self->run(std::move(done));
}

void client::start_read(const std::shared_ptr<client_driver>& self, bytes key, consistency level,
                        const read_options& options, detail::completion<read_signature> done) {
  self->read(std::move(key), level, options, std::move(done));
}

std::error_code client::change_replicas(std::vector<endpoint> replicas) {
  const bool has_gap = std::any_of(replicas.begin(), replicas.end(), [](const endpoint& at) { return at.is_none(); });
  if (replicas.empty() || replicas.size() > view_replicas_max || has_gap) return errc::invalid_argument;
  binding_->change_replicas(std::move(replicas));
  return {};
}

void client::set_detours(std::vector<std::pair<endpoint, endpoint>> detours) {
  binding_->set_detours(std::move(detours));
}

replication::view client::view() const {
  return binding_->view();
}

client_status client::status() const {
  return binding_->status();
}

client_counters client::counters() const {
  return binding_->counters();
}

void client::visit_metrics(const metric_sink& visit) const {
  binding_->visit_metrics(visit);
}

void client::metrics(const metric_visitor& visit) const {
  visit_metrics(detail::names_and_values(visit));
}

}  // namespace artillery::replication
