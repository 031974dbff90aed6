#include "membership/io/named_seeds.hpp"

#include <algorithm>
#include <asio/bind_executor.hpp>
#include <utility>

#include "artillery/membership/types.hpp"
#include "net/detached_calls.hpp"

namespace artillery::membership {

std::optional<net::host_name> parse_seed_name(std::string_view text) {
  return net::parse_host_name(text, config::default_port);
}

named_seeds::named_seeds(const net::strand& on, duration retry, duration retry_max, hooks calls)
    : strand_{on}, retry_{retry}, retry_max_{retry_max}, calls_{std::move(calls)} {}

bool named_seeds::add(net::host_name name, std::size_t max) {
  const auto known =
      std::find_if(entries_.begin(), entries_.end(), [&](const auto& each) { return each->name == name; });
  if (known == entries_.end() && entries_.size() >= max) return false;
  const auto which = known == entries_.end() ? std::make_shared<entry>(strand_, std::move(name)) : *known;
  if (known == entries_.end()) {
    entries_.push_back(which);
    calls_.resolving(true);
  }
  which->wait = retry_;
  if (!which->is_pending) look_up(which);
  return true;
}

void named_seeds::stop() {
  is_stopped_ = true;
  for (const auto& each : entries_) each->timer.cancel();
  entries_.clear();
}

std::string named_seeds::name_of(const endpoint& at) const {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const auto& each) {
    return std::find(each->addresses.begin(), each->addresses.end(), at) != each->addresses.end();
  });
  return found == entries_.end() ? std::string{} : (*found)->name.host;
}

std::vector<std::string> named_seeds::unresolved() const {
  std::vector<std::string> hosts;
  for (const auto& each : entries_) {
    if (each->addresses.empty()) hosts.push_back(each->name.host);
  }
  return hosts;
}

/// The look-up has a thread of its own, which the resolver of Asio would join: a program could not end before the name
/// servers have timed out.
void named_seeds::look_up(const std::shared_ptr<entry>& which) {
  which->timer.cancel();
  which->is_pending = true;
  const auto result = std::make_shared<net::host_addresses>();
  result->error = std::make_error_code(std::errc::not_enough_memory);  // if the look-up throws an exception
  const bool asks_ttl = !which->addresses.empty();                     // the first addresses are used at once
  const std::error_code refused = net::detached_calls::run_lookup(
      strand_, [result, name = which->name, asks_ttl, call = calls_.look_up] { *result = call(name, asks_ttl); },
      [weak = weak_from_this(), which, result] {
        if (const auto self = weak.lock()) self->looked_up(which, *result);
      });
  if (refused) looked_up(which, {.all = {}, .error = refused, .ttl = {}});
}

void named_seeds::looked_up(const std::shared_ptr<entry>& which, const net::host_addresses& result) {
  if (is_stopped_) return;
  which->is_pending = false;
  const auto is_new = [](const auto& each) { return each->addresses.empty() && !each->has_failed; };
  const bool was_new = is_new(which);
  const bool failed = result.all.empty();
  if (!failed) which->addresses = result.all;
  for (const endpoint& at : which->addresses) calls_.found(at);
  if (failed && !which->has_failed) calls_.failed(which->name.host, result.error);
  which->has_failed = failed;
  which->ttl = result.is_answered() ? result.ttl : duration::max();
  if (was_new && std::ranges::none_of(entries_, is_new)) calls_.resolving(false);
  rest(which);
}

/// A member at the old address proves nothing: it may have taken over the address of a seed that has moved.
void named_seeds::rest(const std::shared_ptr<entry>& which) {
  const duration until_outdated = calls_.is_alone() ? std::max(which->ttl, retry_) : duration::max();
  which->timer.expires_after(std::min(which->wait, until_outdated));
  which->wait = std::min(2 * which->wait, std::max(retry_, retry_max_ / 2));
  which->timer.async_wait(asio::bind_executor(strand_, [weak = weak_from_this(), which](std::error_code error) {
    const auto self = weak.lock();
    if (error || self == nullptr || self->is_stopped_ || which->is_pending) return;
    self->look_up(which);
  }));
}

}  // namespace artillery::membership
