#include "rude_client.hpp"

#include <array>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <stdexcept>
#include <vector>

#include "base/codec/wire.hpp"
#include "replica_process.hpp"

namespace endurance::model {

using namespace artillery;
using namespace artillery::replication;

namespace {

std::string length_prefix(std::size_t size) {
  std::string prefix;
  for (unsigned i = 0; i < 4; ++i) prefix += static_cast<char>(size >> (8 * i));
  return prefix;
}

std::string with_length(const frame& encoded) {
  std::string text;
  for (const std::byte each : encoded.header) text += static_cast<char>(each);
  for (const bytes& each : encoded.body) text += each.text();
  return length_prefix(text.size()) + text;
}

}  // namespace

rude_client::rude_client(asio::io_context& io, const std::string& replica) : socket_{io} {
  socket_.connect({asio::ip::address_v4::loopback(), parse_endpoint(replica).value().port()});
  const std::uint32_t cluster = detail::cluster_tag(cluster_name);
  frame greeting;
  encode(greeting, cluster, hello{.chain = client_config{}.chain, .from = {}});
  asio::write(socket_, asio::buffer(with_length(greeting)));
  std::array<unsigned char, 4> length{};
  asio::read(socket_, asio::buffer(length));
  std::vector<std::byte> answer(length[0]);  // a welcome is short
  asio::read(socket_, asio::buffer(answer));
  std::error_code error;
  const auto accepted = decode_welcome(answer, cluster, error);
  if (!accepted || accepted->status != reply_status::ok) throw std::runtime_error{"the replica refused a client"};
  epoch_ = accepted->epoch;
  socket_.non_blocking(true);
}

void rude_client::ask(const query& what, std::size_t times) {
  const bytes encoded = encode_query(what);
  std::string all;
  for (std::size_t i = 0; i < times; ++i) {
    read_request request;
    request.request = ++requests_;
    request.key = encoded.view();
    request.is_query = true;
    frame one;
    encode(one, epoch_, request);
    all += with_length(one);
  }
  send_what_fits(all);
}

void rude_client::send_half(std::uint32_t size) {
  send_what_fits(length_prefix(size) + std::string(size / 2, 'x'));
}

void rude_client::send_what_fits(const std::string& text) {
  std::error_code full;
  if (asio::write(socket_, asio::buffer(text), full) == 0) require_success(full, "a rude client could not send");
}

}  // namespace endurance::model
