// The handle, and the calls that go straight to a module.
#include "artillery/node.hpp"

#include <algorithm>
#include <utility>

#include "artillery/node/backup.hpp"
#include "base/metrics.hpp"
#include "net/driver.hpp"
#include "node/io/forwarding.hpp"
#include "node/io/node_driver.hpp"
#include "node/module_configs.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery {

namespace detail {

namespace {

using node_pointer = std::shared_ptr<node_impl>;

/// Checked before membership is used: after the node has ended, membership would return the reason for that and not
/// `not_running`.
std::error_code objection_to_topic(const node_impl& node, std::string_view topic) {
  if (!node.is_running()) return errc::not_running;
  return topic.starts_with(node_config::own_topics) ? errc::invalid_argument : std::error_code{};
}

bool is_valid_call(const bytes& key, const call_options& options) noexcept {
  return !key.empty() && key.size() <= replication::key_size_max && options.timeout() > duration{0};
}

template <class Target>
void back_up(const node_impl& node, Target to, completion<replication::backup_signature> done) {
  if (node.modules().replica == nullptr) return done(errc::not_serving, {});
  replication::async_back_up(*node.modules().replica, std::move(to), forwarding(std::move(done)));
}

}  // namespace

const asio::any_io_executor& executor_of(const node_impl& node) noexcept {
  return node.modules().executor;
}

void start_run(const node_pointer& node, completion<done_signature> done) {
  node->run(std::move(done));
}

void start_next_event(const node_pointer& node, completion<event_signature> done) {
  node->next_event(std::move(done));
}

void start_leave(const node_pointer& node, std::string reason, const leave_options& how,
                 completion<done_signature> done) {
  node->leave(std::move(reason), how, std::move(done));
}

// --- messages between members ---

void start_broadcast(const node_pointer& node, std::string topic, bytes payload, completion<done_signature> done) {
  if (const auto error = objection_to_topic(*node, topic)) return done(error);
  node->modules().cluster->async_broadcast(std::move(topic), std::move(payload), forwarding(std::move(done)));
}

void start_send(const node_pointer& node, const node_id& to, std::string topic, bytes payload,
                const membership::send_options& how, completion<done_signature> done) {
  if (const auto error = objection_to_topic(*node, topic)) return done(error);
  node->modules().cluster->async_send(to, std::move(topic), std::move(payload), how, forwarding(std::move(done)));
}

void start_query(const node_pointer& node, std::string topic, bytes payload, membership::query_options options,
                 completion<query_signature> done) {
  const bool may_be_asked = topic == node_config::ping_topic || topic == node_config::copy_topic;
  if (const auto error = objection_to_topic(*node, may_be_asked ? std::string_view{} : topic)) return done(error, 0);
  node->modules().cluster->async_query(std::move(topic), std::move(payload), std::move(options),
                                       forwarding(std::move(done)));
}

void start_next_answer(const node_pointer& node, std::uint64_t query, completion<progress_signature> done) {
  if (!node->is_running()) return done(errc::not_running, {});
  node->modules().cluster->async_next_answer(query, forwarding(std::move(done)));
}

void start_answer(const node_pointer& node, const membership::lent_query& asked, bytes payload,
                  completion<done_signature> done) {
  if (!node->is_running()) return done(errc::not_running);
  node->modules().cluster->async_answer(asked, std::move(payload), forwarding(std::move(done)));
}

void start_forget(const node_pointer& node, const node_id& member, completion<done_signature> done) {
  if (!node->is_running()) return done(errc::not_running);
  node->modules().cluster->async_forget(member, forwarding(std::move(done)));
}

// --- data ---

void start_read(const node_pointer& node, bytes key, replication::consistency level, call_options options,
                completion<read_signature> done) {
  if (!is_valid_call(key, options)) return done(errc::invalid_argument, {});
  const node_modules& modules = node->modules();
  const bool is_here = modules.replica != nullptr && modules.config.reads == read_routing::own_replica &&
                       options.where().what() == replication::routing::kind::any;
  if (is_here && level == replication::strong && options.after().is_none()) {
    // Most reads end here, on the caller's thread. Only the replica's strand can report that an object is absent: just
    // there, `as_of` is sure to include the erase.
    const replication::local_read here = replication::replica_driver::of(*modules.replica)->try_read(key.text(), false);
    if (here.found()) {
      replication::read_result result;
      result.value = here.value;
      result.version = here.version;
      result.as_of = here.as_of;
      result.local = true;
      return done({}, std::move(result));
    }
  }
  const auto number = modules.calls->reserve();
  on_cancel(done.slot(), modules.calls, [number](call_table& calls) { calls.cancel(number); });
  net::submit(modules.calls, [number, what = make_read(std::move(key), level, options, std::move(done))](
                                 call_table& calls) mutable { calls.start(number, std::move(what)); });
}

void start_write(const node_pointer& node, replication::write what, call_options options,
                 completion<write_signature> done) {
  const node_modules& modules = node->modules();
  if (!is_valid_call(what.key, options)) return done(errc::invalid_argument, {});
  if (what.value.size() > modules.config.value_size_max) return done(errc::too_large, {});
  if (modules.calls->write_directly(what, options, done)) return;
  const auto number = modules.calls->reserve();
  on_cancel(done.slot(), modules.calls, [number](call_table& calls) { calls.cancel(number); });
  modules.calls->submit_write(number, make_write(std::move(what), options, std::move(done)));
}

void start_backup(const node_pointer& from, replication::backup_sink to,
                  completion<replication::backup_signature> done) {
  back_up(*from, std::move(to), std::move(done));
}

void start_backup(const node_pointer& from, std::string path, completion<replication::backup_signature> done) {
  back_up(*from, std::move(path), std::move(done));
}

// --- the chain ---

void start_change_chain(const node_pointer& node, replication::view_change what, call_options options,
                        completion<done_signature> done) {
  const node_modules& modules = node->modules();
  if (modules.replica == nullptr) return done(errc::not_serving);
  // Replicas that run with other keys may have the data that a restart gives up.
  if (what.what == replication::view_change::kind::restart && !node->take_disregard() &&
      !lives_of(settings_of(modules.config), modules.facts()).key_mismatches().empty())
    return done(errc::unknown_key);
  modules.replica->async_change(what, options.timeout(), forwarding(std::move(done)));
}

void start_replace_node(const node_pointer& node, const node_id& gone, const node_id& by, call_options options,
                        completion<done_signature> done) {
  node->replace_node(gone, by, options.timeout(), std::move(done));
}

void start_force_chain(const node_pointer& node, const force_options& how, completion<force_signature> done) {
  node->force_chain(how, std::move(done));
}

void start_can_stop(const node_pointer& node, duration timeout, completion<can_stop_signature> done) {
  node->can_stop(timeout, std::move(done));
}

}  // namespace detail

node::node(asio::any_io_executor executor, node_config config, std::vector<asio::any_io_executor> clients_on)
    : impl_{std::make_shared<detail::node_impl>(std::move(executor), std::move(config), std::move(clients_on))} {
  access_ = impl_->modules().calls;
}

node::node(node&& other) noexcept = default;
node& node::operator=(node&& other) noexcept = default;
node::~node() = default;

node::executor_type node::get_executor() const noexcept {
  return impl_->modules().executor;
}

std::vector<membership::member> node::members() const {
  const auto& cluster = impl_->modules().cluster;
  if (!cluster) return {};
  auto all = cluster->members();
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return all;
}

membership::member node::self() const {
  const detail::node_modules& modules = impl_->modules();
  if (modules.cluster) return modules.cluster->self();
  membership::member nobody;
  nobody.id = modules.config.id;
  nobody.name = modules.config.name;
  return nobody;
}

std::error_code node::add_seed(const endpoint& seed) {
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->add_seed(seed) : make_error_code(errc::not_running);
}

std::error_code node::add_seed(std::string_view name) {
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->add_seed(name) : make_error_code(errc::not_running);
}

std::error_code node::set_tags(membership::tag_map tags) {
  const detail::node_modules& modules = impl_->modules();
  if (!modules.cluster) return errc::not_running;
  const bool has_keys = modules.config.keys != nullptr;
  for (const std::string_view reserved : node_config::reserved_tags(has_keys)) {
    if (tags.contains(std::string{reserved})) return errc::invalid_argument;
  }
  if (membership::size_of(tags) > node_config::tags_size_max(modules.config.expect, has_keys)) return errc::too_large;
  impl_->set_tags(std::move(tags));
  return {};
}

std::error_code node::set_advertise(const endpoint& at) {
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->set_advertise(at) : make_error_code(errc::not_running);
}

void node::drop_query(std::uint64_t query) {
  if (auto& cluster = impl_->modules().cluster) cluster->drop_query(query);
}

replication::local_read node::try_read(std::string_view key) const {
  const auto& replica = impl_->modules().replica;
  return replica == nullptr ? replication::local_read{} : replica->try_read(key);
}

std::optional<replication::view> node::chain() const {
  return impl_->chain();
}

node_status node::status() const {
  return impl_->status();
}

void node::visit_metrics(const metric_sink& visit) const {
  impl_->visit_metrics(visit);
}

void node::metrics(const metric_visitor& visit) const {
  visit_metrics(detail::names_and_values(visit));
}

}  // namespace artillery
