#include "tls/keys/key_ring.hpp"

#include "artillery/error.hpp"
#include "artillery/keys.hpp"
#include "catch.hpp"
#include "tls/ring_keys.hpp"

namespace artillery::tls {
namespace {

std::vector<std::uint8_t> ids_of(const key_ring& ring) {
  std::vector<std::uint8_t> ids;
  for (const cluster_key& key : *ring.present()) ids.push_back(key.id());
  return ids;
}

}  // namespace

TEST_CASE("a node uses the key that it began with, until it is told to use another one", "[tls]") {
  const cluster_key first = key_of(1);
  const cluster_key second = key_of(2);
  key_ring ring{first};
  const std::uint64_t edition = ring.edition();
  REQUIRE_FALSE(ring.install(second));
  CHECK(ids_of(ring) == std::vector{first.id(), second.id()});
  CHECK(ring.edition() > edition);

  REQUIRE_FALSE(ring.use(second.id()));
  CHECK(ids_of(ring) == std::vector{second.id(), first.id()});
  REQUIRE_FALSE(ring.retire(first.id()));
  CHECK(ids_of(ring) == std::vector{second.id()});
}

TEST_CASE("each step of a change of keys can be repeated", "[tls]") {
  const cluster_key first = key_of(1);
  const cluster_key second = key_of(2);
  key_ring ring{first};
  for (int i = 0; i < 2; ++i) CHECK_FALSE(ring.install(second));
  for (int i = 0; i < 2; ++i) CHECK_FALSE(ring.use(second.id()));
  for (int i = 0; i < 2; ++i) CHECK_FALSE(ring.retire(first.id()));
  CHECK(ids_of(ring) == std::vector{second.id()});
}

TEST_CASE("the key in use cannot be removed, and a key that is missing cannot be used", "[tls]") {
  const cluster_key first = key_of(1);
  key_ring ring{first};
  CHECK(ring.retire(first.id()) == errc::invalid_argument);
  CHECK(ring.use(key_of(2).id()) == errc::invalid_argument);
  CHECK(ids_of(ring) == std::vector{first.id()});
}

TEST_CASE("a node has at most four keys", "[tls]") {
  key_ring ring{key_of(1)};
  for (unsigned char i = 2; i <= cluster_keys::keys_max; ++i) CHECK_FALSE(ring.install(key_of(i)));
  CHECK(ring.install(key_of(9)) == errc::would_overflow);
}

TEST_CASE("keys that are derived for different purposes differ, and are the same at all nodes", "[tls]") {
  secret here{};
  secret there{};
  secret other{};
  derive(key_of(1).value(), {}, "one purpose", here);
  derive(key_of(1).value(), {}, "one purpose", there);
  derive(key_of(1).value(), {}, "another purpose", other);
  CHECK(here == there);
  CHECK(here != other);
}

}  // namespace artillery::tls
