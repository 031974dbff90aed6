#include <chrono>

#include "artillery/membership.hpp"
#include "base/entropy.hpp"
#include "base/metrics.hpp"
#include "membership/io/cluster_state.hpp"
#include "membership/io/embedding.hpp"

namespace artillery::membership {
namespace {

/// The wall clock in microseconds. It increases from start to start, unless the machine's clock is set back.
std::uint64_t boot_now() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(since_epoch).count());
}

}  // namespace

cluster::cluster(asio::any_io_executor executor, config options) : executor_{executor} {
  detail::random random{detail::entropy()};
  const identity who{.id = options.id.is_none() ? random.identity() : options.id, .boot = boot_now()};
  state_ = std::make_shared<state>(std::move(executor), std::move(options), who, random);
}

cluster::~cluster() {
  if (state_ == nullptr) return;
  state_->map_file.close();  // another node may open the file before the strand stops this one
  state_->shut_down();
  state_->executor().await_turn();  // a successor may need the port
}

cluster::cluster(cluster&& other) noexcept = default;

cluster& cluster::operator=(cluster&& other) noexcept {
  cluster moved{std::move(other)};
  std::swap(executor_, moved.executor_);
  std::swap(state_, moved.state_);
  return *this;
}

void cluster::start_run(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done) {
  self->run(std::move(done));
}

void cluster::start_wait_event(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done) {
  self->events.wait(std::move(done));
}

std::optional<event> cluster::try_next_event() {
  return state_->events.try_take();
}

void cluster::start_next_event(const std::shared_ptr<state>& self,
                               detail::completion<void(std::error_code, event)> done) {
  self->events.read(std::move(done));
}

void cluster::start_ready(const std::shared_ptr<state>& self,
                          detail::completion<void(std::error_code, endpoint)> done) {
  const auto number = self->starting.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.starting.cancel(number); });
  net::submit(self, [number, done = std::move(done)](state& of) mutable { of.ready(number, std::move(done)); });
}

void cluster::start_join(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done) {
  const auto number = self->joining.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.joining.cancel(number); });
  net::submit(self, [number, done = std::move(done)](state& of) mutable { of.join(number, std::move(done)); });
}

void cluster::start_wait_synced(const std::shared_ptr<state>& self, duration timeout,
                                detail::completion<void(std::error_code)> done) {
  const auto number = self->syncing.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.cancel_wait(number); });
  net::submit(self, [number, timeout, done = std::move(done)](state& of) mutable {
    of.wait_synced(number, timeout, std::move(done));
  });
}

std::string cluster::join_remark() const {
  return state_->seen.join_remark();
}

void cluster::start_leave(const std::shared_ptr<state>& self, std::string reason,
                          detail::completion<void(std::error_code)> done) {
  const auto number = self->leaving.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.leaving.cancel(number); });
  net::submit(self, [number, reason = std::move(reason), done = std::move(done)](state& of) mutable {
    of.leave(number, std::move(reason), std::move(done));
  });
}

void cluster::start_broadcast(const std::shared_ptr<state>& self, tag_map tags, std::string topic, bytes payload,
                              detail::completion<void(std::error_code)> done) {
  const auto number = self->sending.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.cancel_broadcast(number); });
  net::submit(self, [number, tags = std::move(tags), topic = std::move(topic), payload = std::move(payload),
                     done = std::move(done)](state& of) mutable {
    of.broadcast({number, std::move(tags), std::move(topic), std::move(payload), std::move(done)});
  });
}

void cluster::start_send(const std::shared_ptr<state>& self, const node_id& to, std::string topic, bytes payload,
                         const send_options& how, detail::completion<void(std::error_code)> done) {
  const auto number = self->sending.reserve();
  detail::on_cancel(done.slot(), self, [number, to](state& of) { of.cancel_send(number, to); });
  net::submit(self, [number, to, topic = std::move(topic), payload = std::move(payload), how,
                     done = std::move(done)](state& of) mutable {
    of.send(number, to, std::move(topic), std::move(payload), how, std::move(done));
  });
}

void cluster::start_query(const std::shared_ptr<state>& self, std::string topic, bytes payload, query_options options,
                          detail::completion<void(std::error_code, std::uint64_t)> done) {
  const auto number = self->answers.reserve();
  detail::acquisition<std::uint64_t> caller{std::move(done)};
  caller.on_cancel(self, [](state&) {});  // the call does not wait
  const auto settle = [weak = std::weak_ptr{self}, number](bool is_delivered) {
    if (const auto alive = is_delivered ? nullptr : weak.lock()) alive->drop_query(number);
  };
  net::submit(self, [number, topic = std::move(topic), payload = std::move(payload), options = std::move(options),
                     caller = std::move(caller), settle](state& of) mutable {
    const auto error = of.query(number, std::move(topic), std::move(payload), options);
    caller(error, error ? 0 : number, settle);
  });
}

void cluster::start_next_answer(const std::shared_ptr<state>& self, std::uint64_t query,
                                detail::completion<void(std::error_code, query_progress)> done) {
  self->answers.read(query, std::move(done));
}

void cluster::drop_query(std::uint64_t query) {
  state_->drop_query(query);
}

void cluster::start_answer(const std::shared_ptr<state>& self, const node_id& asker, std::uint64_t number,
                           bytes payload, detail::completion<void(std::error_code)> done) {
  net::submit(self, [asker, number, payload = std::move(payload), done = std::move(done)](state& of) mutable {
    done(of.answer(asker, number, std::move(payload)));
  });
}

void cluster::start_forget(const std::shared_ptr<state>& self, const node_id& member,
                           detail::completion<void(std::error_code)> done) {
  net::submit(self, [member, done = std::move(done)](state& of) mutable { done(of.forget(member)); });
}

void cluster::start_owners_changed(const std::shared_ptr<state>& self, std::uint64_t seen,
                                   detail::completion<void(std::error_code, std::uint64_t)> done) {
  const auto number = self->watching_owners.reserve();
  detail::on_cancel(done.slot(), self, [number](state& of) { of.watching_owners.cancel(number); });
  net::submit(self, [number, seen, done = std::move(done)](state& of) mutable {
    of.watch_owners(number, seen, std::move(done));
  });
}

std::vector<member> cluster::find_owners(std::string_view key, std::size_t count, const owner_options& options) const {
  return state_->seen.owners(key, count, options);
}

shared_state cluster::shared_state() const {
  return {executor_, state_->maps};
}

std::error_code cluster::add_seed(const endpoint& at) {
  if (at.is_none()) return errc::invalid_argument;
  net::submit(state_, [at](state& self) { self.add_seed(at); });
  return {};
}

std::error_code cluster::add_advisory_seed(const endpoint& at) {
  return give_advisory_seed(state_, at);
}

std::error_code cluster::give_advisory_seed(const std::shared_ptr<state>& to, const endpoint& at) {
  if (at.is_none()) return errc::invalid_argument;
  net::submit(to, [at](state& self) { self.add_seed(at, seed_kind::advisory); });
  return {};
}

std::error_code cluster::add_seed(std::string_view name) {
  if (const auto at = parse_endpoint(name)) return add_seed(at->is_none() ? at->with_port(config::default_port) : *at);
  auto parsed = parse_seed_name(name);
  if (!parsed) return errc::invalid_argument;
  net::submit(state_, [seed = std::move(*parsed)](state& self) mutable { self.add_seed(std::move(seed)); });
  return {};
}

std::error_code cluster::set_tags(tag_map tags) {
  if (size_of(tags) > tags_size_max) return errc::too_large;
  net::submit(state_, [tags = std::move(tags)](state& self) mutable { self.set_tags(std::move(tags)); });
  return {};
}

std::string cluster::validate_tags(const tag_map& tags) {
  config tagged;
  tagged.tags = tags;
  return tagged.validate();
}

std::error_code cluster::set_advertise(const endpoint& at) {
  if (at != endpoint{} && (at.is_any() || at.is_multicast())) return errc::invalid_argument;
  net::submit(state_, [at](state& self) { self.set_advertise(at); });
  return {};
}

std::vector<member> cluster::members() const {
  return state_->seen.members();
}

member cluster::self() const {
  return state_->seen.self();
}

node_id cluster::id() const noexcept {
  return state_->who.id;
}

endpoint cluster::local_endpoint() const {
  return state_->seen.bound();
}

endpoint cluster::observed_endpoint() const {
  return state_->seen.observed();
}

std::vector<endpoint> cluster::foreign_endpoints() const {
  return state_->seen.foreign();
}

std::vector<key_mismatch> cluster::key_mismatches() const {
  return state_->key_mismatches();
}

std::string cluster::address_remark() const {
  return state_->seen.address_remark();
}

void cluster::visit_metrics(const metric_sink& visit) const {
  visit(detail::gauge("membership.members_present", state_->seen.present() + 1,
                      "Members that are alive or suspected, including this node"));
  visit(detail::gauge("membership.maps_bytes", state_->seen.maps_weight(),
                      "Memory for the maps of other members; config::maps_bytes_max limits it"));
  visit(detail::gauge("membership.maps_incomplete", state_->maps->incomplete(),
                      "Maps of present members whose newest version does not fit into config::maps_bytes_max"));
  state_->seen.counted().visit(visit);
  visit(detail::counter("membership.datagrams_unread", state_->datagrams_unread(), net::datagrams_unread_help));
  state_->visit_refused_datagrams(visit);
}

void cluster::metrics(const metric_visitor& visit) const {
  visit_metrics(detail::names_and_values(visit));
}

const net::strand& embedding::strand_of(const cluster& of) noexcept {
  return of.state_->executor();
}

void embedding::divert_events(cluster& of, event_diversion how, detail::completion<void()> done) {
  net::submit(of.state_, [how = std::move(how), done = std::move(done)](auto& self) mutable {
    self.events.divert(std::move(how));
    done();
  });
}

embedding::link_problem embedding::link_problem_of(const cluster& of) {
  return of.state_->links.summary();
}

void embedding::end_sharing(cluster& of, std::error_code why) {
  net::submit(of.state_, [why](auto& self) { self.end_sharing(why); });
}

shared_state embedding::ended_state(const asio::any_io_executor& executor, std::error_code why) {
  auto service = std::make_shared<map_service>(net::strand{executor});
  service->close(why);
  return {executor, std::move(service)};
}

}  // namespace artillery::membership
