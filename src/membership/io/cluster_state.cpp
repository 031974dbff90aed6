#include "membership/io/cluster_state.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <filesystem>
#include <optional>
#include <span>

#include "membership/io/member_snapshot.hpp"
#include "net/host/descriptors.hpp"

namespace artillery::membership {
namespace {

// A frame of maps is larger than any other without a message or an event, such as a push-pull part and its last entry.
static_assert(map_frame_size_max >= 4 * push_pull_frame_size && map_frame_size_max >= 2 * piece_size_max);
/// Number of broadcasts that wait for room; further ones are refused.
constexpr std::size_t broadcasts_waiting_max = 1'024;
/// Sends of one turn share a system call. A long series is split, so that the receiver can begin with its first part.
constexpr std::size_t sends_per_batch_max = 32;
/// Most bytes of the frame of a message or an event without its payload, including the tags of a group.
constexpr std::size_t message_frame_overhead_max = 1'024;

/// Number of the datagram socket that receives from the group; 0 is the node's own.
constexpr std::uint64_t group_port = 1;

net::driver_options driver_options_of(const config& options) {
  net::driver_options result;
  result.component = "membership";
  result.log = options.log;
  result.keys = options.keys;
  result.purpose = "membership/" + options.cluster;
  result.streams.frame_size_max = std::max(
      map_frame_size_max, std::max(options.message_size_max, options.event_size_max) + message_frame_overhead_max);
  // A stream's queue has room for everything that may wait for one member.
  result.streams.queue_bytes_max =
      std::max(result.streams.queue_bytes_max,
               options.messages_bytes_max + options.broadcast_bytes_max + result.streams.frame_size_max);
  // A member has one link, and a second connection while that replaces the first.
  result.streams.connections_max = options.streams_max * 3 + std::min(options.members_max, SIZE_MAX / 4) * 2;
  result.streams.lingering_max = options.streams_max * 2;
  result.streams.connect_timeout = options.stream_timeout;
  result.streams.linger_timeout = options.stream_timeout;
  return result;
}

net::datagram_options datagram_options_of(const config& options) {
  net::datagram_options result;
  // A datagram to a host that is switched off stays in this buffer until ARP gives up. A roll call sends many.
  result.send_buffer = result.receive_buffer;
  if (options.group.none()) return result;
  result.broadcast = !options.group.is_multicast();
  result.multicast_interface = net::interface_of(options.bind);
  return result;
}

}  // namespace

cluster::state::state(asio::any_io_executor executor, config given, identity identity, detail::random random)
    : driver{std::move(executor), driver_options_of(given), membership::core{given, identity, random}},
      options{std::move(given)},
      who{identity},
      seen{driver::core()},
      answers{options.event_queue_bytes_max},
      maps{std::make_shared<map_service>(driver::executor())},
      map_file{*this, options.map_file},
      events{user_executor(), options},
      address_{*this, options.advertise.without_scope(), options.advertise_interface} {
  mutable_core().set_queues([this](const std::string& topic) { return events.queue_of(topic); },
                            [this] { return events.layout(); });
  mutable_core().limit_descriptors(net::has_spare_descriptors);
  mutable_core().batch_inputs();
}

/// If the context is destroyed before it stops the driver, waiting handlers that own a handle must still be released.
cluster::state::~state() {
  maps->close(asio::error::operation_aborted);
  events.close(asio::error::operation_aborted);
}

std::error_code cluster::state::on_start() {
  if (const std::string problem = options.validate(); !problem.empty()) {
    log(log_level::error, "invalid configuration: " + problem);
    return errc::invalid_configuration;
  }
  problems_.check_tombstone(options);
  if (const auto error = open_both(options.bind, datagram_options_of(options))) {
    log(log_level::error, "cannot listen at " + to_string(options.bind) + ": " + error.message());
    return error;
  }
  if (const auto error = load_map()) return error;
  seen.bound_to(datagrams_bound());
  open_group();
  call([&, at = address_.start()](core_type& c, time_point now, effects<event>& out) { c.start(at, now, out); });
  choose_address();
  read_snapshot();
  keep_snapshot();
  look_names_up();
  start_sharing();
  starting.complete_all({}, datagrams_bound());
  return {};
}

void cluster::state::on_release() {
  map_file.stop();
  if (group_ != nullptr) group_->close();
  if (interfaces_ != nullptr) interfaces_->close();
  if (names_ != nullptr) names_->stop();
  if (snapshot_ != nullptr) snapshot_->stop();
}

void cluster::state::on_stop(std::error_code why) {
  end_sharing(why);
  starting.close(why);
  joining.close(why);
  leaving.close(why);
  sending.close(why);
  answers.close(why);
  for (waiting_broadcast& one : std::exchange(broadcasts_, {})) one.waiting(why);
}

/// Returns the seed as the user gave it, or nothing if he needs not know. A name may have dead addresses beside others,
/// so they matter only while this node has found no member.
std::string cluster::state::seed_to_report(const silent_seed& which) const {
  if (which.kind == seed_kind::given) return to_string(which.at);
  const std::string name = names_ == nullptr || core().present() > 0 ? std::string{} : names_->name_of(which.at);
  return name.empty() ? name : name + " (" + to_string(which.at) + ")";
}

void cluster::state::after_read(const connection& /*from*/) {
  end_batch();
}

void cluster::state::end_batch() {
  unsent_ = 0;
  call([](core_type& c, time_point now, effects<event>& out) { c.end_batch(now, out); });
}

void cluster::state::after_input(time_point now) {
  if (is_sending_) return;
  core_type& changed = mutable_core();
  for (driver_notice& one : changed.take_notices()) on_notice(std::move(one), now);
  seen.foreign(problems_.foreign(now));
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
  follow_owners();
  if (changed.present() > 0) joining.complete_all({});
  if (changed.has_left()) {
    maps->abandon_writes();
    // The caller may end the process at once.
    if (snapshot_ != nullptr && options.snapshot_after_leave && !leaving.empty()) snapshot_->stop();
    leaving.complete_all({});
    joining.complete_all(errc::has_left);
    if (snapshot_ != nullptr && !options.snapshot_after_leave) snapshot_->stop_and_remove();
  }
  if (snapshot_ != nullptr) snapshot_->changed();
}

void cluster::state::on_notice(driver_notice what, time_point now) {
  if (const auto* sent = std::get_if<finished_call>(&what))
    return static_cast<void>(sending.complete(sent->call, sent->error));
  if (const auto* dropped = std::get_if<dropped_message>(&what)) return events.note_loss(dropped->topic);
  if (auto* progress = std::get_if<query_news>(&what)) return answers.push(std::move(*progress));
  if (const auto* written = std::get_if<finished_write>(&what))
    return maps->finish_write(written->call, written->error);
  if (auto* unsaved = std::get_if<map_to_save>(&what)) return save_map(std::move(unsaved->map));
  if (const auto* map = std::get_if<member_map>(&what)) {
    if (maps->publish(*map)) problems_.log_incomplete(*map, options.maps_bytes_max, now);
    return;
  }
  if (const auto* synced = std::get_if<finished_sync>(&what)) return syncing.complete(synced->call, synced->error);
  if (std::holds_alternative<unconfirmed_writes>(what)) return problems_.log_unconfirmed(core().present());
  if (const auto* foreign = std::get_if<foreign_node>(&what)) return problems_.log_foreign(foreign->at, now);
  if (const auto* misnamed = std::get_if<misnamed_node>(&what)) return problems_.log_misnamed(*misnamed, now);
  if (const auto* path = std::get_if<path_news>(&what)) return problems_.log_path(*path, core().self().at);
  if (const auto* link = std::get_if<link_news>(&what)) return links.note(*link, now);
  if (const auto* large = std::get_if<oversized_message>(&what)) return problems_.log_oversized(*large, now);
  if (std::holds_alternative<dropped_query>(what)) return problems_.log_dropped_query(now);
  if (const auto* way = std::get_if<way_news>(&what)) return problems_.log_way(*way);
  if (const auto* shared = std::get_if<shared_address>(&what)) return problems_.log_shared_address(*shared);
  const auto& silent = std::get<silent_seed>(what);
  if (const std::string seed = seed_to_report(silent); !seed.empty()) problems_.log_silent_seed(silent.at, seed, now);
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

void cluster::state::wait_synced(std::uint64_t number, duration timeout, done waiting) {
  if (timeout < duration{0}) return waiting(errc::invalid_argument);
  const auto timed_out = [weak = weak_from_this(), number] {
    if (const auto self = weak.lock()) static_cast<state&>(*self).expire_wait(number);
  };
  if (!syncing.add(number, std::move(waiting), executor(), timeout, timed_out)) return;
  std::error_code error = ended();
  call([&](core_type& c, time_point now, effects<event>& out) { error = c.wait_synced(number, now, out); });
  if (error) syncing.complete(number, error);
}

void cluster::state::cancel_wait(std::uint64_t number) {
  mutable_core().drop_wait(number);
  syncing.complete(number, asio::error::operation_aborted);
}

void cluster::state::expire_wait(std::uint64_t number) {
  const std::error_code error = mutable_core().drop_wait(number);
  if (error == errc::not_joined) seen.remark_on_join(explain_no_members());
  syncing.complete(number, error);
}

std::string cluster::state::explain_no_members() const {
  if (!running()) return "this node has not started yet: see its log";
  if (const auto foreign = seen.foreign(); !foreign.empty())
    return "the node at " + to_string(foreign.front()) + " is not in the cluster '" + options.cluster +
           "': give both nodes the same cluster name";
  if (const auto refused = key_mismatches(); !refused.empty())
    return "this node and the node at " + to_string(refused.front().at) +
           " have no cluster key in common: give both the same key file";
  if (const auto hosts = names_->unresolved(); !hosts.empty())
    return "the seed " + hosts.front() + " has no address: check the name and the name servers";
  std::vector<endpoint> seeds = core().seeds();
  std::erase(seeds, core().self().at);
  if (seeds.empty())
    return "this node has no seed, and has found no running node of the cluster '" + options.cluster +
           "': start another node, or add the address of one as a seed";
  return "no member answers at the seed " + to_string(seeds.front()) +
         (seeds.size() > 1 ? ", or at " + std::to_string(seeds.size() - 1) + " more" : "") +
         ": check the address, whether a node runs there, and whether firewalls pass TCP and UDP. A member whose "
         "`accept` rejects this node is silent, too";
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
  if (!core().has_left()) return leaving.add(number, std::move(waiting));
  if (snapshot_ != nullptr) snapshot_->stop();
  waiting({});
}

std::error_code cluster::state::try_broadcast(const waiting_broadcast& what) {
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.broadcast_to(what.tags, what.topic, what.payload, now, out);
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
void cluster::state::send(std::uint64_t number, const node_id& to, std::string&& topic, bytes&& payload,
                          const send_options& how, done waiting) {
  sending.add(number, std::move(waiting));
  std::error_code error;
  is_sending_ = true;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.send(number, to, std::move(topic), std::move(payload), how, now, out);
  });
  is_sending_ = false;
  if (!ran) error = ended();
  if (error) sending.complete(number, error);
  if (++unsent_ == sends_per_batch_max) return send_at_once([this] { end_batch(); });
  if (unsent_ > 1) return;
  net::hand_over(executor(), [weak = weak_from_this()] {
    const auto self = std::static_pointer_cast<state>(weak.lock());
    if (self != nullptr && self->unsent_ != 0) self->send_at_once([&] { self->end_batch(); });
  });
}

void cluster::state::cancel_send(std::uint64_t number, const node_id& to) {
  if (!sending.cancel(number)) return;
  call([&](core_type& c, time_point now, effects<event>& out) { c.withdraw(number, to, now, out); });
}

/// Opens the stream of answers before the core sends the query, since it may have ended when that call returns.
std::error_code cluster::state::query(std::uint64_t number, std::string topic, bytes payload,
                                      const query_options& how) {
  if (!answers.open(number, topic, options.queries_max)) return errc::would_overflow;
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
  net::submit(std::static_pointer_cast<state>(shared_from_this()), [number](state& self) {
    self.call([&](core_type& c, time_point, effects<event>&) { c.drop_query(number); });
  });
}

std::error_code cluster::state::answer(const node_id& asker, std::uint64_t number, bytes payload) {
  std::error_code error;
  const bool ran = call([&](core_type& c, time_point now, effects<event>& out) {
    error = c.answer(asker, number, std::move(payload), now, out);
  });
  return ran ? error : ended();
}

void cluster::state::add_seed(const endpoint& at, seed_kind kind) {
  problems_.check_seed(at, kind, options.bind);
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

// ---- shared state and owners ----

std::error_code cluster::state::load_map() {
  std::optional<versioned_map> saved;
  const std::error_code error = map_file.load(saved);
  if (saved) mutable_core().restore_map(*std::move(saved));
  return error;
}

void cluster::state::save_map(shared_map map) {
  map_file.save(std::move(map), [this](std::error_code error) {
    call([&](core_type& c, time_point now, effects<event>& out) { c.map_saved(error, now, out); });
  });
}

void cluster::state::start_sharing() {
  maps->start([this](std::uint64_t number, const map_write& what) {
    if (const std::string problem = validate_map_ttl(what.ttl.value_or(map_ttl_min)); !problem.empty())
      log(log_level::warning, "write to shared state refused: " + problem);
    std::error_code error = errc::not_running;
    call([&](core_type& c, time_point now, effects<event>& out) {
      error = c.write_map(number, what.changes, now, out, what.ttl);
    });
    return error;
  });
  follow_owners();
}

void cluster::state::end_sharing(std::error_code why) {
  events.close(why);
  map_file.close();
  maps->close(why);
  watching_owners.close(maps->closed());
  syncing.close(maps->closed());
}

void cluster::state::watch_owners(std::uint64_t number, std::uint64_t known,
                                  detail::completion<void(std::error_code, std::uint64_t)> waiting) {
  watching_owners.add(number, std::move(waiting));
  if (owners_.value() == 0) return follow_owners();
  if (owners_.value() != known) watching_owners.complete(number, {}, owners_.value());
}

/// Costs nothing until the application first asks for the revision.
void cluster::state::follow_owners() {
  if (!running() || (owners_.value() == 0 && watching_owners.empty())) return;
  if (owners_.follow(core().self(), core().table())) watching_owners.complete_all({}, owners_.value());
}

// ---- the group ----

void cluster::state::open_group() {
  if (options.group.none()) return;
  add_group(options.group);
  group_ = std::make_shared<group_receiver>(
      *this, options.group, options.bind,
      [this](const endpoint& from, const bytes& message) { receive_datagram(group_port, note_scope(from), message); });
  group_->start();
}

// ---- the published address ----

void cluster::state::choose_source() {
  call([at = address_.sender_address()](core_type& c, time_point, effects<event>&) { c.send_from(at); });
}

/// Lets the core choose the address, unless one is configured.
void cluster::state::choose_address() {
  if (!running()) return;
  watch_addresses();
  choose_source();
  if (address_.check_bound_address()) report_address();
  if (address_.is_configured()) return;
  std::vector<endpoint> own = address_.candidates();
  call([&](core_type& c, time_point now, effects<event>& out) {
    static_cast<void>(c.choose_address(std::move(own), now, out));
  });
}

/// Watches the machine's addresses.
void cluster::state::watch_addresses() {
  if (interfaces_ != nullptr || datagrams_bound().is_loopback()) return;
  std::error_code error;
  interfaces_ = net::interface_watch::start(
      driver::executor(),
      [weak = weak_from_this()] {
        if (const auto self = weak.lock()) static_cast<state&>(*self).choose_address();
      },
      error);
  if (error) log(log_level::warning, "cannot detect changes of this host's addresses: " + error.message());
}

void cluster::state::set_advertise(const endpoint& at) {
  address_.configure(note_scope(at));
  if (!running()) return;
  if (at == endpoint{}) return choose_address();
  choose_source();
  call([&](core_type& c, time_point now, effects<event>& out) {
    static_cast<void>(c.move_to(address_.first_address(), now, out));
  });
}

void cluster::state::report_address() {
  if (running()) seen.remark_on_address(address_.report(core().self().at, core().seen_outside()));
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
  named_seeds::hooks calls;
  calls.is_alone = [self] {
    const auto here = self.lock();
    return here != nullptr && here->core().present() == 0;
  };
  calls.found = [self](const endpoint& at) {
    if (const auto here = self.lock()) here->add_seed(at, seed_kind::named);
  };
  calls.failed = [self](const std::string& name, std::error_code error) {
    const auto here = self.lock();
    if (here == nullptr) return;
    here->log(log_level::warning,
              "cannot resolve the seed " + name + " (" + net::explain_lookup_error(error) + "); it is tried again");
  };
  calls.resolving = [self](bool is_resolving) {
    if (const auto here = self.lock())
      here->call([&](core_type& c, time_point now, effects<event>& out) { c.set_resolving(is_resolving, now, out); });
  };
  names_ = std::make_shared<named_seeds>(executor(), options.seed_retry, options.seed_retry_max, std::move(calls));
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
      snapshot_keeper::hooks{
          .contacts =
              [self] {
                const auto here = self.lock();
                return here == nullptr ? std::vector<endpoint>{} : here->contacts();
              },
          .failed =
              [self](std::error_code error) {
                const auto here = self.lock();
                if (here == nullptr) return;
                here->log(
                    log_level::warning,
                    "the snapshot " + here->options.snapshot + " was not written: " +
                        (error == std::errc::timed_out ? "the disk hangs" : error.message() + "; it is tried again"));
              }});
}

std::vector<endpoint> cluster::state::contacts() const {
  return driver::core().contacts(snapshot_keeper::addresses_max);
}

}  // namespace artillery::membership
