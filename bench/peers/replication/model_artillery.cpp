#include <array>
#include <asio/detached.hpp>
#include <utility>

#include "artillery/replication.hpp"
#include "exit_code.hpp"
#include "model_clients.hpp"

namespace peers::replication {
namespace {

namespace chain = artillery::replication;

/// Returns false if the client has ended. Throws tool::failure for other errors.
bool chain_call_succeeded(std::error_code error) {
  if (error == asio::error::operation_aborted) return false;
  if (error) throw tool::failure{tool::exit_code::failed, "artillery refused a call: " + error.message()};
  return true;
}

class artillery_model_client final : public storage::writer {
public:
  artillery_model_client(asio::io_context& io, const chain::client_config& config, model_work work, std::size_t number,
                         acknowledged done)
      : work_{work}, keys_{number}, done_{std::move(done)}, client_{io.get_executor(), config} {
    client_.async_run(asio::detached);
  }

  void write(std::size_t count) override {
    const auto report = [this, now = artillery::clock::now()](std::error_code error, const auto&) {
      if (chain_call_succeeded(error)) done_(now, 1);
    };
    switch (work_) {
      case model_work::transactions: {
        chain::transaction together;
        for (std::size_t i = 0; i < objects_per_transaction; ++i) together.put(keys_.existing(), value_);
        return client_.async_transact(std::move(together), report);
      }
      case model_work::scans: return scan();
      case model_work::expiring:
        return client_.async_put(keys_.unused(), value_, chain::expires_after(object_lifetime), report);
      case model_work::changes:
        for (std::size_t i = 0; i < count; ++i) client_.async_put(std::string{watched_key}, value_, report);
    }
  }

private:
  void scan() {
    const std::size_t first = keys_.page();
    client_.async_scan({storage::payload::key(first), storage::payload::key(first + objects_per_scan)}, chain::strong,
                       chain::scan_options{}.limit(objects_per_scan),
                       [this, now = artillery::clock::now()](std::error_code error, const chain::objects_result& page) {
                         if (!chain_call_succeeded(error)) return;
                         if (page.objects.size() != objects_per_scan)
                           throw tool::failure{tool::exit_code::failed, "a scan of artillery lacks objects"};
                         done_(now, 1);
                       });
  }

  model_work work_;
  model_keys keys_;
  acknowledged done_;
  artillery::bytes value_{std::string(storage::payload{}.value_size, 'v')};
  chain::client client_;
};

class artillery_watchers final : public storage::writer {
public:
  artillery_watchers(asio::io_context& io, const chain::client_config& config, watch_reports reports)
      : reports_{std::move(reports)}, client_{io.get_executor(), config} {
    client_.async_run(asio::detached);
  }

  void write(std::size_t /*count*/) override {
    for (chain::watch& each : watches_) {
      client_.async_watch(chain::key_range::only(std::string{watched_key}),
                          [this, &each](std::error_code error, chain::watch begun) {
                            if (!chain_call_succeeded(error)) return;
                            each = std::move(begun);
                            follow(each);
                            reports_.ready();
                          });
    }
  }

private:
  void follow(chain::watch& which) {
    which.async_next([this, &which](std::error_code error, const chain::change_batch& batch) {
      if (!chain_call_succeeded(error)) return;
      follow(which);
      reports_.changed(batch.changes.size());
    });
  }

  watch_reports reports_;
  chain::client client_;
  std::array<chain::watch, watchers_per_connection> watches_;
};

class artillery_model final : public model_product {
public:
  artillery_model(std::string cluster, std::vector<artillery::endpoint> replicas) {
    config_.cluster = std::move(cluster);
    config_.replicas = std::move(replicas);
  }

  [[nodiscard]] std::unique_ptr<storage::writer> client(asio::io_context& io, model_work work, std::size_t number,
                                                        storage::writer::acknowledged done) const override {
    return std::make_unique<artillery_model_client>(io, config_, work, number, std::move(done));
  }
  [[nodiscard]] std::unique_ptr<storage::writer> watchers(asio::io_context& io, std::size_t /*number*/,
                                                          watch_reports reports) const override {
    return std::make_unique<artillery_watchers>(io, config_, std::move(reports));
  }

private:
  chain::client_config config_;
};

}  // namespace

std::unique_ptr<model_product> artillery_product(std::string cluster, std::vector<artillery::endpoint> replicas) {
  return std::make_unique<artillery_model>(std::move(cluster), std::move(replicas));
}

}  // namespace peers::replication
