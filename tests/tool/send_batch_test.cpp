#include "redis/server/send_batch.hpp"

#include <sys/socket.h>

#include <array>
#include <deque>
#include <optional>
#include <string>

#include "catch.hpp"
#include "net/no_descriptors.hpp"
#include "support/file_descriptor.hpp"

namespace tool::agent {
namespace {

/// Both ends of a connection, and what a batch has said about it.
struct batched_link final : send_batch::sender {
  explicit batched_link(std::string to_send) : text{std::move(to_send)} {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    near = support::file_descriptor{ends[0]};
    far = support::file_descriptor{ends[1]};
  }
  void batch_sent(std::size_t count) override { sent = count; }

  /// Returns all that has arrived at the far end.
  [[nodiscard]] std::string arrived() const {
    std::string all;
    std::array<char, 4096> part{};
    for (ssize_t size = 0; (size = ::recv(far.number(), part.data(), part.size(), MSG_DONTWAIT)) > 0;)
      all.append(part.data(), static_cast<std::size_t>(size));
    return all;
  }

  std::string text;
  support::file_descriptor near;
  support::file_descriptor far;
  std::optional<std::size_t> sent;
};

struct batched_links {
  explicit batched_links(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) all.emplace_back("message " + std::to_string(i));
  }
  void send() {
    for (batched_link& each : all) batch.add(each, each.near.number(), each.text);
    batch.send();
  }
  void check_arrival(std::size_t first = 0) const {
    for (std::size_t i = first; i < all.size(); ++i) {
      CHECK(all[i].sent == all[i].text.size());
      CHECK(all[i].arrived() == all[i].text);
    }
  }

  std::deque<batched_link> all;
  send_batch batch;
};

}  // namespace

TEST_CASE("each socket of a batch gets its own text once, whatever the batch's size", "[send_batch]") {
  batched_links links{GENERATE(1U, 7U, 8U, 64U, 65U, 200U)};
  for (int round = 0; round < 3; ++round) {
    links.send();
    links.check_arrival();
  }
}

TEST_CASE("full and closed sockets neither block a batch nor disturb its other sockets", "[send_batch]") {
  batched_links links{GENERATE(3U, 20U)};
  batched_link& slow = links.all[0];
  slow.text.assign(std::size_t{16} << 20U, 'x');
  links.all[1].far = {};
  links.send();
  const std::size_t taken = slow.sent.value();
  CHECK(taken > 0);
  CHECK(taken < slow.text.size());
  CHECK(links.all[1].sent == 0);
  links.check_arrival(2);

  links.send();
  CHECK(slow.sent == 0);
  links.check_arrival(2);
  CHECK(slow.arrived().size() == taken);
  CHECK(slow.arrived().empty());  // nothing is sent later, when there is room
}

TEST_CASE("without a free file descriptor a batch is sent singly, and together again afterwards", "[send_batch]") {
  batched_links usual{20};
  usual.send();
  batched_links links{20};
  {
    const artillery::net::no_descriptors none;
    links.send();
  }
  links.check_arrival();
  CHECK_FALSE(links.batch.obstacle().empty());
  links.send();
  links.check_arrival();
  CHECK(links.batch.obstacle() == usual.batch.obstacle());  // empty, unless this machine has no io_uring
}

}  // namespace tool::agent
