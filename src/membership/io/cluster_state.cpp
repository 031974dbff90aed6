#include "membership/io/cluster_state.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <filesystem>

#include "membership/io/member_snapshot.hpp"
#include "membership/messaging/event_size.hpp"

namespace artillery::membership {
namespace {

/// Larger than any frame of the core without a message or an event: a push-pull part and its last entry.
constexpr std::size_t frame_size_max = 4 * push_pull_frame_size;
/// Number of broadcasts that wait for room; further ones are refused.
constexpr std::size_t broadcasts_waiting_max = 1'024;
/// Most bytes of a message's frame without its payload.
constexpr std::size_t message_frame_overhead_max = 256;

net::driver_options driver_options_of(const config& options) {
  net::driver_options result;
  result.component = "membership";
  result.log = options.log;
  result.keys = options.keys;
  result.purpose = "membership/" + options.cluster;
  result.streams.frame_size_max =
      std::max(frame_size_max, std::max(options.message_size_max, options.event_size_max) + message_frame_overhead_max);
  // A stream's queue has room for everything that may wait for one member.
  result.streams.queue_bytes_max =
      std::max(result.streams.queue_bytes_max,
               options.messages_bytes_max + options.broadcast_bytes_max + result.streams.frame_size_max);
  result.streams.connections_max = options.streams_max * 3;
  result.streams.connect_timeout = options.stream_timeout;
  result.streams.linger_timeout = options.stream_timeout;
  return result;
}

net::datagram_options datagram_options_of(const config& options) {
  net::datagram_options result;
  if (options.group.none()) return result;
  result.broadcast = !options.group.is_multicast();
  result.multicast_interface = net::interface_of(options.bind);
  return result;
}

}  // namespace

// ---- board ----

void shared_view::post(const core& from, bool all) {
  std::shared_ptr<const rows> fresh;
  if (all) fresh = std::make_shared<const rows>(from.table().begin(), from.table().end());
  const std::lock_guard lock{mutex_};
  counters_ = from.counted();
  if (!all) return;
  self_ = from.self();
  present_ = from.present();
  observed_ = from.observed();
  rows_.swap(fresh);
}

void shared_view::bound_to(const endpoint& at) {
  const std::lock_guard lock{mutex_};
  bound_ = at;
}

void shared_view::remark_on_address(std::string remark) {
  const std::lock_guard lock{mutex_};
  address_remark_ = std::move(remark);
}

std::vector<member> shared_view::members() const {
  std::vector<member> all;
  std::shared_ptr<const rows> shared;
  {
    const std::lock_guard lock{mutex_};
    all.push_back(self_);
    shared = rows_;
  }
  all.reserve(shared->size() + 1);
  for (const member_row& row : *shared) {
    if (row.is_listed()) all.push_back(to_member(row));
  }
  return all;
}

member shared_view::self() const {
  const std::lock_guard lock{mutex_};
  return self_;
}

endpoint shared_view::bound() const {
  const std::lock_guard lock{mutex_};
  return bound_;
}

endpoint shared_view::observed() const {
  const std::lock_guard lock{mutex_};
  return observed_;
}

std::string shared_view::address_remark() const {
  const std::lock_guard lock{mutex_};
  return address_remark_;
}

counters shared_view::counted() const {
  const std::lock_guard lock{mutex_};
  return counters_;
}

std::size_t shared_view::present() const {
  const std::lock_guard lock{mutex_};
  return present_;
}

void shared_view::foreign(std::vector<endpoint> nodes) {
  const std::lock_guard lock{mutex_};
  foreign_.swap(nodes);
}

std::vector<endpoint> shared_view::foreign() const {
  const std::lock_guard lock{mutex_};
  return foreign_;
}

// ---- state ----

cluster::state::state(asio::any_io_executor executor, config given, identity identity, detail::random random)
    : driver{std::move(executor), driver_options_of(given), membership::core{given, identity, random}},
      options{std::move(given)},
      who{identity},
      seen{driver::core()},
      events{options.event_queue_max, [](std::uint64_t lost) { return event{overflow{lost}}; },
             options.event_queue_bytes_max, payload_size_of},
      answers{options.event_queue_bytes_max},
      advertise_{options.advertise.without_scope()} {}

std::error_code cluster::state::on_start() {
  if (const std::string problem = options.validate(); !problem.empty()) {
    log(log_level::error, "invalid configuration: " + problem);
    return errc::invalid_configuration;
  }
  if (const auto error = open_both(options.bind, datagram_options_of(options))) {
    log(log_level::error, "cannot listen at " + to_string(options.bind) + ": " + error.message());
    return error;
  }
  seen.bound_to(datagrams_bound());
  open_group();
  published_ = first_address();
  log(log_level::info, "listening at " + to_string(datagrams_bound()) + ", advertised as " + to_string(published_));
  call([&](core_type& c, time_point now, effects<event>& out) { c.start(published_, now, out); });
  choose_address();
  read_snapshot();
  keep_snapshot();
  look_names_up();
  starting.complete_all({}, datagrams_bound());
  return {};
}

void cluster::state::on_stop(std::error_code why) {
  events.close(why);
  starting.close(why);
  joining.close(why);
  leaving.close(why);
  sending.close(why);
  answers.close(why);
  topics.close(why);
  if (group_ != nullptr) group_->close();
  if (addresses_ != nullptr) addresses_->close();
  if (names_ != nullptr) names_->stop();
  if (snapshot_ != nullptr) snapshot_->stop();
  for (waiting_broadcast& one : std::exchange(broadcasts_, {})) one.waiting(why);
}

/// Returns the seed as the user gave it, or nothing if he needs not know. A name may have dead addresses beside others,
/// so they matter only while this node has found no member.
std::string cluster::state::seed_to_report(const silent_seed& which) const {
  if (which.kind == seed_kind::given) return to_string(which.at);
  const std::string name = names_ == nullptr || core().present() > 0 ? std::string{} : names_->name_of(which.at);
  return name.empty() ? name : name + " (" + to_string(which.at) + ")";
}

void cluster::state::after_input(time_point now) {
  core_type& changed = mutable_core();
  note_foreign(changed.take_foreign(), now);
  for (const silent_seed& one : changed.take_silent_seeds()) {
    const std::string seed = seed_to_report(one);
    // If the seed has another cluster key, the log has that already.
    if (seed.empty() || lacks_common_key(one.at) || !silent_seeds_.is_news(one.at, now)) continue;
    log(log_level::warning, "no node answers at the seed " + seed +
                                ": check the address, whether a node runs there, and whether firewalls pass TCP and "
                                "UDP to it. It is tried again until it answers");
  }
  for (const misnamed_node& one : changed.take_misnamed()) log_misnamed(one, now);
  for (const finished_call& one : changed.take_finished()) sending.complete(one.call, one.error);
  for (query_news& one : changed.take_news()) answers.push(std::move(one));
  for (const path_news& one : changed.take_path_news()) log_path(one);
  for (const way_news& one : changed.take_way_news()) log_way(one);
  const bool may_go_on =
      !broadcasts_.empty() && (changed.has_left() || changed.has_room(broadcasts_.front().payload.size()));
  if (may_go_on && !std::exchange(going_on_, true)) {
    // Only after this input has ended.
    asio::post(executor(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) static_cast<state&>(*self).go_on_broadcasting();
    });
  }
  const bool changes = changed.revision() != std::exchange(posted_revision_, changed.revision());
  const bool measures = changed.round_trips() != std::exchange(posted_round_trips_, changed.round_trips());
  seen.post(changed, changes || measures);
  if (changed.address_news() != std::exchange(posted_address_news_, changed.address_news())) {
    // Log only after this input has ended.
    asio::post(executor(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) static_cast<state&>(*self).report_address();
    });
  }
  if (!changes) return;
  if (changed.present() > 0) joining.complete_all({});
  if (changed.has_left()) {
    leaving.complete_all({});
    joining.complete_all(errc::has_left);
    if (snapshot_ != nullptr && !options.snapshot_after_leave) snapshot_->stop_and_remove();
  }
  if (snapshot_ != nullptr) snapshot_->changed();
}

void cluster::state::note_foreign(const std::vector<endpoint>& nodes, time_point now) {
  for (const endpoint& at : nodes) {
    if (!foreign_.is_news(at, now)) continue;
    log(log_level::warning, "the node at " + to_string(at) +
                                " belongs to another cluster, so its messages are dropped: if it should be a member "
                                "here, give both nodes the same cluster name; otherwise remove the seed that connects "
                                "them");
  }
  seen.foreign(foreign_.present(now));
}

std::error_code cluster::state::ended() const {
  return stopped() ? stopped() : make_error_code(errc::not_running);
}

void cluster::state::ready(std::uint64_t number, detail::completion<void(std::error_code, endpoint)> waiting) {
  if (running()) return waiting({}, datagrams_bound());
  starting.add(number, std::move(waiting));
}

void cluster::state::join(std::uint64_t number, done waiting) {
  if (core().has_left()) return waiting(errc::has_left);
  if (running() && core().present() > 0) return waiting({});
  joining.add(number, std::move(waiting));
}

void cluster::state::leave(std::uint64_t number, std::string reason, done waiting) {
  // If all members leave at the same time, each must remember those that leave after it.
  const std::vector<endpoint> last_contacts = contacts();
  std::error_code error;
  const bool ran =
      call([&](core_type& c, time_point now, effects<event>& out) { error = c.leave(now, out, std::move(reason)); });
  if (!ran) return waiting(ended());
  if (error) return waiting(error);
  if (snapshot_ != nullptr && options.snapshot_after_leave) snapshot_->finish(last_contacts);
  if (core().has_left()) return waiting({});
  leaving.add(number, std::move(waiting));
}

std::error_code cluster::state::try_broadcast(const waiting_broadcast& what) {
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.broadcast(what.topic, what.payload, now, out);
  });
  return ran ? error : ended();
}

/// Broadcasts keep their order: none overtakes one that waits.
void cluster::state::broadcast(waiting_broadcast what) {
  std::error_code error = errc::would_overflow;
  if (broadcasts_.empty()) error = try_broadcast(what);
  if (error != errc::would_overflow || broadcasts_.size() >= broadcasts_waiting_max) return what.waiting(error);
  broadcasts_.push_back(std::move(what));
}

void cluster::state::go_on_broadcasting() {
  going_on_ = false;
  while (!broadcasts_.empty()) {
    const std::error_code error = try_broadcast(broadcasts_.front());
    if (error == errc::would_overflow || broadcasts_.empty()) return;
    broadcasts_.front().waiting(error);
    broadcasts_.pop_front();
  }
}

void cluster::state::cancel_broadcast(std::uint64_t number) {
  const auto found = std::find_if(broadcasts_.begin(), broadcasts_.end(),
                                  [&](const waiting_broadcast& one) { return one.number == number; });
  if (found == broadcasts_.end()) return;
  found->waiting(asio::error::operation_aborted);
  broadcasts_.erase(found);
}

/// Registers the completion before the core sends the message, since it may have ended when that call returns.
void cluster::state::send(std::uint64_t number, const node_id& to, std::string topic, bytes payload,
                          const send_options& how, done waiting) {
  sending.add(number, std::move(waiting));
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.send(number, to, std::move(topic), std::move(payload), how, now, out);
  });
  if (!ran) error = ended();
  if (error) sending.complete(number, error);
}

/// Opens the stream of answers before the core sends the query, since it may have ended when that call returns.
std::error_code cluster::state::query(std::uint64_t number, std::string topic, bytes payload,
                                      const query_options& how) {
  if (answers.size() >= options.queries_max) return errc::would_overflow;
  answers.open(number);
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.query(number, std::move(topic), std::move(payload), how, now, out);
  });
  if (!ran) error = ended();
  if (error) answers.drop(number);
  return error;
}

void cluster::state::drop_query(std::uint64_t number) {
  answers.drop(number);
  call([&](core_type& c, time_point, effects<event>&) { c.drop_query(number); });
}

std::error_code cluster::state::answer(const node_id& asker, std::uint64_t number, bytes payload) {
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.answer(asker, number, std::move(payload), now, out);
  });
  return ran ? error : ended();
}

void cluster::state::add_seed(const endpoint& at, seed_kind kind) {
  if (options.bind.is_loopback() && !at.is_loopback() && !std::exchange(is_confined_, true)) {
    log(log_level::warning, "this node is bound to loopback, so members on other machines, such as the seed " +
                                to_string(at) + ", cannot reach it: set `bind` to an address of this machine");
  }
  const bool takes_both = options.bind.is_v6() && options.bind.is_any();
  if (kind == seed_kind::given && !takes_both && at.is_v6() != options.bind.is_v6()) {
    log(log_level::warning, "the seed " + to_string(at) + " has an " + (at.is_v6() ? "IPv6" : "IPv4") +
                                " address, but this node is bound to " + to_string(options.bind) +
                                ", so no UDP passes between the two: bind the node to [::], which takes both, or to an "
                                "address of that kind");
  }
  std::error_code error;
  call([&, bare = note_scope(at)](core_type& c, time_point now, effects<event>& out) {
    error = c.add_seed(bare, now, out, kind);
  });
  if (error && kind == seed_kind::given)
    log(log_level::warning, "seed " + to_string(at) + " dropped: " + error.message());
}

void cluster::state::set_tags(tag_map tags) {
  std::error_code error;
  call([&](core_type& c, time_point now, effects<event>& out) { error = c.set_tags(std::move(tags), now, out); });
  if (error) log(log_level::warning, "tags not changed: " + error.message());
}

std::error_code cluster::state::forget(const node_id& id) {
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) { error = c.forget(id, now, out); });
  return ran ? error : ended();
}

// ---- seeds that have names, and those from the snapshot ----

void cluster::state::add_seed(net::host_name name) {
  if (!running()) return names_given_.push_back(std::move(name));
  const std::string host = name.host;
  if (names_ != nullptr && !names_->add(std::move(name), options.seeds_max)) {
    log(log_level::warning,
        "seed " + host + " ignored: there are already " + std::to_string(options.seeds_max) + " (seeds_max)");
  }
}

void cluster::state::look_names_up() {
  // A weak pointer: `names_` must not keep its owner alive.
  const std::weak_ptr<state> self = std::static_pointer_cast<state>(shared_from_this());
  names_ = std::make_shared<named_seeds>(executor(), options.seed_retry, options.seed_retry_max,
                                         named_seeds::hooks{.is_alone =
                                                                [self] {
                                                                  const auto here = self.lock();
                                                                  return here != nullptr && here->core().present() == 0;
                                                                },
                                                            .found =
                                                                [self](const endpoint& at) {
                                                                  if (const auto here = self.lock())
                                                                    here->add_seed(at, seed_kind::advisory);
                                                                },
                                                            .failed =
                                                                [self](const std::string& name, std::error_code error) {
                                                                  const auto here = self.lock();
                                                                  if (here == nullptr) return;
                                                                  here->log(log_level::warning,
                                                                            "cannot resolve the seed " + name + " (" +
                                                                                net::explain_lookup_error(error) +
                                                                                "); it is tried again");
                                                                }});
  for (net::host_name& name : std::exchange(names_given_, {})) add_seed(std::move(name));
}

void cluster::state::read_snapshot() {
  if (options.snapshot.empty()) return;
  std::vector<endpoint> members;
  const std::error_code error = membership::read_snapshot(options.snapshot, options.cluster, members);
  if (members.size() > snapshot_keeper::addresses_max) members.resize(snapshot_keeper::addresses_max);
  for (const endpoint& at : members) add_seed(at, seed_kind::advisory);
  if (!error || error == std::errc::no_such_file_or_directory) return;
  const std::string aside = options.snapshot + ".unread";
  std::error_code renamed;
  std::filesystem::rename(options.snapshot, aside, renamed);
  log(log_level::warning, "the snapshot " + options.snapshot + " cannot be used (" + error.message() + ")" +
                              (renamed ? "" : " and is set aside as " + aside));
}

/// Keeps the snapshot up to date from now on.
void cluster::state::keep_snapshot() {
  if (options.snapshot.empty()) return;
  const std::weak_ptr<state> self = std::static_pointer_cast<state>(shared_from_this());
  snapshot_ = std::make_shared<snapshot_keeper>(
      executor(), options.snapshot, options.cluster,
      snapshot_keeper::hooks{.contacts =
                                 [self] {
                                   const auto here = self.lock();
                                   return here == nullptr ? std::vector<endpoint>{} : here->contacts();
                                 },
                             .failed =
                                 [self](std::error_code error) {
                                   const auto here = self.lock();
                                   if (here == nullptr) return;
                                   here->log(log_level::warning, "the snapshot " + here->options.snapshot +
                                                                     " was not written: " + error.message() +
                                                                     "; it is tried again");
                                 }});
}

std::vector<endpoint> cluster::state::contacts() const {
  return driver::core().contacts(snapshot_keeper::addresses_max);
}

}  // namespace artillery::membership
