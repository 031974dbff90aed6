#include <utility>

#include "exit_code.hpp"
#include "grpc_line.hpp"
#include "model_clients.hpp"
#include "protobuf.hpp"

// The numbers of the fields are those of etcd's rpc.proto.

namespace peers::replication {
namespace {

namespace protobuf = storage::protobuf;

class etcd_model_client final : public storage::grpc_line {
public:
  etcd_model_client(asio::io_context& io, std::uint16_t port, model_work work, std::size_t number, acknowledged done)
      : grpc_line{io, port}, work_{work}, keys_{number}, done_{std::move(done)}, headers_{headers_for(method(work))} {}

  void write(std::size_t count) override {
    const artillery::time_point now = artillery::clock::now();
    is_granting_ = work_ == model_work::expiring && now >= lease_used_until_;
    if (is_granting_) {
      lease_used_until_ = now + lease_shared_for;
      call(headers_for("Lease/LeaseGrant"), protobuf::number_field(1, object_lifetime.count()), now);
    } else {
      for (std::size_t i = 0; i < count; ++i) call(headers_, request(), now);
    }
    flush();
  }

private:
  /// A lease for each object would need a second write for each, and a third one when it expires.
  static constexpr std::chrono::milliseconds lease_shared_for{250};

  static std::string method(model_work work) {
    if (work == model_work::transactions) return "KV/Txn";
    return work == model_work::scans ? "KV/Range" : "KV/Put";
  }

  [[nodiscard]] std::string put(const std::string& key) const { return protobuf::field(1, key) + value_; }

  std::string request() {
    if (work_ == model_work::changes) return put(watched_key);
    if (work_ == model_work::expiring) return put(keys_.unused()) + protobuf::number_field(3, lease_);
    if (work_ == model_work::scans) {
      const std::size_t first = keys_.page();
      return protobuf::field(1, storage::payload::key(first)) +
             protobuf::field(2, storage::payload::key(first + objects_per_scan)) +
             protobuf::number_field(3, objects_per_scan);
    }
    std::string on_success;
    for (std::size_t i = 0; i < objects_per_transaction; ++i)
      on_success += protobuf::field(2, protobuf::field(2, put(keys_.existing())));
    return on_success;
  }

  void take_message(std::string_view message) override {
    if (is_granting_) lease_ = protobuf::find(message, 2).last;
    if (work_ == model_work::scans && protobuf::find(message, 2).count != objects_per_scan)
      throw tool::failure{tool::exit_code::failed, "a scan of etcd lacks objects"};
    if (work_ == model_work::transactions && protobuf::find(message, 3).count != objects_per_transaction)
      throw tool::failure{tool::exit_code::failed, "etcd did not apply a transaction"};
  }

  void call_ended(artillery::time_point began) override {
    if (!std::exchange(is_granting_, false)) return done_(began, 1);
    call(headers_, request(), began);
  }

  model_work work_;
  model_keys keys_;
  acknowledged done_;
  std::string headers_;
  std::string value_ = protobuf::field(2, std::string(storage::payload{}.value_size, 'v'));
  bool is_granting_ = false;
  std::uint64_t lease_ = 0;
  artillery::time_point lease_used_until_{};
};

/// The watchers share a stream, as in etcd's own client.
class etcd_watchers final : public storage::grpc_line {
public:
  etcd_watchers(asio::io_context& io, std::uint16_t port, watch_reports reports)
      : grpc_line{io, port}, reports_{std::move(reports)} {}

  void write(std::size_t /*count*/) override {
    const std::string create = protobuf::field(1, protobuf::field(1, watched_key));
    open_stream(headers_for("Watch/Watch"), std::vector<std::string>(watchers_per_connection, create));
    flush();
  }

private:
  void take_message(std::string_view message) override {
    constexpr unsigned created = 3;
    constexpr unsigned events = 11;
    if (const std::size_t count = protobuf::find(message, events).count; count != 0) return reports_.changed(count);
    if (protobuf::find(message, created).last == 0) call_ended({});
    reports_.ready();
  }

  void call_ended(artillery::time_point /*began*/) override {
    throw tool::failure{tool::exit_code::failed, "etcd ended a watch"};
  }

  watch_reports reports_;
};

class etcd_model final : public model_product {
public:
  etcd_model(std::uint16_t leader, std::vector<std::uint16_t> ports) : leader_{leader}, ports_{std::move(ports)} {}

  [[nodiscard]] std::unique_ptr<storage::writer> client(asio::io_context& io, model_work work, std::size_t number,
                                                        storage::writer::acknowledged done) const override {
    return std::make_unique<etcd_model_client>(io, leader_, work, number, std::move(done));
  }
  [[nodiscard]] std::unique_ptr<storage::writer> watchers(asio::io_context& io, std::size_t number,
                                                          watch_reports reports) const override {
    return std::make_unique<etcd_watchers>(io, ports_[number % ports_.size()], std::move(reports));
  }

private:
  std::uint16_t leader_;
  std::vector<std::uint16_t> ports_;
};

}  // namespace

std::unique_ptr<model_product> etcd_product(std::uint16_t leader, std::vector<std::uint16_t> ports) {
  return std::make_unique<etcd_model>(leader, std::move(ports));
}

}  // namespace peers::replication
