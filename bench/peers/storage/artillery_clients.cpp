#include "artillery_clients.hpp"

#include <asio/detached.hpp>
#include <cstdint>
#include <memory>
#include <utility>

#include "artillery/replication.hpp"
#include "exit_code.hpp"

namespace peers::storage {

namespace replication = artillery::replication;

namespace {

enum class call : std::uint8_t { put, get };

class artillery_client final : public writer {
public:
  artillery_client(std::shared_ptr<replication::client> client, call calls, const payload& what, acknowledged done)
      : calls_{calls},
        what_{what},
        done_{std::move(done)},
        value_{std::string(what.value_size, 'v')},
        client_{std::move(client)} {}

  void write(std::size_t count) override {
    const artillery::time_point now = artillery::clock::now();
    for (std::size_t i = 0; i < count; ++i) calls_ == call::put ? put(now) : get(now);
  }

private:
  void put(artillery::time_point now) {
    client_->async_put(what_.next_key(sent_), value_, [this, now](std::error_code error, const auto&) {
      if (error == asio::error::operation_aborted) return;
      if (error) throw tool::failure{tool::exit_code::failed, "artillery refused a write: " + error.message()};
      done_(now, 1);
    });
  }

  void get(artillery::time_point now) {
    client_->async_read(what_.next_key(sent_), replication::strong,
                        [this, now](std::error_code error, const replication::read_result& read) {
                          if (error == asio::error::operation_aborted) return;
                          if (error || !read.found()) {
                            throw tool::failure{tool::exit_code::failed, "a read of artillery failed: " +
                                                                             (error ? error.message() : "no object")};
                          }
                          done_(now, 1);
                        });
  }

  call calls_;
  payload what_;
  acknowledged done_;
  artillery::bytes value_;
  std::size_t sent_ = 0;
  std::shared_ptr<replication::client> client_;
};

writer_maker artillery_clients(const std::string& cluster, const std::vector<artillery::endpoint>& chain, call calls,
                               client_use use, payload what) {
  replication::client_config config;
  config.cluster = cluster;
  config.replicas = chain;
  std::weak_ptr<replication::client> latest;  // a client must not outlive the io_context of its load
  return [config, calls, use, what, latest](asio::io_context& io, writer::acknowledged done) mutable {
    auto client = use == client_use::shared ? latest.lock() : nullptr;
    if (!client) {
      client = std::make_shared<replication::client>(io.get_executor(), config);
      client->async_run(asio::detached);
      latest = client;
    }
    return std::make_unique<artillery_client>(std::move(client), calls, what.for_next_client(), std::move(done));
  };
}

}  // namespace

writer_maker artillery_writers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                               const payload& what) {
  return artillery_clients(cluster, chain, call::put, client_use::separate, what);
}

writer_maker artillery_readers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                               client_use use, const payload& what) {
  return artillery_clients(cluster, chain, call::get, use, what);
}

}  // namespace peers::storage
