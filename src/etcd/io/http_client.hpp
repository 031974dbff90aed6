#pragma once

#include <curl/curl.h>

#include <map>
#include <memory>
#include <vector>

#include "artillery/etcd.hpp"
#include "etcd/http.hpp"
#include "etcd/io/address_cache.hpp"

namespace artillery::etcd {

/// Runs any number of requests at a time with libcurl, each on a connection of its own. Only `wait` blocks.
/// Thread safety: `wake` may be called from any thread, all other functions from one at a time.
class http_client {
public:
  /// Throws `std::system_error`.
  explicit http_client(config settings);
  http_client(const http_client&) = delete;
  http_client& operator=(const http_client&) = delete;
  ~http_client();

  void start(http_request request);
  /// The request gets no result. Does nothing if it has ended.
  void cancel(request_id id);
  /// Waits until something happens, `wake` is called, or `timeout` has passed. Returns the requests that have ended.
  [[nodiscard]] std::vector<http_result> wait(duration timeout);
  void wake() noexcept;

private:
  struct transfer;

  [[nodiscard]] CURLcode configure(transfer& which) const;

  const config settings_;
  address_cache addresses_{settings_.endpoints};
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{nullptr, curl_slist_free_all};
  std::unique_ptr<CURLM, CURLMcode (*)(CURLM*)> multi_{nullptr, curl_multi_cleanup};
  std::map<request_id, std::unique_ptr<transfer>> transfers_;
  std::vector<http_result> ended_;
};

}  // namespace artillery::etcd
