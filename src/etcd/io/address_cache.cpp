#include "etcd/io/address_cache.hpp"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <netdb.h>

#include <array>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/threads.hpp"

namespace artillery::etcd {

namespace {

std::string part_of_url(const std::string& url, CURLUPart which) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed{curl_url(), curl_url_cleanup};
  char* text = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), which, &text, CURLU_DEFAULT_PORT) != CURLUE_OK)
    return {};
  const std::unique_ptr<char, decltype(&curl_free)> owned{text, curl_free};
  return text;
}

bool is_host_name(const std::string& text) noexcept {
  in_addr ignored{};
  return !text.empty() && !text.starts_with('[') && ::inet_pton(AF_INET, text.c_str(), &ignored) != 1;
}

}  // namespace

struct address_cache::host {
  std::string url_prefix;
  std::string name;
  std::string port;

  std::mutex mutex;  // guards the members below
  std::string addresses;
  time_point asked_at = time_point::min();
  bool is_asking = false;
};

std::optional<std::string> address_cache::ask_system(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &first);
  if (error == EAI_NONAME) return std::string{};
  if (error != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned{first, ::freeaddrinfo};
  std::string all;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0)
      continue;
    const std::string address = text.data();
    if (address.find('%') != std::string::npos) continue;  // libcurl's list has no scopes
    all.append(all.empty() ? "" : ",").append(each->ai_family == AF_INET6 ? '[' + address + ']' : address);
  }
  return all;
}

address_cache::address_cache(const std::vector<std::string>& endpoints, resolver look_up)
    : look_up_{std::move(look_up)} {
  for (const std::string& url : endpoints) {
    auto added = std::make_shared<host>();
    added->url_prefix = url + '/';
    added->name = part_of_url(url, CURLUPART_HOST);
    added->port = part_of_url(url, CURLUPART_PORT);
    if (is_host_name(added->name)) hosts_.push_back(std::move(added));
  }
}

address_cache::answer address_cache::find(const std::string& url, time_point now) {
  answer found;
  for (const std::shared_ptr<host>& each : hosts_) {
    const std::scoped_lock lock{each->mutex};
    if (!each->is_asking && each->asked_at + refresh_after <= now) refresh(each, now);
    if (!url.starts_with(each->url_prefix)) continue;
    // With the plus, libcurl forgets an entry that is not given again.
    if (!each->addresses.empty()) found.entry = '+' + each->name + ':' + each->port + ':' + each->addresses;
    found.is_late = found.entry.empty() && each->is_asking && each->asked_at + late_after <= now;
  }
  return found;
}

/// The host's mutex is locked. The thread is detached, so that no destructor waits for a name server.
void address_cache::refresh(const std::shared_ptr<host>& which, time_point now) const {
  which->asked_at = now;
  try {
    detail::start_thread("artillery-dns", [which, look_up = look_up_] {
      std::optional<std::string> addresses = look_up(which->name);
      const std::scoped_lock lock{which->mutex};
      if (addresses) which->addresses = *std::move(addresses);
      which->is_asking = false;
    }).detach();
    which->is_asking = true;
  } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): it is tried again after `refresh_after`
  }
}

}  // namespace artillery::etcd
