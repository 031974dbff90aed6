#include "net/datagram/datagram_gate.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string_view>

#include "base/codec/sealed_datagram.hpp"
#include "base/metrics.hpp"
#include "net/driver.hpp"

namespace artillery::net {
namespace {

/// A problem that did not occur for this long is over. The next one is logged again.
constexpr duration problem_over_after = std::chrono::minutes{10};
/// Shortest time between two notices to nodes with other keys.
constexpr duration notices_apart = std::chrono::milliseconds{100};
/// Likewise for broadcasts and multicasts, which many nodes answer.
constexpr duration group_notices_apart = std::chrono::seconds{1};

constexpr std::array<std::string_view, 9> refusal_names{"malformed",  "unencrypted",  "unknown_key",
                                                        "forged",     "unrecognised", "replayed",
                                                        "wrong_time", "over_limit",   "other_receiver"};

guard_time present() {
  return {clock::now(), std::chrono::system_clock::now().time_since_epoch()};
}

/// Number for datagrams that are not answered.
constexpr std::uint64_t no_port = ~std::uint64_t{0};

/// Returns the address of a peer. The port from which a node sends to groups changes with each start.
endpoint lasting_address_of(const connection& peer) {
  const endpoint at = peer.peer.without_scope();
  return peer.number == no_port ? at.with_port(0) : at;
}

}  // namespace

/// Encrypts what the core sends.
class datagram_gate::guarded_port final : public datagram_port {
public:
  guarded_port(datagram_gate& gate, std::shared_ptr<datagram_port> inner) : gate_{gate}, inner_{std::move(inner)} {}

  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    if (to.peer.without_scope() == gate_.group_)
      gate_.send_to_group(*inner_, to, header, body);
    else
      gate_.send_from_core(to, header, body);
  }
  void close() noexcept override { inner_->close(); }

private:
  datagram_gate& gate_;
  std::shared_ptr<datagram_port> inner_;
};

datagram_gate::datagram_gate(driver_base& driver, const strand& executor, std::shared_ptr<cluster_keys> keys,
                             const std::string& purpose)
    : driver_{driver},
      keys_{std::move(keys)},
      purpose_{purpose},
      timer_{executor},
      problems_{problem_over_after},
      strangers_{problem_over_after} {}

datagram_gate::~datagram_gate() = default;

void datagram_gate::close() noexcept {
  timer_.cancel();
}

std::shared_ptr<datagram_port> datagram_gate::guard(std::uint64_t number, std::shared_ptr<datagram_port> inner) {
  ports_.insert_or_assign(number, inner);
  if (keys_ == nullptr) return inner;
  return std::make_shared<guarded_port>(*this, std::move(inner));
}

// --- datagrams ---

/// Runs a function of the guard. The datagram is lost if the system lacks memory or random bytes, or if there are only
/// certificates, which protect no datagrams.
template <class Function>
void datagram_gate::use_guard(Function&& function) {
  try {
    if (guard_ == nullptr) guard_ = keys_->guard_datagrams(purpose_);
    function();
  } catch (const std::exception& failed) {
    if (problems_.is_news({endpoint{}, problem::no_resources}, clock::now()))
      driver_.log(log_level::error, "datagrams are lost, since they cannot be encrypted or decrypted: " +
                                        std::string{failed.what()} + ". The next ones are tried again");
  }
  by_ = nullptr;
  arrived_ = nullptr;
}

void datagram_gate::send_from_core(const connection& to, bytes_view header, std::span<const bytes> body) {
  use_guard([&] { guard_->send(to, header, body, present(), *this); });
  arm_timer();
}

void datagram_gate::send_to_group(datagram_port& by, const connection& to, bytes_view header,
                                  std::span<const bytes> body) {
  if (keys_ == nullptr) return by.send(to, header, body);
  by_ = &by;
  use_guard([&] { guard_->send_to_group(to, header, body, present(), *this); });
}

std::optional<bytes> datagram_gate::open(connection& from, const bytes& datagram) {
  if (keys_ == nullptr && !detail::take_sealed_header(datagram)) return datagram;
  if (!is_for_guard(from, datagram)) return std::nullopt;
  arrived_ = &datagram;
  use_guard([&] { guard_->receive(from, datagram, present(), *this); });
  arm_timer();
  from.certified = sender_;
  return std::exchange(opened_, std::nullopt);
}

std::optional<bytes> datagram_gate::open_from_group(datagram_port& by, const endpoint& sender, const bytes& datagram) {
  const connection from = connection::datagram(sender, no_port);
  if (keys_ == nullptr && !detail::take_sealed_header(datagram)) return datagram;
  by_ = &by;
  if (!is_for_guard(from, datagram)) {
    by_ = nullptr;
    return std::nullopt;
  }
  arrived_ = &datagram;
  use_guard([&] { guard_->receive_from_group(from, datagram, present(), *this); });
  return std::exchange(opened_, std::nullopt);
}

/// Handles encrypted datagrams that arrive without a key here, and notices of nodes that have another one.
bool datagram_gate::is_for_guard(const connection& from, const bytes& datagram) {
  const auto header = detail::take_sealed_header(datagram);
  const bool is_notice = header && header->kind == detail::sealed_kind::other_key;
  if (keys_ != nullptr && !is_notice) return true;
  if (keys_ == nullptr) {
    encrypted_.fetch_add(1, std::memory_order_relaxed);
    report(from, problem::no_key_here, header->key);
    if (!is_notice) notify(from, 0);
  } else if (header->key == 0) {
    report(from, problem::peer_without_key);
  } else if (!has_key(header->key)) {  // otherwise the guard tries that key, too
    report(from, problem::other_key, header->key);
  }
  return false;
}

bool datagram_gate::has_key(std::uint8_t id) const {
  const std::vector<key_status> all = keys_->list();
  return std::any_of(all.begin(), all.end(), [id](const key_status& one) { return one.id == id; });
}

void datagram_gate::arm_timer() {
  const auto due = guard_ == nullptr ? std::nullopt : guard_->next_deadline();
  if (!due || (armed_for_ && *armed_for_ <= *due)) return;
  armed_for_ = due;
  timer_.expires_after(std::chrono::ceil<std::chrono::microseconds>(std::max(*due - clock::now(), duration{})));
  timer_.async_wait([this, weak = driver_.weak_from_this()](std::error_code error) {
    const auto alive = weak.lock();
    if (error || alive == nullptr || !driver_.running()) return;
    armed_for_.reset();
    use_guard([&] { guard_->expire(present(), *this); });
    arm_timer();
  });
}

// --- what the guards cause ---

void datagram_gate::send(const connection& to, bytes_view datagram) {
  if (by_ != nullptr) return by_->send(to, datagram, {});
  if (const auto port = ports_.find(to.number); port != ports_.end()) port->second->send(to, datagram, {});
}

void datagram_gate::deliver(const connection& from, const bytes& message) {
  if (from.number != no_port) apart_.end(from.peer.without_scope());  // other programs there may send to groups, too
  opened_ = message;
  sender_ = from.certified;
}

void datagram_gate::refuse(const connection& from, datagram_refusal why) {
  refused_[static_cast<std::size_t>(why)].fetch_add(1, std::memory_order_relaxed);
  switch (why) {
    case datagram_refusal::unencrypted: report(from, problem::peer_without_key); break;
    case datagram_refusal::unknown_key: report(from, problem::other_key, key_of_arrived()); break;
    case datagram_refusal::forged: return report(from, problem::changed);
    case datagram_refusal::wrong_time: return report(from, problem::wrong_time);
    default: return;
  }
  notify(from, keys_->list().front().id);
}

/// Lets the peer know that this node has another key, or none, so that it can log that, too.
void datagram_gate::notify(const connection& peer, std::uint8_t own_key) {
  const time_point now = clock::now();
  const auto port = ports_.find(peer.number);
  datagram_port* const by = by_ != nullptr || port == ports_.end() ? by_ : port->second.get();
  if (by == nullptr || now - notified_ < (by_ != nullptr ? group_notices_apart : notices_apart)) return;
  notified_ = now;
  by->send(peer, detail::other_key_notice(own_key), {});
}

/// Returns the id of the key with which the present datagram is encrypted.
std::uint8_t datagram_gate::key_of_arrived() const {
  const auto header = arrived_ == nullptr ? std::nullopt : detail::take_sealed_header(*arrived_);
  return header ? header->key : std::uint8_t{0};
}

/// Logs a problem with a peer once for as long as it lasts. `key`: the one that the peer uses, for `other_key`.
void datagram_gate::report(const connection& with, problem what, std::uint8_t key) {
  const bool is_stranger =
      what == problem::peer_without_key || what == problem::other_key || what == problem::no_key_here;
  const endpoint who = lasting_address_of(with);
  if (is_stranger) apart_.note(who, key, clock::now());
  const bool is_news = is_stranger ? is_news_about(with.peer) : problems_.is_news({who, what}, clock::now());
  if (is_news) driver_.log(log_level::warning, explain(with.peer, what, key));
}

std::string datagram_gate::explain(const endpoint& peer, problem what, std::uint8_t key) const {
  const std::string node = "the node at " + to_string(peer);
  switch (what) {
    case problem::peer_without_key:
      return node +
             " has no key, so it and this node drop each other's messages: if it belongs to this cluster, give "
             "it the cluster's key";
    case problem::other_key:
      return node + " uses the key " + key_id_text(key) +
             ", which this node does not have, so messages under that key are dropped: if it belongs to this cluster, "
             "but does not join it, give both the same key";
    case problem::no_key_here:
      return node +
             " encrypts its messages, but this node has no key, so they drop each other's messages: if this "
             "node belongs to that cluster, give it the cluster's key";
    case problem::changed:
      return "messages from " + to_string(peer) +
             " are dropped, since they do not open with the key that they name: somebody has changed them on the way, "
             "or sends them without having the key";
    case problem::wrong_time:
    case problem::no_resources: break;
  }
  const auto header = arrived_ == nullptr ? std::nullopt : detail::take_sealed_header(*arrived_);
  const duration there{static_cast<duration::rep>(header ? header->counter : 0)};
  const auto apart = std::chrono::abs(there - present().since_1970) / std::chrono::seconds{1};
  return "broadcasts from " + to_string(peer) + " are dropped, since its clock and this node's differ by " +
         std::to_string(apart) + " seconds: correct the clocks, for example with NTP. At most 60 seconds are allowed";
}

std::vector<key_mismatch> datagram_gate::mismatches() const {
  std::vector<key_mismatch> all = apart_.present(clock::now());
  // A key may have been installed here since.
  std::erase_if(all, [this](const key_mismatch& one) { return keys_ != nullptr && has_key(one.key); });
  const auto is_local = [](const key_mismatch& one) { return one.at.is_link_local(); };
  if (!std::all_of(all.begin(), all.end(), is_local)) std::erase_if(all, is_local);  // most hosts have both
  return all;
}

void datagram_gate::visit_metrics(const std::string& component, const metric_sink& visit) const {
  const std::string name = component + ".datagrams_refused";
  const auto refused = [&](std::string_view reason, const std::atomic<std::uint64_t>& count) {
    visit({name, metric_kind::counter, count.load(std::memory_order_relaxed),
           "Datagrams dropped because of their encryption, by reason", "reason", reason});
  };
  for (std::size_t i = 0; i < refused_.size(); ++i) refused(refusal_names[i], refused_[i]);
  refused("no_key_here", encrypted_);
}

}  // namespace artillery::net
