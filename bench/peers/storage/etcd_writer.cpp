#include "etcd_writer.hpp"

#include <utility>

#include "protobuf.hpp"

namespace peers::storage {

etcd_writer::etcd_writer(asio::io_context& io, std::uint16_t port, method called, const payload& what,
                         acknowledged done)
    : grpc_line{io, port},
      called_{called},
      what_{what},
      done_{std::move(done)},
      headers_{headers_for(called == method::put ? "KV/Put" : "KV/Range")} {}

void etcd_writer::write(std::size_t count) {
  const artillery::time_point now = artillery::clock::now();
  for (std::size_t i = 0; i < count; ++i) {
    std::string request = protobuf::field(1, what_.next_key(written_));
    if (called_ == method::put) request += protobuf::field(2, std::string(what_.value_size, 'v'));
    call(headers_, request, now);
  }
  flush();
}

}  // namespace peers::storage
