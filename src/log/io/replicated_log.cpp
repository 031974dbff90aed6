// The handle. Its constructors for a node are in src/node/io/replicated_log.cpp.
#include "artillery/replication/replicated_log.hpp"

#include <utility>

#include "artillery/replication/backup.hpp"
#include "log/io/log_driver.hpp"
#include "replication/interface/io/log_figures.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery::replication {

namespace {

log_host host_of_replica(const replica& at) {
  const auto& own = detail::replica_access::of(at);
  return {.executor = at.get_executor(),
          .log = own->shared_log(),
          .own = &at,
          .snapshot_directory = own->options().snapshot_directory,
          .node_directory = own->options().directory};
}

}  // namespace

log_status status_of_log(const log_driver& log) {
  return log.status();
}

void visit_log_metrics(const log_driver& log, const metric_sink& visit) {
  log.visit_metrics(visit);
}

void read_log_entry(log_driver& log, std::uint64_t index, entry_handler done) {
  const auto take_first = [done = std::move(done)](std::error_code error, std::vector<committed_entry> entries) {
    done(error, entries.empty() ? bytes{} : entries.front().data);
  };
  log.put({machines::entries_call{index, 0, {take_first, log.user_executor()}}});
}

void skip_log_entry(log_driver& log, std::uint64_t index, duration timeout, skip_handler done) {
  log.skip(index, timeout, {std::move(done), log.user_executor()});
}

replicated_log::replicated_log(replica& at, state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_replica(at), &machine, config)} {}

replicated_log::replicated_log(replica& at, disk_state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_replica(at), machine, config)} {}

replicated_log::replicated_log(replica& at, log_config config)
    : driver_{make_log_driver(host_of_replica(at), nullptr, config)} {}

replicated_log::replicated_log(replicated_log&& other) noexcept = default;

replicated_log& replicated_log::operator=(replicated_log&& other) noexcept {
  replicated_log moved{std::move(other)};
  std::swap(driver_, moved.driver_);
  return *this;
}

replicated_log::~replicated_log() {
  if (driver_) driver_->let_go();  // a handle that was moved from has none
}

const asio::any_io_executor& replicated_log::get_executor() const noexcept {
  return driver_->user_executor();
}

void replicated_log::start_adopt(const driver& self, detail::completion<index_signature> done) {
  self->put({machines::adopt_call{std::move(done)}});
}

void replicated_log::start_run(const driver& self, detail::completion<void(std::error_code)> done) {
  self->run(std::move(done));
}

void replicated_log::start_submit(const driver& self, bytes entry, submit_options options,
                                  detail::completion<submit_signature> done) {
  if (options.timeout <= duration{0}) {
    if (options.term != 0) self->drop_entry_of_term();
    return done(errc::invalid_argument, {.problem = "the timeout must be above 0"});
  }
  self->put(
      {machines::submit_call{std::move(entry), {options.after, options.term, options.frees_space}, std::move(done)},
       options.timeout});
}

void replicated_log::start_lead(const driver& self, detail::completion<index_signature> done) {
  self->put({machines::lead_call{std::move(done)}});
}

void replicated_log::start_wait_deposed(const driver& self, std::uint64_t term,
                                        detail::completion<void(std::error_code)> done) {
  self->put({machines::deposed_call{term, std::move(done)}});
}

void replicated_log::start_resign(const driver& self, std::uint64_t term, std::optional<node_id> successor,
                                  detail::completion<void(std::error_code)> done) {
  self->put({machines::resign_call{term, successor.value_or(node_id{}), std::move(done)}});
}

void replicated_log::start_wait_applied(const driver& self, std::uint64_t index, duration timeout,
                                        detail::completion<index_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument, 0);
  self->put({machines::barrier_call{std::move(done), index}, timeout});
}

void replicated_log::start_barrier(const driver& self, duration timeout, detail::completion<index_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument, 0);
  if (const auto index = self->try_barrier()) return done({}, *index);
  self->put({machines::barrier_call{std::move(done)}, timeout});
}

void replicated_log::start_snapshot(const driver& self, detail::completion<index_signature> done) {
  self->put({machines::snapshot_call{std::move(done)}});
}

void replicated_log::start_skip(const driver& self, std::uint64_t index, duration timeout,
                                detail::completion<skip_signature> done) {
  self->skip(index, timeout, std::move(done));
}

void replicated_log::start_read(const driver& self, std::uint64_t from, std::size_t bytes_max,
                                detail::completion<entries_signature> done) {
  self->put({machines::entries_call{from, bytes_max, std::move(done)}});
}

void replicated_log::start_trim(const driver& self, std::uint64_t before,
                                detail::completion<void(std::error_code)> done) {
  self->put({machines::trim_call{before, std::move(done)}});
}

bool replicated_log::try_barrier() const {
  return driver_->try_barrier().has_value();
}

void replicated_log::start_wait_status(const driver& self, log_status known,
                                       detail::completion<log_status_signature> done) {
  self->put({machines::status_call{std::make_unique<log_status>(std::move(known)), std::move(done)}});
}

log_status replicated_log::status() const {
  return driver_->status();
}

void replicated_log::visit_metrics(const metric_sink& visit) const {
  driver_->visit_metrics(visit);
}

}  // namespace artillery::replication
