#include <array>
#include <asio/detached.hpp>
#include <stdexcept>
#include <utility>

#include "artillery/replication.hpp"
#include "clients.hpp"

namespace peers::storage {

namespace replication = artillery::replication;

namespace {

/// Like `workload::next_value`, but the library takes it without a copy.
artillery::bytes shared_value(std::size_t size) {
  thread_local artillery::bytes block;
  if (block.size() < ::bench::value_period + size) block = artillery::bytes{::bench::value_block(size)};
  return block.slice(::bench::next_value_offset(size), size);
}

class artillery_client final : public client {
public:
  artillery_client(std::shared_ptr<replication::client> chain, const workload& work, completed done)
      : work_{work}, done_{std::move(done)}, chain_{std::move(chain)} {}

  void send(std::size_t count) override {
    const artillery::time_point now = artillery::clock::now();
    for (std::size_t i = 0; i < count; ++i) send_one(now);
  }

private:
  /// Returns false if the client has been destroyed. Throws for other errors.
  static bool succeeded(std::error_code error) {
    if (error && error != asio::error::operation_aborted) throw std::runtime_error{"artillery: " + error.message()};
    return !error;
  }

  void send_one(artillery::time_point now) {
    const auto report = [this, now](std::error_code error, const auto&) {
      if (succeeded(error)) done_(now, 1);
    };
    switch (work_.kind) {
      case operation::write: return chain_->async_put(work_.next_key(), shared_value(work_.value_size), report);
      case operation::read: return read(now);
      case operation::transaction: {
        replication::transaction together;
        for (std::size_t i = 0; i < objects_per_transaction; ++i)
          together.put(work_.next_key(), shared_value(work_.value_size));
        return chain_->async_transact(std::move(together), report);
      }
      case operation::expiring_write:
        return chain_->async_put(work_.next_key(), shared_value(work_.value_size),
                                 replication::expires_after(object_lifetime), report);
      case operation::watch:
        for (replication::watch& each : watches_) start(each);
    }
  }

  void read(artillery::time_point now) {
    chain_->async_read(work_.next_key(), replication::strong,
                       [this, now](std::error_code error, const replication::read_result& result) {
                         if (!succeeded(error)) return;
                         if (!result.found()) throw std::runtime_error{"artillery: an object is missing"};
                         done_(now, 1);
                       });
  }

  void start(replication::watch& watch) {
    chain_->async_watch(replication::key_range::only(workload{}.next_key()),
                        [this, &watch](std::error_code error, replication::watch started) {
                          if (!succeeded(error)) return;
                          watch = std::move(started);
                          follow(watch);
                          done_({}, 0);
                        });
  }

  void follow(replication::watch& watch) {
    watch.async_next([this, &watch](std::error_code error, const replication::change_batch& batch) {
      if (!succeeded(error)) return;
      follow(watch);
      if (!batch.changes.empty()) done_({}, batch.changes.size());
    });
  }

  workload work_;
  completed done_;
  std::shared_ptr<replication::client> chain_;
  std::array<replication::watch, watchers_per_client> watches_;
};

}  // namespace

client_maker artillery_clients(const std::string& cluster, const std::vector<artillery::endpoint>& chain, workload work,
                               client_use use) {
  replication::client_config config;
  config.cluster = cluster;
  config.replicas = chain;
  // A reply waits unread during the turns of the other systems. That must not make the client retry elsewhere.
  config.attempt_timeout = std::chrono::seconds{2};
  std::weak_ptr<replication::client> latest;  // a client must not outlive the io_context of its load
  return [config, use, work, latest](asio::io_context& io, client::completed done) mutable {
    auto used = use == client_use::shared ? latest.lock() : nullptr;
    if (!used) {
      used = std::make_shared<replication::client>(io.get_executor(), config);
      used->async_run(asio::detached);
      latest = used;
    }
    return std::make_unique<artillery_client>(std::move(used), work.for_next_client(), std::move(done));
  };
}

}  // namespace peers::storage
