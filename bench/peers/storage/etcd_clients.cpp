#include <stdexcept>
#include <utility>

#include "bench/peers/etcd_api.hpp"
#include "bench/peers/grpc_channel.hpp"
#include "bench/peers/protobuf.hpp"
#include "clients.hpp"
#include "place.hpp"

// The field numbers are those of etcd's rpc.proto.

namespace peers::storage {
namespace {

namespace etcd_api = tool::bench::etcd_api;
namespace protobuf = tool::bench::protobuf;
using tool::bench::grpc_channel;
using tool::bench::grpc_reply;

/// Throws if the call has failed.
protobuf::occurrences field_of(const grpc_reply& reply, unsigned field) {
  if (!reply.error.empty()) throw std::runtime_error{"etcd: " + std::string{reply.error}};
  const auto found = protobuf::find(reply.message, field);
  if (!found) throw std::runtime_error{"etcd: a response is malformed"};
  return *found;
}

class etcd_client final : public client {
public:
  etcd_client(asio::io_context& io, std::uint16_t port, const workload& work, completed done)
      : work_{work}, done_{std::move(done)}, channel_{io, {loopback, port}, wait_limit} {}

  void send(std::size_t count) override {
    const artillery::time_point now = artillery::clock::now();
    for (std::size_t i = 0; i < count; ++i) send_one(now);
  }

private:
  /// A lease for each object would need a second write for each, and a third one when it expires.
  static constexpr std::chrono::milliseconds lease_shared_for{250};

  static std::string message_with(unsigned field, std::string_view value) {
    return protobuf::writer{}.bytes(field, value).take();
  }

  void send_one(artillery::time_point now) {
    switch (work_.kind) {
      case operation::write: return put(now);
      case operation::read:
        return channel_.call(etcd_api::range, message_with(etcd_api::request_key, work_.next_key()),
                             expect(etcd_api::range_kvs, 1, now));
      case operation::transaction: return transact(now);
      case operation::expiring_write: return now < lease_used_until_ ? put(now) : put_with_new_lease(now);
      case operation::watch: return watch();
    }
  }

  /// Returns a handler that completes an operation whose response has `field` this many times.
  grpc_channel::handler expect(unsigned field, std::size_t count, artillery::time_point began) {
    return [=, this](const grpc_reply& reply) {
      if (field_of(reply, field).count != count) throw std::runtime_error{"etcd: a response is incomplete"};
      done_(began, 1);
    };
  }

  std::string put_request() {
    return protobuf::writer{}.bytes(1, work_.next_key()).bytes(2, work_.next_value()).number(3, lease_).take();
  }

  void put(artillery::time_point began) {
    channel_.call(etcd_api::put, put_request(), expect(etcd_api::response_header, 1, began));
  }

  void transact(artillery::time_point now) {
    constexpr unsigned responses = 3;
    protobuf::writer request;
    for (std::size_t i = 0; i < objects_per_transaction; ++i) request.bytes(2, message_with(2, put_request()));
    channel_.call("/etcdserverpb.KV/Txn", request.take(), expect(responses, objects_per_transaction, now));
  }

  void put_with_new_lease(artillery::time_point now) {
    channel_.call("/etcdserverpb.Lease/LeaseGrant", protobuf::writer{}.number(1, object_lifetime.count()).take(),
                  [this, now](const grpc_reply& reply) {
                    lease_ = field_of(reply, 2).number;
                    lease_used_until_ = now + lease_shared_for;
                    put(now);
                  });
  }

  /// The watchers share a stream, as in etcd's own client.
  void watch() {
    const std::vector requests(watchers_per_client, message_with(1, message_with(1, workload{}.next_key())));
    channel_.open_stream("/etcdserverpb.Watch/Watch", requests, [this](const grpc_reply& reply) {
      constexpr unsigned created = 3;
      constexpr unsigned events = 11;
      const std::size_t changes = field_of(reply, events).count;
      if (changes == 0 && field_of(reply, created).number == 0) throw std::runtime_error{"etcd cancelled a watch"};
      done_({}, changes);
    });
  }

  workload work_;
  completed done_;
  std::uint64_t lease_ = 0;
  artillery::time_point lease_used_until_{};
  grpc_channel channel_;
};

}  // namespace

client_maker etcd_clients(const port_list& ports, workload work) {
  return [=, made = std::size_t{0}](asio::io_context& io, client::completed done) mutable {
    return std::make_unique<etcd_client>(io, ports[made++ % ports.size()], work.for_next_client(), std::move(done));
  };
}

etcd_status ask_etcd(std::uint16_t port) {
  asio::io_context io{1};
  grpc_channel channel{io, {loopback, port}, std::chrono::seconds{1}};
  etcd_status status;
  channel.call(etcd_api::status, "", [&](const grpc_reply& reply) {
    io.stop();
    if (!reply.error.empty()) return;
    const std::uint64_t member =
        field_of({field_of(reply, etcd_api::response_header).bytes}, etcd_api::header_member_id).number;
    status = {std::string{field_of(reply, etcd_api::status_version).bytes},
              field_of(reply, etcd_api::status_leader).number == member};
  });
  io.run();
  return status;
}

}  // namespace peers::storage
