#include "discovery_dht/io/table.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <libtorrent/alert_types.hpp>
#include <libtorrent/bencode.hpp>
#include <libtorrent/disabled_disk_io.hpp>
#include <libtorrent/hasher.hpp>
#include <libtorrent/kademlia/dht_storage.hpp>
#include <libtorrent/kademlia/ed25519.hpp>
#include <libtorrent/kademlia/item.hpp>
#include <libtorrent/session.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/session_stats.hpp>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "base/entropy.hpp"
#include "base/threads.hpp"
#include "discovery_dht/slot_list.hpp"

namespace artillery::discovery::dht {
namespace {

namespace lt = libtorrent;

/// Values that wait for `take_reports`. Further ones are dropped. The next search finds them again.
constexpr std::size_t reports_max = 4'096;
/// Clusters whose slots this node lists. Further ones get libtorrent's list of peers.
constexpr std::size_t lists_max = 256;
/// Nodes that receive a goodbye directly, and the time within which they must answer.
constexpr std::size_t goodbye_nodes_max = 128;
constexpr duration goodbye_timeout = std::chrono::seconds{2};

std::vector<std::byte> to_value(const lt::entry& item) {
  if (item.type() != lt::entry::string_t) return {};
  const auto* begin = reinterpret_cast<const std::byte*>(item.string().data());
  return {begin, begin + item.string().size()};
}

std::string salt_of(slot at) {
  return std::to_string(at);
}

std::optional<slot> slot_of(lt::span<const char> salt) {
  unsigned long value = 0;
  for (const char c : salt) {
    if (c < '0' || c > '9') return std::nullopt;
    value = 10 * value + static_cast<unsigned long>(c - '0');
    if (value > std::numeric_limits<slot>::max()) return std::nullopt;
  }
  const auto at = static_cast<slot>(value);
  if (at == 0 || salt_of(at) != std::string_view{salt.data(), static_cast<std::size_t>(salt.size())})
    return std::nullopt;
  return at;
}

std::int64_t since_1970_us() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(now).count();
}

/// What all nodes of a cluster derive from its name and secret.
struct cluster_keys {
  lt::dht::public_key open;
  lt::dht::secret_key secret;
  lt::sha1_hash index;  ///< the peers of this hash list the slots

  explicit cluster_keys(const table::options& with) {
    const std::string name = std::to_string(with.cluster.size()) + ' ' + with.cluster + with.secret;
    const lt::sha256_hash seed =
        lt::hasher256{lt::span<const char>{name.data(), static_cast<std::ptrdiff_t>(name.size())}}.final();
    std::array<char, 32> bytes{};
    std::copy_n(seed.data(), bytes.size(), bytes.begin());
    std::tie(open, secret) = lt::dht::ed25519_create_keypair(bytes);
    index = lt::hasher{open.bytes}.final();
  }

  [[nodiscard]] lt::sha1_hash target_of(slot at) const { return lt::hasher{open.bytes}.update(salt_of(at)).final(); }
};

/// What the threads of libtorrent and of the table's owner share.
class shared {
public:
  explicit shared(const table::options& with) : keys{with}, is_foreign{with.is_foreign} {
    if (bell_ < 0) throw std::system_error{errno, std::system_category(), "eventfd"};
  }
  ~shared() { ::close(bell_); }
  shared(const shared&) = delete;
  shared& operator=(const shared&) = delete;

  void ring() const noexcept { ::eventfd_write(bell_, 1); }
  [[nodiscard]] int descriptor() const noexcept { return bell_; }

  void add(report what) {
    {
      const std::lock_guard lock{mutex_};
      if (reports_.size() >= reports_max) return;
      reports_.push_back(std::move(what));
    }
    ring();
  }
  std::vector<report> take() {
    ::eventfd_t ignored = 0;
    ::eventfd_read(bell_, &ignored);
    const std::lock_guard lock{mutex_};
    return std::exchange(reports_, {});
  }

  void want(slot at, std::vector<std::byte> value) {
    const std::lock_guard lock{mutex_};
    wanted_[at] = std::move(value);
  }
  /// Returns the value that the slot should have. Nothing: this node no longer uses the slot.
  std::optional<std::vector<std::byte>> wanted(slot at) {
    const std::lock_guard lock{mutex_};
    const auto found = wanted_.find(at);
    return found == wanted_.end() ? std::nullopt : std::optional{found->second};
  }
  void forget(slot at, bool only_withdrawn) {
    const std::lock_guard lock{mutex_};
    if (const auto found = wanted_.find(at); found != wanted_.end() && (!only_withdrawn || found->second.empty()))
      wanted_.erase(found);
  }

  const cluster_keys keys;
  const std::function<bool(bytes_view)> is_foreign;
  lt::dht::dht_storage_interface* stored_here = nullptr;  ///< used only on libtorrent's thread

private:
  const int bell_ = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  std::mutex mutex_;
  std::vector<report> reports_;
  std::map<slot, std::vector<std::byte>> wanted_;
};

/// Stores values for the table like libtorrent's own storage, and reports those of this cluster at once. In a table of
/// up to nine nodes, each stores all values, so changes need no search there. It keeps the lists of slots
/// itself.
class watched_storage final : public lt::dht::dht_storage_interface {
public:
  watched_storage(const lt::settings_interface& settings, std::shared_ptr<shared> with)
      : inner_{lt::dht::dht_default_storage_constructor(settings)}, shared_{std::move(with)} {
    shared_->stored_here = this;
  }
  ~watched_storage() override { shared_->stored_here = nullptr; }

  void put_mutable_item(const lt::sha1_hash& target, lt::span<const char> value, const lt::dht::signature& signature,
                        lt::dht::sequence_number sequence, const lt::dht::public_key& key, lt::span<const char> salt,
                        const lt::address& from) override {
    inner_->put_mutable_item(target, value, signature, sequence, key, salt, from);
    const auto at = slot_of(salt);
    lt::error_code error;
    const lt::bdecode_node item = lt::bdecode(value, error);
    if (!at || error) return;
    std::vector<std::byte> content = to_value(lt::entry{item});
    if (slot_list* list = list_of(lt::hasher{key.bytes}.final()))
      content.empty() ? list->remove(*at) : list->add(*at, clock::now());
    if (key.bytes == shared_->keys.open.bytes) shared_->add(value_read{*at, sequence.value, std::move(content)});
  }

#if TORRENT_ABI_VERSION == 1
  size_t num_torrents() const override { return static_cast<size_t>(inner_->counters().torrents); }
  size_t num_peers() const override { return static_cast<size_t>(inner_->counters().peers); }
#endif
  void update_node_ids(const std::vector<lt::dht::node_id>& ids) override { inner_->update_node_ids(ids); }
  bool get_peers(const lt::sha1_hash& hash, bool no_seeds, bool scrape, const lt::address& requester,
                 lt::entry& peers) const override {
    const auto list = lists_.find(hash);
    if (list == lists_.end()) return inner_->get_peers(hash, no_seeds, scrape, requester, peers);
    // Only the port of a peer counts. libtorrent accepts the short form of IPv4 over IPv6, too.
    for (const slot at : list->second.answer(random_))
      peers["values"].list().emplace_back(
          std::string{127, 0, 0, 1, static_cast<char>(at >> 8U), static_cast<char>(at)});
    return false;  // not full
  }
  void announce_peer(const lt::sha1_hash& hash, const lt::tcp::endpoint& peer, lt::string_view name,
                     bool seed) override {
    if (slot_list* list = list_of(hash))
      list->add(peer.port(), clock::now());
    else
      inner_->announce_peer(hash, peer, name, seed);
    if (hash == shared_->keys.index && peer.port() != 0) shared_->add(slots_listed{{peer.port()}});
  }
  bool get_immutable_item(const lt::sha1_hash& target, lt::entry& item) const override {
    return inner_->get_immutable_item(target, item);
  }
  void put_immutable_item(const lt::sha1_hash& target, lt::span<const char> value, const lt::address& from) override {
    inner_->put_immutable_item(target, value, from);
  }
  bool get_mutable_item_seq(const lt::sha1_hash& target, lt::dht::sequence_number& sequence) const override {
    return inner_->get_mutable_item_seq(target, sequence);
  }
  bool get_mutable_item(const lt::sha1_hash& target, lt::dht::sequence_number sequence, bool fill,
                        lt::entry& item) const override {
    return inner_->get_mutable_item(target, sequence, fill, item);
  }
  int get_infohashes_sample(lt::entry& item) override { return inner_->get_infohashes_sample(item); }
  void tick() override {
    inner_->tick();
    for (auto& [hash, list] : lists_) list.expire(clock::now());
    std::erase_if(lists_, [](const auto& one) { return one.second.empty(); });
  }
  lt::dht::dht_storage_counters counters() const override { return inner_->counters(); }

private:
  /// Returns null if there is no room for another list.
  slot_list* list_of(const lt::sha1_hash& hash) {
    const bool has_room = lists_.size() < lists_max || lists_.contains(hash) || hash == shared_->keys.index;
    return has_room ? &lists_[hash] : nullptr;
  }

  std::unique_ptr<lt::dht::dht_storage_interface> inner_;
  std::map<lt::sha1_hash, slot_list> lists_;
  mutable detail::random random_{detail::entropy()};
  std::shared_ptr<shared> shared_;
};

/// Replaces the value that a slot has in the table by the one that it should have. Called on libtorrent's thread.
void renew(shared& with, slot at, lt::entry& item, std::array<char, 64>& signature, std::int64_t& sequence,
           const std::string& salt) {
  const auto value = with.wanted(at);
  if (!value) return;
  const std::vector<std::byte> before = to_value(item);
  const bool is_full = sequence == std::numeric_limits<std::int64_t>::max();
  if (is_full || (!before.empty() && with.is_foreign(before))) {
    with.forget(at, false);
    return with.add(slot_taken{at});
  }
  item = std::string{reinterpret_cast<const char*>(value->data()), value->size()};
  sequence = std::max(sequence + 1, since_1970_us());
  std::vector<char> encoded;
  lt::bencode(std::back_inserter(encoded), item);
  const lt::dht::sequence_number number{sequence};
  const auto signed_with = lt::dht::sign_mutable_item(encoded, salt, number, with.keys.open, with.keys.secret);
  signature = signed_with.bytes;
  if (with.stored_here == nullptr) return;
  // Other nodes do not return this value to this one, so it answers for itself, too.
  with.stored_here->put_mutable_item(with.keys.target_of(at), encoded, signed_with, number, with.keys.open, salt,
                                     lt::address_v4::loopback());
}

std::string interfaces_of(const endpoint& listen) {
  const std::string port = ':' + std::to_string(listen.port());
  if (!listen.is_any()) return to_string(listen);
  // libtorrent leaves loopback out of the wildcard.
  return listen.is_v6() ? "[::]" + port + ",[::1]" + port : "0.0.0.0" + port + ",127.0.0.1" + port;
}

/// Settings for a table of artillery's nodes. All that would contact other hosts by itself is switched off.
lt::settings_pack settings_for(const endpoint& listen) {
  using pack = lt::settings_pack;
  pack made;
  made.set_str(pack::dht_bootstrap_nodes, "");
  made.set_str(pack::listen_interfaces, interfaces_of(listen));
  for (const int off :
       {pack::enable_lsd, pack::enable_upnp, pack::enable_natpmp, pack::enable_incoming_tcp, pack::enable_incoming_utp,
        pack::enable_outgoing_tcp, pack::enable_outgoing_utp,
        // Rules for the public network. They refuse nodes with private addresses, and several nodes behind one address.
        pack::dht_restrict_routing_ips, pack::dht_restrict_search_ips, pack::dht_prefer_verified_node_ids,
        pack::dht_enforce_node_id, pack::dht_ignore_dark_internet})
    made.set_bool(off, false);
  made.set_bool(pack::enable_dht, true);
  const auto reported = lt::alert_category::dht | lt::alert_category::dht_operation | lt::alert_category::status |
                        lt::alert_category::error;
  made.set_int(pack::alert_mask, static_cast<int>(static_cast<std::uint32_t>(reported)));
  made.set_int(pack::dht_max_fail_count, 2);           // a failed node delays each write until it is removed
  made.set_int(pack::dht_max_dht_items, 16'384);       // a value has at most 1000 bytes
  made.set_int(pack::dht_item_lifetime, 2 * 60 * 60);  // longer than any ttl
  made.set_int(pack::dht_upload_rate_limit, 100'000);  // bytes per second, for answers
  made.set_int(pack::dht_block_ratelimit, 500);        // messages per second of one address, which many nodes may share
  made.set_int(pack::dht_block_timeout, 10);
  return made;
}

endpoint from_libtorrent(const lt::address& address, std::uint16_t port) {
  const std::string host = address.to_string();
  return parse_endpoint((address.is_v6() ? '[' + host + ']' : host) + ':' + std::to_string(port)).value_or(endpoint{});
}

/// Encodes a request (BEP 5) of a sender that other nodes must not take for a node of the table (BEP 43).
std::string request_of(const char* name, const std::string& transaction, lt::entry arguments) {
  arguments["id"] = std::string(20, 'g');
  lt::entry request;
  request["y"] = "q";
  request["q"] = name;
  request["t"] = transaction;
  request["ro"] = 1;
  request["a"] = std::move(arguments);
  std::string encoded;
  lt::bencode(std::back_inserter(encoded), request);
  return encoded;
}

/// A goodbye that waits for the answers of nodes.
struct open_goodbye {
  slot at = 0;
  time_point ends;
  std::set<endpoint> answered = {};
};

/// Translates a message of libtorrent, if it is of interest.
std::optional<report> translate(const lt::alert& what, const cluster_keys& keys) {
  if (const auto* peers = lt::alert_cast<lt::dht_get_peers_reply_alert>(&what);
      peers && peers->info_hash == keys.index) {
    slots_listed found;
    for (const auto& peer : peers->peers())
      if (peer.port() != 0) found.all.push_back(peer.port());
    return found;
  }
  if (const auto* item = lt::alert_cast<lt::dht_mutable_item_alert>(&what)) {
    const auto at = slot_of(item->salt);
    if (at && item->item.type() == lt::entry::string_t) return value_read{*at, item->seq, to_value(item->item)};
  }
  if (const auto* put = lt::alert_cast<lt::dht_put_alert>(&what)) {
    if (const auto at = slot_of(put->salt)) return value_written{*at, put->num_success};
  }
  if (const auto* stats = lt::alert_cast<lt::session_stats_alert>(&what)) {
    // The sum over all addresses of this machine, each of which is a node of its own.
    const int nodes = lt::find_metric_idx("dht.dht_nodes");
    if (nodes >= 0) return nodes_counted{static_cast<std::size_t>(stats->counters()[nodes])};
  }
  if (lt::alert_cast<lt::dht_bootstrap_alert>(&what)) return started{};
  if (const auto* good = lt::alert_cast<lt::listen_succeeded_alert>(&what);
      good && good->socket_type == lt::socket_type_t::utp)
    return listening{from_libtorrent(good->address, static_cast<std::uint16_t>(good->port))};
  if (const auto* bad = lt::alert_cast<lt::listen_failed_alert>(&what)) return cannot_listen{bad->error.message()};
  return std::nullopt;
}

}  // namespace

struct table::state {
  explicit state(const options& with) : common{std::make_shared<shared>(with)}, port{with.listen.port()} {
    lt::session_params params{settings_for(with.listen), {}};
    params.disk_io_constructor = lt::disabled_disk_io_constructor;
    params.dht_storage_constructor = [common = common](const lt::settings_interface& settings) {
      return std::make_unique<watched_storage>(settings, common);
    };
    artillery::detail::with_blocked_signals([&] { session.emplace(std::move(params)); });
    session->set_alert_notify([common = common] { common->ring(); });
  }

  std::shared_ptr<shared> common;
  std::uint16_t port;
  std::map<std::string, open_goodbye> goodbyes;  ///< by transaction id
  std::optional<lt::session> session;
};

table::table(const options& with) : state_{std::make_unique<state>(with)} {}

table::~table() = default;

int table::descriptor() const noexcept {
  return state_->common->descriptor();
}

std::vector<report> table::take_reports() {
  std::vector<report> all = state_->common->take();
  std::vector<lt::alert*> alerts;
  state_->session->pop_alerts(&alerts);
  for (const lt::alert* one : alerts) {
    auto made = translate(*one, state_->common->keys);
    if (!made) continue;
    if (const auto* written = std::get_if<value_written>(&*made)) state_->common->forget(written->at, true);
    all.push_back(std::move(*made));
  }
  return all;
}

void table::join(const endpoint& node) {
  std::string host = to_string(node.with_port(0));
  host.resize(host.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  state_->session->add_dht_node({host, node.port()});
}

void table::listen_on_both_families() {
  lt::settings_pack changed;
  changed.set_str(lt::settings_pack::listen_interfaces, interfaces_of(endpoint::v4(0, 0, 0, 0, state_->port)) + ',' +
                                                            interfaces_of(endpoint::v6({}, state_->port)));
  state_->session->apply_settings(std::move(changed));
}

void table::follow_addresses() {
  state_->session->reopen_network_sockets({});
}

void table::count_nodes() {
  state_->session->post_session_stats();
}

void table::list_slots() {
  state_->session->dht_get_peers(state_->common->keys.index);
}

void table::read(slot at) {
  state_->session->dht_get_item(state_->common->keys.open.bytes, salt_of(at));
}

void table::write(slot at, std::vector<std::byte> value) {
  const bool is_listed = !value.empty();
  state_->common->want(at, std::move(value));
  state_->session->dht_put_item(
      state_->common->keys.open.bytes,
      [with = state_->common, at](lt::entry& item, std::array<char, 64>& signature, std::int64_t& sequence,
                                  const std::string& salt) { renew(*with, at, item, signature, sequence, salt); },
      salt_of(at));
  if (is_listed) state_->session->dht_announce(state_->common->keys.index, at);
}

std::vector<endpoint> table::nodes() const {
  const lt::dht::dht_state known = state_->session->session_state(lt::session::save_dht_state).dht_state;
  std::set<endpoint> all;
  for (const auto* family : {&known.nodes, &known.nodes6})
    for (const auto& node : *family)
      if (all.size() < goodbye_nodes_max) all.insert(from_libtorrent(node.address(), node.port()));
  return {all.begin(), all.end()};
}

std::string table::begin_goodbye(slot at) {
  const time_point now = clock::now();
  std::erase_if(state_->goodbyes, [&](const auto& one) { return one.second.ends <= now; });
  const std::string transaction = std::to_string(detail::entropy());
  state_->goodbyes[transaction] = {at, now + goodbye_timeout};
  lt::entry arguments;
  arguments["target"] = state_->common->keys.target_of(at).to_string();
  return request_of("get", transaction, std::move(arguments));
}

std::string table::finish_goodbye(const endpoint& from, bytes_view answer) {
  lt::error_code error;
  const lt::bdecode_node message =
      lt::bdecode({reinterpret_cast<const char*>(answer.data()), static_cast<std::ptrdiff_t>(answer.size())}, error);
  if (error || message.type() != lt::bdecode_node::dict_t) return {};
  const lt::bdecode_node result = message.dict_find_dict("r");
  const auto waiting = state_->goodbyes.find(std::string{message.dict_find_string_value("t")});
  if (!result || waiting == state_->goodbyes.end()) return {};
  open_goodbye& goodbye = waiting->second;
  if (goodbye.ends <= clock::now() || goodbye.answered.size() >= goodbye_nodes_max) return {};
  if (!goodbye.answered.insert(from).second) return {};
  const std::string before{result.dict_find_string_value("v")};
  const std::int64_t stored = result.dict_find_int_value("seq", 0);
  if (stored == std::numeric_limits<std::int64_t>::max()) return {};
  if (!before.empty() && state_->common->is_foreign(as_bytes(before))) return {};

  const cluster_keys& keys = state_->common->keys;
  const std::string salt = salt_of(goodbye.at);
  const lt::dht::sequence_number sequence{std::max(stored + 1, since_1970_us())};
  const std::string empty_item = "0:";
  const auto signature = lt::dht::sign_mutable_item(empty_item, salt, sequence, keys.open, keys.secret);
  lt::entry arguments;
  arguments["token"] = std::string{result.dict_find_string_value("token")};
  arguments["v"] = std::string{};
  arguments["seq"] = sequence.value;
  arguments["salt"] = salt;
  arguments["k"] = std::string{keys.open.bytes.begin(), keys.open.bytes.end()};
  arguments["sig"] = std::string{signature.bytes.begin(), signature.bytes.end()};
  return request_of("put", "p", std::move(arguments));
}

}  // namespace artillery::discovery::dht
