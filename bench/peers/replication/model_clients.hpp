#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "artillery/endpoint.hpp"
#include "writer.hpp"

/// Clients for `storage::measure` that use transactions, scans, watches and expiry, for each of the three products.
namespace peers::replication {

/// What a client does. It has one request under way, except in `changes`.
enum class model_work : std::uint8_t {
  transactions,  ///< writes `objects_per_transaction` objects together
  scans,         ///< reads `objects_per_scan` objects with their values
  expiring,      ///< writes new objects that expire after `object_lifetime`
  changes        ///< writes `watched_key`, as many times at once as `write` asks for
};

inline constexpr std::size_t objects_per_transaction = 4;
inline constexpr std::size_t objects_per_scan = 100;
/// etcd grants no shorter lease with its default timeouts.
inline constexpr std::chrono::seconds object_lifetime{2};
/// An agent accepts 900 clients, so 1,000 watchers must share connections. All products get the same number.
inline constexpr std::size_t watchers_per_connection = 2;
inline constexpr const char* watched_key = "watched-00";

struct model_load {
  model_work work = model_work::transactions;
  std::size_t clients = 1;
  std::size_t watchers = 0;  ///< only with `changes`
  std::size_t burst = 1;     ///< likewise: changes that are written at once
};

/// Chooses the keys of one client. Clients with different numbers begin at different objects.
class model_keys {
public:
  explicit model_keys(std::size_t client) : client_{client}, next_{client * 157} {}

  [[nodiscard]] std::string existing() { return storage::payload{}.next_key(next_); }
  /// Returns the number of the first object of the next scan.
  [[nodiscard]] std::size_t page() {
    next_ += objects_per_scan;
    return next_ % (storage::payload{}.keys - objects_per_scan);
  }
  /// Returns a key of `payload::key_size` bytes that no other client uses, and this one only after a million others.
  [[nodiscard]] std::string unused() {
    return 'x' + std::to_string(100 + client_ % 900) + storage::payload::key(next_++ % 1'000'000).substr(4);
  }

private:
  std::size_t client_;
  std::size_t next_;
};

/// What the watchers of one connection report.
struct watch_reports {
  std::function<void()> ready;               ///< once for each watcher, when it will receive all later changes
  std::function<void(std::size_t)> changed;  ///< a watcher has received this many changes
};

/// Makes the clients of one product. `number` counts them from 0.
class model_product {
public:
  model_product() = default;
  model_product(const model_product&) = delete;
  model_product& operator=(const model_product&) = delete;
  virtual ~model_product() = default;

  [[nodiscard]] virtual std::unique_ptr<storage::writer> client(asio::io_context& io, model_work work,
                                                                std::size_t number,
                                                                storage::writer::acknowledged done) const = 0;
  /// Makes `watchers_per_connection` watchers of `watched_key`. They begin when `write` is called.
  [[nodiscard]] virtual std::unique_ptr<storage::writer> watchers(asio::io_context& io, std::size_t number,
                                                                  watch_reports reports) const = 0;
};

[[nodiscard]] std::unique_ptr<model_product> artillery_product(std::string cluster,
                                                               std::vector<artillery::endpoint> replicas);
/// `ports`: of Redis or of agents, the master first. Only while a product for `changes` exists, the servers send
/// keyspace notifications.
[[nodiscard]] std::unique_ptr<model_product> redis_product(std::vector<std::uint16_t> ports, model_work work);
[[nodiscard]] std::unique_ptr<model_product> etcd_product(std::uint16_t leader, std::vector<std::uint16_t> ports);

/// Returns the maker of the load's clients. The products must outlive it. With watchers, an operation is one change
/// that has arrived at one watcher.
[[nodiscard]] storage::writer_maker model_clients(const model_product& of, const model_product& watched_by,
                                                  const model_load& wanted);

}  // namespace peers::replication
