// The handle, and the calls that go straight to a module.
#include "artillery/node.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/metrics.hpp"
#include "membership/io/embedding.hpp"
#include "net/driver.hpp"
#include "node/io/node_driver.hpp"
#include "node/io/node_embedding.hpp"
#include "node/keys_tag.hpp"
#include "node/module_configs.hpp"
#include "node/procedures/key_changes.hpp"
#include "node/user_tags.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery {

namespace {

/// Checked before membership is used: after the node has ended, membership would return the reason for that and not
/// `not_running`.
std::error_code objection_to_topic(const detail::node_impl& impl, std::string_view topic) {
  if (!impl.is_running()) return errc::not_running;
  return topic.starts_with(node_config::own_topics) ? errc::invalid_argument : std::error_code{};
}

bool has_many_chains(const detail::node_impl& impl) noexcept {
  return impl.modules().config.chains.count > 1;
}

/// Returns null if the node has no such replica.
std::shared_ptr<replication::replica> replica_of_all_objects(const detail::node_impl& impl) {
  const detail::node_modules& modules = impl.modules();
  if (modules.chains == nullptr) return modules.replica;
  return has_many_chains(impl) ? nullptr : modules.chains->replica_of(0);
}

cluster_keys& needed_keys(const node_config& config) {
  if (!config.keys) throw key_error{"this node has no keys that could change: set `node_config::keys` at all nodes"};
  return *config.keys;
}

}  // namespace

node::node(asio::any_io_executor executor, node_config config, std::vector<asio::any_io_executor> clients_on)
    : node{std::make_shared<detail::node_impl>(std::move(executor), std::move(config), std::move(clients_on))} {}

node::node(std::shared_ptr<detail::node_impl> impl) noexcept : impl_{std::move(impl)} {
  access_ = impl_->modules().objects;
}

node::node(node&& other) noexcept = default;

node& node::operator=(node&& other) noexcept {
  node replaced{std::move(other)};
  access_.swap(replaced.access_);
  impl_.swap(replaced.impl_);
  return *this;
}

node::~node() {
  if (impl_ == nullptr) return;
  impl_->observers().notify(&detail::node_observer::on_destroyed);
  const net::strand strand = impl_->executor();
  impl_.reset();
  strand.await_turn();  // a handler on another thread keeps the node until it returns, and may write to its directory
}

node detail::node_embedding::share(const node& at) {
  return node{at.impl_};
}

void detail::node_embedding::unshare(node& shared) noexcept {
  shared.impl_.reset();
}

detail::node_observers& detail::node_embedding::observers_of(const node& at) noexcept {
  return at.impl_->observers();
}

const node_config& detail::node_embedding::config_of(const node& at) noexcept {
  return at.impl_->modules().given;
}

membership::tag_map detail::node_embedding::tags_of(const node& at) {
  return at.impl_->tags();
}

node::executor_type node::get_executor() const noexcept {
  return impl_->modules().executor;
}

const node::executor_type& node::user_executor() const noexcept {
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

node_id node::id() const noexcept {
  return impl_->modules().config.id;
}

std::string node::join_remark() const {
  const auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->join_remark() : std::string{};
}

std::error_code node::add_seed(const endpoint& seed) {
  impl_->modules().note_seed();
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->add_seed(seed) : make_error_code(errc::not_running);
}

std::error_code node::add_seed(std::string_view name) {
  impl_->modules().note_seed();
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->add_seed(name) : make_error_code(errc::not_running);
}

std::error_code node::set_tags(membership::tag_map tags) {
  const detail::node_modules& modules = impl_->modules();
  if (!modules.cluster) return errc::not_running;
  if (const std::error_code error = detail::check_user_tags(tags, modules.config).error) return error;
  impl_->set_tags(std::move(tags));
  return {};
}

std::string node::validate_tags(const membership::tag_map& tags) const {
  return detail::check_user_tags(tags, impl_->modules().config).text;
}

std::error_code node::set_advertise(const endpoint& at) {
  auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->set_advertise(at) : make_error_code(errc::not_running);
}

void node::drop_query(std::uint64_t query) {
  if (auto& cluster = impl_->modules().cluster) cluster->drop_query(query);
}

replication::object_handle node::at(std::string_view key) const {
  const detail::node_modules& modules = impl_->modules();
  return replication::object_handle{modules.chains == nullptr ? modules.objects : modules.chains->objects_at(key)};
}

std::shared_ptr<detail::chains_module> detail::node_access::chains_of(const node& at) {
  chains_module* const found = at.impl_->modules().chains.get();
  return found == nullptr ? nullptr : std::shared_ptr<chains_module>{at.impl_, found};
}

replication::local_read node::try_read(std::string_view key) const {
  if (const auto& chains = impl_->modules().chains) return chains->try_read(key);
  const detail::node_modules& modules = impl_->modules();
  return modules.reads_locally() ? modules.replica->try_read(key) : replication::local_read{};
}

void node::try_read(std::span<const std::string_view> keys, std::span<replication::local_read> into) const {
  const detail::node_modules& modules = impl_->modules();
  if (modules.chains == nullptr && modules.reads_locally()) return modules.replica->try_read(keys, into);
  for (std::size_t i = 0; i < std::min(keys.size(), into.size()); ++i) into[i] = try_read(keys[i]);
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

// --- start and end ---

void node::start_run(detail::node_impl& impl, completion<detail::done_signature> done) {
  impl.run(std::move(done));
}

void node::start_wait_event(detail::node_impl& self, detail::completion<void(std::error_code)> done) {
  self.events().wait(std::move(done));
}

std::optional<node_event> node::try_next_event() {
  return impl_->events().try_take();
}

void node::start_next_event(detail::node_impl& impl, completion<detail::event_signature> done) {
  impl.events().read(std::move(done));
}

void node::start_wait_synced(detail::node_impl& impl, duration timeout, completion<detail::done_signature> done) {
  if (!impl.modules().cluster) return done(errc::invalid_configuration);
  impl.modules().cluster->async_wait_synced(timeout, std::move(done));
}

void node::start_leave(detail::node_impl& impl, std::string reason, const leave_options& how,
                       completion<detail::done_signature> done) {
  impl.leave(std::move(reason), how, std::move(done));
}

// --- messages between members ---

membership::subscription node::subscribe(std::string topic) {
  auto& cluster = impl_->modules().cluster;
  if (cluster && !topic.starts_with(node_config::own_topics)) return cluster->subscribe(std::move(topic));
  return membership::embedding::ended_subscription(user_executor(), std::move(topic),
                                                   cluster ? errc::invalid_argument : errc::invalid_configuration);
}

void node::start_broadcast(detail::node_impl& impl, membership::tag_map tags, std::string topic, bytes payload,
                           completion<detail::done_signature> done) {
  if (const auto error = objection_to_topic(impl, topic)) return done(error);
  impl.modules().cluster->async_broadcast_to(std::move(tags), std::move(topic), std::move(payload), std::move(done));
}

void node::start_send(detail::node_impl& impl, const node_id& to, std::string topic, bytes payload,
                      const membership::send_options& how, completion<detail::done_signature> done) {
  if (const auto error = objection_to_topic(impl, topic)) return done(error);
  impl.modules().cluster->async_send(to, std::move(topic), std::move(payload), how, std::move(done));
}

void node::start_query(detail::node_impl& impl, std::string topic, bytes payload, membership::query_options options,
                       completion<detail::query_signature> done) {
  const bool may_be_asked = topic == node_config::ping_topic || topic == node_config::copy_topic;
  if (const auto error = objection_to_topic(impl, may_be_asked ? std::string_view{} : topic)) return done(error, 0);
  impl.modules().cluster->async_query(std::move(topic), std::move(payload), std::move(options), std::move(done));
}

void node::start_next_answer(detail::node_impl& impl, std::uint64_t query,
                             completion<detail::progress_signature> done) {
  if (!impl.is_running()) return done(errc::not_running, {});
  impl.modules().cluster->async_next_answer(query, std::move(done));
}

void node::start_answer(detail::node_impl& impl, const membership::lent_query& asked, bytes payload,
                        completion<detail::done_signature> done) {
  if (!impl.is_running()) return done(errc::not_running);
  impl.modules().cluster->async_answer(asked, std::move(payload), std::move(done));
}

void node::start_forget(detail::node_impl& impl, const node_id& member, completion<detail::done_signature> done) {
  if (!impl.is_running()) return done(errc::not_running);
  impl.modules().cluster->async_forget(member, std::move(done));
}

// --- shared state and owners ---

membership::shared_state node::shared_state() const {
  const auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->shared_state()
                 : membership::embedding::ended_state(user_executor(), errc::invalid_configuration);
}

std::vector<membership::member> node::find_owners(std::string_view key, std::size_t count,
                                                  const membership::owner_options& options) const {
  const auto& cluster = impl_->modules().cluster;
  return cluster ? cluster->owners(key, count, options) : std::vector<membership::member>{};
}

void node::start_owners_changed(detail::node_impl& impl, std::uint64_t seen,
                                completion<detail::revision_signature> done) {
  if (!impl.modules().cluster) return done(errc::invalid_configuration, 0);
  impl.modules().cluster->async_owners_changed(seen, std::move(done));
}

// --- data ---

void node::start_read(detail::node_impl& impl, bytes key, replication::consistency level, call_options options,
                      completion<detail::read_signature> done) {
  if (!replication::is_valid_object_call(key, options.timeout())) return done(errc::invalid_argument, {});
  const detail::node_modules& modules = impl.modules();
  if (modules.chains != nullptr) return modules.objects->read(std::move(key), level, options, std::move(done));
  const bool is_here = modules.replica != nullptr && modules.config.reads == read_routing::own_replica &&
                       options.where().what() == replication::routing::kind::any;
  if (is_here && level == replication::strong && options.after().is_none()) {
    // Most reads end here, on the caller's thread. Only the replica's strand can report that an object is absent: just
    // there, `as_of` is sure to include the erase.
    const replication::local_read here = replication::embedding::try_read(*modules.replica, key.text());
    if (here.found()) return done({}, detail::result_of(here));
  }
  modules.calls->read(std::move(key), level, options, std::move(done));
}

void node::start_engine_barrier(detail::node_impl& impl, duration timeout, completion<detail::done_signature> done) {
  if (has_many_chains(impl)) return done(errc::cross_slot);
  const auto replica = replica_of_all_objects(impl);
  if (replica == nullptr) return done(errc::invalid_configuration);
  replica->async_engine_barrier(timeout, std::move(done));
}

bool node::try_engine_barrier() const {
  if (impl_->modules().chains != nullptr) {
    const auto only = replica_of_all_objects(*impl_);
    return only != nullptr && only->try_engine_barrier();
  }
  const auto& replica = impl_->modules().replica;
  return replica != nullptr && replica->try_engine_barrier();
}

void node::start_backup(detail::node_impl& impl, replication::backup_sink to,
                        completion<replication::backup_signature> done) {
  const auto replica = replica_of_all_objects(impl);
  if (replica == nullptr) return done(has_many_chains(impl) ? errc::cross_slot : errc::not_serving, {});
  replication::async_back_up(*replica, std::move(to), std::move(done));
}

void node::start_backup_file(detail::node_impl& impl, std::string path,
                             completion<replication::backup_signature> done) {
  const auto replica = replica_of_all_objects(impl);
  if (replica == nullptr) return done(has_many_chains(impl) ? errc::cross_slot : errc::not_serving, {});
  replication::async_back_up(*replica, std::move(path), std::move(done));
}

// --- the chain ---

void node::start_change_chain(detail::node_impl& impl, replication::view_change what, call_options options,
                              completion<detail::done_signature> done) {
  const detail::node_modules& modules = impl.modules();
  if (modules.replica == nullptr) return done(errc::not_serving);
  // Replicas that run with other keys may have the data that a restart gives up.
  const bool restarts = what.what == replication::view_change::kind::restart;
  if (restarts && !impl.take_disregard() && !options.ignore_other_keys() &&
      !detail::lives_of(detail::settings_of(modules.config), modules.facts()).key_mismatches().empty())
    return done(errc::unknown_key);
  if (restarts && !options.older_copy()) return impl.restart_chain(what, options.timeout(), std::move(done));
  modules.replica->async_change(what, options.timeout(), std::move(done));
}

void node::start_replace_node(detail::node_impl& impl, const node_id& gone, const node_id& by, call_options options,
                              completion<detail::done_signature> done) {
  impl.replace_node(gone, by, options.timeout(), std::move(done));
}

void node::start_force_chain(detail::node_impl& impl, const force_options& how,
                             completion<detail::force_signature> done) {
  impl.force_chain(how, std::move(done));
}

void node::start_drain(detail::node_impl& impl, const node_id& which, const drain_options& how,
                       completion<detail::drain_signature> done) {
  impl.drain(which, how, std::move(done));
}

void node::start_recover(detail::node_impl& impl, const recover_options& how,
                         completion<detail::recover_signature> done) {
  impl.recover(how, std::move(done));
}

void node::start_can_stop(detail::node_impl& impl, duration timeout, completion<detail::can_stop_signature> done) {
  impl.can_stop(timeout, std::move(done));
}

void node::start_resize(detail::node_impl& impl, std::size_t size, resize_options how,
                        completion<detail::resize_signature> done) {
  impl.resize(size, std::move(how), std::move(done));
}

void node::start_wait_settled(detail::node_impl& impl, duration timeout, completion<detail::settled_signature> done) {
  impl.wait_settled(timeout, std::move(done));
}

void node::start_survey(detail::node_impl& impl, completion<detail::done_signature> done) {
  impl.survey(std::move(done));
}

// --- keys ---

void node::use_key(std::uint8_t id, key_change how) {
  const auto lost =
      detail::node_embedding::use_key(needed_keys(impl_->modules().config), members(), self().id, id, how);
  detail::node_embedding::warn_of_lockout(*this, lost);
}

std::vector<cut_off_member> detail::node_embedding::use_key(cluster_keys& keys,
                                                            const std::vector<membership::member>& all,
                                                            const node_id& self, std::uint8_t id, key_change how) {
  const member_keys here = detail::keys_here(keys);
  auto lost = detail::cut_off_by_use(all, self, id);
  // Without the key, `use` fails, and says so.
  if (here.has(id)) lost = detail::check_key_change(std::move(lost), how);
  keys.use(detail::decision_for(id, here.choice, all));
  return lost;
}

void node::retire_key(std::uint8_t id, key_change how) {
  const auto lost =
      detail::node_embedding::retire_key(needed_keys(impl_->modules().config), members(), self().id, id, how);
  detail::node_embedding::warn_of_lockout(*this, lost);
}

std::vector<cut_off_member> detail::node_embedding::retire_key(cluster_keys& keys,
                                                               const std::vector<membership::member>& all,
                                                               const node_id& self, std::uint8_t id, key_change how) {
  const std::uint8_t used = keys.choice().id;
  auto lost = detail::cut_off_by_retirement(all, self, id, used);
  if (id != used) lost = detail::check_key_change(std::move(lost), how);
  keys.retire(id);
  return lost;
}

std::string detail::node_embedding::warn_of_lockout(const node& at, const std::vector<cut_off_member>& lost) {
  if (lost.empty()) return {};
  std::string text = detail::lockout_warning(lost, config_of(at).keys->choice().id);
  at.impl_->warn(text);
  return text;
}

void use_key(node& at, std::uint8_t id, key_change how) {
  at.use_key(id, how);
}

void retire_key(node& at, std::uint8_t id, key_change how) {
  at.retire_key(id, how);
}

void disregard_other_keys(node& at) {
  at.impl_->disregard_other_keys();
}

}  // namespace artillery
