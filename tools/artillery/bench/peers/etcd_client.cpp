#include "bench/peers/etcd_client.hpp"

#include <utility>

#include "bench/peers/etcd_api.hpp"
#include "bench/peers/protobuf.hpp"

namespace tool::bench {
namespace {

class etcd_client final : public client {
public:
  etcd_client(etcd_channels channels, const run_scope& scope, etcd_reads reads)
      : channels_{std::move(channels)}, prefix_end_{scope.prefix}, reads_{reads} {
    ++prefix_end_.back();
  }

  void read(std::string_view key, reply_handler& then) override {
    request_.bytes(etcd_api::request_key, key);
    send_range(then);
  }

  void insert(std::string_view key, std::string_view value, reply_handler& then) override { update(key, value, then); }

  void update(std::string_view key, std::string_view value, reply_handler& then) override {
    request_.bytes(etcd_api::request_key, key).bytes(etcd_api::put_value, value);
    send_write(etcd_api::put, then);
  }

  void scan(std::string_view first, std::size_t count, reply_handler& then) override {
    request_.bytes(etcd_api::request_key, first).bytes(etcd_api::range_end, prefix_end_);
    request_.number(etcd_api::range_limit, count);
    send_range(then);
  }

  void erase(std::string_view key, reply_handler& then) override {
    request_.bytes(etcd_api::request_key, key);
    send_write(etcd_api::delete_range, then);
  }

private:
  void send_range(reply_handler& then) {
    if (reads_ == etcd_reads::serializable) request_.number(etcd_api::range_serializable, 1);
    channels_.reads->call(etcd_api::range, request_.take(), [&then](const grpc_reply& reply) {
      if (!reply.error.empty()) return then.failed(explain_etcd_error(reply));
      const auto records = protobuf::find(reply.message, etcd_api::range_kvs);
      if (!records) return then.failed("the response to Range is malformed: check that --target names etcd");
      then.succeeded(records->count);
    });
  }

  void send_write(std::string_view method, reply_handler& then) {
    channels_.writes->call(method, request_.take(), [&then](const grpc_reply& reply) {
      if (!reply.error.empty()) return then.failed(explain_etcd_error(reply));
      then.succeeded(0);
    });
  }

  etcd_channels channels_;
  std::string prefix_end_;  ///< the first key after those with the run's prefix
  etcd_reads reads_;
  protobuf::writer request_;
};

}  // namespace

std::unique_ptr<client> make_etcd_client(etcd_channels channels, const run_scope& scope, etcd_reads reads) {
  return std::make_unique<etcd_client>(std::move(channels), scope, reads);
}

std::string explain_etcd_error(const grpc_reply& reply) {
  const std::string error{reply.error};
  const auto mentions = [&error](std::string_view text) { return error.find(text) != std::string::npos; };
  if (mentions("user name is empty"))
    return "etcd requires authentication, which is not supported: measure a cluster without it";
  if (mentions("request is too large") || mentions("larger than max"))
    return error + ". Lower --value-size, or raise etcd's --max-request-bytes";
  if (mentions("space exceeded"))
    return error + ". Compact and defragment etcd, or raise its --quota-backend-bytes; then run `etcdctl alarm disarm`";
  if (mentions("too many requests")) return error + ". Lower --clients or --depth";
  return error + ". See etcd's log";
}

}  // namespace tool::bench
