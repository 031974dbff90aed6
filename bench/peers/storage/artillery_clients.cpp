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
  artillery_client(asio::io_context& io, const replication::client_config& config, call calls, const payload& what,
                   acknowledged done)
      : calls_{calls},
        what_{what},
        done_{std::move(done)},
        value_{std::string(what.value_size, 'v')},
        client_{io.get_executor(), config} {
    client_.async_run(asio::detached);
  }

  void write(std::size_t count) override {
    const artillery::time_point now = artillery::clock::now();
    for (std::size_t i = 0; i < count; ++i) calls_ == call::put ? put(now) : get(now);
  }

private:
  void put(artillery::time_point now) {
    client_.async_put(what_.next_key(sent_), value_, [this, now](std::error_code error, const auto&) {
      if (error == asio::error::operation_aborted) return;
      if (error) throw tool::failure{tool::exit_code::failed, "artillery refused a write: " + error.message()};
      done_(now, 1);
    });
  }

  void get(artillery::time_point now) {
    client_.async_read(what_.next_key(sent_), replication::strong,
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
  replication::client client_;
};

writer_maker artillery_clients(const std::string& cluster, const std::vector<artillery::endpoint>& chain, call calls,
                               payload what) {
  replication::client_config config;
  config.cluster = cluster;
  config.replicas = chain;
  return [config, calls, what](asio::io_context& io, writer::acknowledged done) mutable {
    return std::make_unique<artillery_client>(io, config, calls, what.for_next_client(), std::move(done));
  };
}

}  // namespace

writer_maker artillery_writers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                               const payload& what) {
  return artillery_clients(cluster, chain, call::put, what);
}

writer_maker artillery_readers(const std::string& cluster, const std::vector<artillery::endpoint>& chain) {
  return artillery_clients(cluster, chain, call::get, {});
}

}  // namespace peers::storage
