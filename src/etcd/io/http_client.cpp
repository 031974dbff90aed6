#include "etcd/io/http_client.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>

namespace artillery::etcd {

namespace {

constexpr std::size_t body_size_max = std::size_t{16} << 20U;
constexpr long idle_connections_max = 32;
constexpr long address_cache_seconds = address_cache::refresh_after.count();
constexpr long ca_cache_seconds = 60;

long whole_milliseconds(duration time) noexcept {
  const duration bounded = std::clamp<duration>(time, duration{0}, std::chrono::hours{1});
  return std::chrono::ceil<std::chrono::milliseconds>(bounded).count();
}

std::size_t append_to_body(char* data, std::size_t /*one*/, std::size_t size, void* into) {
  std::string& body = *static_cast<std::string*>(into);
  if (body.size() + size > body_size_max) return 0;
  body.append(data, size);
  return size;
}

int note_sending(void* was_sent, char* /*remote*/, char* /*local*/, int /*remote_port*/, int /*local_port*/) {
  *static_cast<bool*>(was_sent) = true;
  return CURL_PREREQFUNC_OK;
}

/// libcurl would let child processes inherit it.
curl_socket_t open_private_socket(void* /*unused*/, curlsocktype /*purpose*/, curl_sockaddr* address) {
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/// Returns the fault and its details. libcurl's own text is left out where it has a duration, or varies by chance.
std::pair<http_fault, std::string> fault_of(CURLcode code, const std::string& text, CURL* handle) {
  // With TLS 1.3, the server's alert arrives after the handshake.
  const std::size_t alert = text.find("alert ");
  if (alert != std::string::npos &&
      (text.find("certificate", alert) != std::string::npos || text.find("unknown ca", alert) != std::string::npos))
    return {http_fault::rejected_client, text.substr(alert, text.find(',', alert) - alert)};
  long number = 0;
  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST: return {http_fault::unknown_host, {}};
    case CURLE_COULDNT_CONNECT:
      curl_easy_getinfo(handle, CURLINFO_OS_ERRNO, &number);
      return {http_fault::unreachable, number == 0 ? "" : std::generic_category().message(static_cast<int>(number))};
    case CURLE_OPERATION_TIMEDOUT: return {http_fault::no_answer, {}};
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR: return {http_fault::broken, {}};
    case CURLE_SSL_CONNECT_ERROR: return {http_fault::handshake, text};
    case CURLE_PEER_FAILED_VERIFICATION: return {http_fault::untrusted_server, text};
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_BAD_FUNCTION_ARGUMENT: return {http_fault::unusable_file, text};  // newer releases report a bad key so
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY: return {http_fault::not_http, {}};
    case CURLE_WRITE_ERROR: return {http_fault::too_large, {}};
    default: return {http_fault::local, curl_easy_strerror(code)};
  }
}

}  // namespace

struct http_client::transfer {
  http_request request;
  http_result result;
  std::array<char, CURL_ERROR_SIZE> error_text{};
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> addresses{nullptr, curl_slist_free_all};
  std::unique_ptr<CURL, void (*)(CURL*)> handle{curl_easy_init(), curl_easy_cleanup};
};

http_client::http_client(config settings) : settings_{std::move(settings)} {
  // It is never undone, since other parts of the program may use libcurl or OpenSSL.
  if (curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK) multi_.reset(curl_multi_init());
  // With `hasleader`, a member without a leader refuses a request at once. `Expect` would cost a round trip.
  headers_.reset(curl_slist_append(nullptr, "Content-Type: application/json"));
  if (multi_ == nullptr || headers_ == nullptr ||
      curl_slist_append(headers_.get(), "Grpc-Metadata-hasleader: true") == nullptr ||
      curl_slist_append(headers_.get(), "Expect:") == nullptr || curl_multi_wakeup(multi_.get()) != CURLM_OK) {
    throw std::system_error{std::make_error_code(std::errc::resource_unavailable_try_again),
                            "libcurl cannot start; check the limits of memory and open files"};
  }
  curl_multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS, idle_connections_max);
#if LIBCURL_VERSION_NUM >= 0x081400
  curl_multi_setopt(multi_.get(), CURLMOPT_QUICK_EXIT, 1L);  // otherwise the destructor waits for a name server
#endif
}

http_client::~http_client() {
  while (!transfers_.empty()) cancel(transfers_.begin()->first);
}

CURLcode http_client::configure(transfer& which) const {
  CURLcode code = which.handle == nullptr ? CURLE_OUT_OF_MEMORY : CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(which.handle.get(), option, value);
  };
  const http_request& request = which.request;
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PROXY, "");                                               // not even one from the environment
  set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));  // requests share no connection that may hang
  set(CURLOPT_HTTPHEADER, headers_.get());
  if (!request.body.empty()) set(CURLOPT_POSTFIELDS, request.body.c_str());
  // libcurl repeats a request if a connection breaks that it has used before.
  set(CURLOPT_FRESH_CONNECT, request.is_sent_once ? 1L : 0L);
  set(CURLOPT_FORBID_REUSE, request.is_sent_once ? 1L : 0L);
  set(CURLOPT_CONNECTTIMEOUT_MS, whole_milliseconds(request.connect_timeout));
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // otherwise `cancel` waits for a name server
  set(CURLOPT_DNS_CACHE_TIMEOUT, address_cache_seconds);
  set(CURLOPT_RESOLVE, which.addresses.get());  // without any, libcurl looks the name up
  set(CURLOPT_OPENSOCKETFUNCTION, &open_private_socket);

  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!settings_.ca_file.empty()) {
    set(CURLOPT_CAINFO, settings_.ca_file.c_str());
    // The system's authorities are not trusted besides. Only some TLS libraries have these two options.
    curl_easy_setopt(which.handle.get(), CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    curl_easy_setopt(which.handle.get(), CURLOPT_CA_CACHE_TIMEOUT, ca_cache_seconds);
  }
  if (!settings_.cert_file.empty()) {
    set(CURLOPT_SSLCERT, settings_.cert_file.c_str());
    set(CURLOPT_SSLKEY, settings_.key_file.c_str());
    set(CURLOPT_KEYPASSWD, "");  // OpenSSL would ask at the terminal
  }

  set(CURLOPT_PRIVATE, &which);
  set(CURLOPT_ERRORBUFFER, which.error_text.data());
  set(CURLOPT_PREREQFUNCTION, &note_sending);
  set(CURLOPT_PREREQDATA, &which.result.was_sent);
  set(CURLOPT_WRITEFUNCTION, &append_to_body);
  set(CURLOPT_WRITEDATA, &which.result.body);
  return code;
}

void http_client::start(http_request request) {
  const request_id id = request.id;
  const address_cache::answer known = addresses_.find(request.url, clock::now());
  if (known.is_late) return ended_.push_back({.id = id, .fault = http_fault::late_lookup, .was_sent = false});
  auto added = std::make_unique<transfer>();
  if (!known.entry.empty()) added->addresses.reset(curl_slist_append(nullptr, known.entry.c_str()));
  added->request = std::move(request);
  added->result = {.id = id, .was_sent = false};
  CURLcode code = configure(*added);
  if (code == CURLE_OK && curl_multi_add_handle(multi_.get(), added->handle.get()) != CURLM_OK)
    code = CURLE_FAILED_INIT;
  if (code == CURLE_OK) {
    transfers_[id] = std::move(added);
  } else {
    ended_.push_back({.id = id, .fault = http_fault::local, .was_sent = false, .body = curl_easy_strerror(code)});
  }
}

void http_client::cancel(request_id id) {
  const auto ended = transfers_.extract(id);
  if (!ended.empty()) curl_multi_remove_handle(multi_.get(), ended.mapped()->handle.get());
}

std::vector<http_result> http_client::wait(duration timeout) {
  // If these two fail, the requests stay open, and their calls time out.
  int count = 0;
  curl_multi_poll(multi_.get(), nullptr, 0, ended_.empty() ? static_cast<int>(whole_milliseconds(timeout)) : 0,
                  nullptr);
  curl_multi_perform(multi_.get(), &count);
  while (const CURLMsg* const message = curl_multi_info_read(multi_.get(), &count)) {
    void* owner = nullptr;
    long status = 0;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &owner);
    curl_easy_getinfo(message->easy_handle, CURLINFO_RESPONSE_CODE, &status);
    transfer& which = *static_cast<transfer*>(owner);
    http_result& result = ended_.emplace_back(std::move(which.result));
    result.status = static_cast<int>(status);
    if (const CURLcode code = message->data.result; code != CURLE_OK)
      std::tie(result.fault, result.body) = fault_of(code, which.error_text.data(), message->easy_handle);
    cancel(result.id);
  }
  return std::exchange(ended_, {});
}

void http_client::wake() noexcept {
  curl_multi_wakeup(multi_.get());
}

}  // namespace artillery::etcd
