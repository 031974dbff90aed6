#include "tls/keys/certificates.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "artillery/error.hpp"
#include "net/event_loop.hpp"
#include "net/hub_peer.hpp"
#include "replication/io/loopback_chain.hpp"
#include "tls/ring_keys.hpp"
#include "tls/stream/stream_guard.hpp"
#include "tls/test_authority.hpp"

namespace artillery::tls {
namespace {

/// A peer that proves by a certificate who it is.
struct certified : net::peer {
  certified(asio::io_context& io, const certificate_files& files)
      : peer{io, {}, guard_streams(files, "replication/shop")} {}
};

void append_file(const std::string& to, const std::string& from) {
  std::ofstream{to, std::ios::app} << std::ifstream{from}.rdbuf();
}

/// Returns why a server refuses a client, if it does.
std::error_code refusal_between(const certificate_files& of_server, const certificate_files& of_client) {
  asio::io_context io;
  certified server{io, of_server};
  certified client{io, of_client};
  client.hub->open(1, server.listen());
  REQUIRE(net::runs_until(io, [&] { return !server.refusals.empty() || !server.states.empty(); }));
  return server.refusals.empty() ? std::error_code{} : server.refusals.front();
}

}  // namespace

TEST_CASE("a certificate names the cluster, the role and the node of a peer", "[tls]") {
  constexpr std::string_view node = "000000000000000a000000000000000b";
  const auto full = peer_named("artillery://shop/replica/" + std::string{node}, "replication/shop", true);
  REQUIRE(full);
  CHECK(full->role == certified_role::replica);
  CHECK(full->node == node_id{10, 11});
  const auto any_node = peer_named("artillery://shop/client", "replication/shop", true);
  REQUIRE(any_node);
  CHECK(any_node->role == certified_role::client);
  CHECK(any_node->node.is_none());

  CHECK_FALSE(peer_named("artillery://shop/client", "replication/shop", false));  // only replicas accept connections
  CHECK_FALSE(peer_named("artillery://shop/client", "membership/shop", true));
  CHECK(peer_named("artillery://shop/member", "membership/shop", true));
  for (const char* const wrong :
       {"artillery://shop", "artillery://shop/", "artillery://shop/owner", "artillery://other/client",
        "artillery://shop/client/12", "https://shop/client", ""}) {
    CHECK_FALSE(peer_named(wrong, "replication/shop", true));
  }
}

TEST_CASE("an observer reads, and its writes fail at once", "[tls][replication]") {
  using replication::read_outcome;
  using replication::write_outcome;
  test_authority authority;
  replication::loopback_chain chain{2, replication::read_mode::apportioned,
                                    use_certificates(authority.issue("artillery://test/replica"), keys_of(1))};
  REQUIRE(chain.put("k", "first").result().applied);
  auto observer = chain.make_client(use_certificates(authority.issue("artillery://test/observer")));
  observer.async_run(asio::detached);
  const auto read = chain.wait(
      [&](read_outcome done) { observer.async_read("k", replication::strong, std::move(done)); }, read_outcome{});
  CHECK(read.result().found());
  const auto written =
      chain.wait([&](write_outcome done) { observer.async_put("k", "second", std::move(done)); }, write_outcome{});
  CHECK(written.error() == errc::invalid_argument);
  CHECK(chain.read("k").result().value == bytes{"first"});
}

TEST_CASE("two ends with certificates of one authority talk, and know who the other is", "[tls][stream]") {
  test_authority authority;
  asio::io_context io;
  certified server{io, authority.issue("artillery://shop/replica")};
  certified client{io, authority.issue("artillery://shop/client")};
  client.hub->open(1, server.listen());
  REQUIRE(net::runs_until(io, [&] { return client.told(1, link_state::up); }));
  client.send(1, "hello");
  REQUIRE(net::runs_until(io, [&] { return !server.frames.empty(); }));
  CHECK(server.last.certified.role == certified_role::client);
  CHECK(client.last.certified.role == certified_role::replica);
}

TEST_CASE("two ends trust a branch of an authority, or the authority itself", "[tls][stream]") {
  test_authority root;
  test_authority branch{root};
  certificate_files of_server = branch.issue("artillery://shop/replica");
  certificate_files of_client = branch.issue("artillery://shop/client");
  SECTION("only the certificate of the branch is at the two ends") {}
  SECTION("each end sends the certificate of the branch after its own") {
    const std::string certificate_of_root = root.issue("artillery://shop/replica").authorities;
    for (certificate_files* const files : {&of_server, &of_client}) {
      std::ofstream{files->certificate, std::ios::app} << std::ifstream{files->authorities}.rdbuf();
      files->authorities = certificate_of_root;
    }
  }
  asio::io_context io;
  certified server{io, of_server};
  certified client{io, of_client};
  client.hub->open(1, server.listen());
  CHECK(net::runs_until(io, [&] { return client.told(1, link_state::up); }));
}

TEST_CASE(
    "an object with a certificate refuses a connection to itself, and takes one of another with the same certificate",
    "[tls][stream]") {
  test_authority authority;
  asio::io_context io;
  const certificate_files files = authority.issue("artillery://shop/replica");
  certified node{io, files};
  certified other{io, files};
  const endpoint at = node.listen();
  node.hub->open(1, at);
  REQUIRE(net::runs_until(io, [&] { return node.refusals.size() == 2 && node.hub->size() == 0; }));
  CHECK(node.refusals == std::vector<std::error_code>(2, errc::connected_to_itself));
  other.hub->open(1, at);
  CHECK(net::runs_until(io, [&] { return other.told(1, link_state::up); }));
}

TEST_CASE("a certificate that is not accepted ends the connection, and both ends learn why", "[tls][stream]") {
  test_authority authority;
  test_authority unknown;
  struct situation {
    certificate_files of_client;
    errc why;
  };
  const std::vector<situation> all{
      {authority.issue("artillery://shop/client", 3600), errc::certificate_expired},
      {authority.issue("artillery://other/client"), errc::wrong_certificate},
      {authority.issue("artillery://shop/client", -10, "serverAuth"), errc::wrong_certificate},
      {unknown.issue("artillery://shop/client"), errc::untrusted_certificate},
      {authority.issue("artillery://shop/client"), errc::certificate_revoked},
  };
  const long list_ends_in = GENERATE(3600, -3600);  // an old list still counts
  authority.revoke_last(list_ends_in);
  for (const situation& now : all) {
    asio::io_context io;
    certified server{io, authority.issue("artillery://shop/replica")};
    certified client{io, now.of_client};
    client.hub->open(1, server.listen());
    REQUIRE(net::runs_until(io, [&] { return !server.refusals.empty() && !client.refusals.empty(); }));
    CHECK(server.refusals.front() == now.why);
    CHECK(client.refusals.front() == now.why);
    CHECK(server.states.empty());
  }
  asio::io_context io;
  certified server{io, authority.issue("artillery://shop/replica")};
  certified client{io, authority.issue("artillery://shop/client")};
  client.hub->open(1, server.listen());
  CHECK(net::runs_until(io, [&] { return client.told(1, link_state::up); }));
}

TEST_CASE("a revoked authority takes all certificates below it along", "[tls][stream]") {
  test_authority root;
  const certificate_files of_server = root.issue("artillery://shop/replica");
  test_authority branch{root};
  test_authority twig{branch, "twig"};
  const std::string of_branch = branch.issue("artillery://shop/client").authorities;
  certificate_files of_client = twig.issue("artillery://shop/client");
  const bool server_has_them = GENERATE(false, true);
  for (const std::string& each : {of_client.authorities, of_branch})
    append_file(server_has_them ? of_server.authorities : of_client.certificate, each);
  of_client.authorities = of_server.authorities;
  CHECK_FALSE(refusal_between(of_server, of_client));
  root.revoke_last();
  CHECK(refusal_between(of_server, of_client) == errc::certificate_revoked);
}

TEST_CASE("a revocation list that is dated ahead counts, also beside an older one", "[tls][stream]") {
  test_authority authority;
  const certificate_files of_server = authority.issue("artillery://shop/replica");
  const certificate_files valid = authority.issue("artillery://shop/client");
  if (GENERATE(false, true)) {
    static_cast<void>(authority.issue("artillery://shop/client"));
    authority.revoke_last();
  }
  const certificate_files revoked = authority.issue("artillery://shop/client");
  authority.revoke_last(3600, 120);
  CHECK_FALSE(refusal_between(of_server, valid));
  CHECK(refusal_between(of_server, revoked) == errc::certificate_revoked);
}

TEST_CASE("an open connection ends when the certificate of the peer expires", "[tls][stream]") {
  test_authority authority;
  asio::io_context io;
  std::time_t later_by = 0;
  net::peer server{io, {}, guard_streams(authority.issue("artillery://shop/replica"), "replication/shop", [&] {
                     return std::time(nullptr) + later_by;
                   })};
  certified client{io, authority.issue("artillery://shop/client", -1800)};
  client.hub->open(1, server.listen());
  REQUIRE(net::runs_until(io, [&] { return client.told(1, link_state::up); }));
  client.send(1, "in time");
  REQUIRE(net::runs_until(io, [&] { return !server.frames.empty(); }));
  later_by = 1800;
  client.send(1, "too late");
  REQUIRE(net::runs_until(io, [&] { return server.hub->size() == 0 || server.frames.size() == 2; }));
  CHECK(server.frames.size() == 1);
}

TEST_CASE("a certificate file that cannot be used is named with the cause and the remedy", "[tls]") {
  using Catch::Contains;
  test_authority authority;
  const support::scratch_directory files;
  const certificate_files good = authority.issue("artillery://shop/replica");
  CHECK_NOTHROW(use_certificates(good));
  const auto refusal_of = [](const certificate_files& all) {
    std::string text;
    try {
      (void)use_certificates(all);
    } catch (const key_error& refused) {
      text = refused.what();
    }
    CHECK_THAT(text, !Contains("a setting is invalid"));
    return text;
  };
  const auto with = [&](std::string certificate_files::* which, const std::string& path) {
    certificate_files changed = good;
    changed.*which = path;
    return refusal_of(changed);
  };
  const std::string text = files.file("text");
  std::ofstream{text} << "no certificate\n";
  std::filesystem::permissions(text, std::filesystem::perms::owner_read);
  for (const auto which :
       {&certificate_files::certificate, &certificate_files::private_key, &certificate_files::authorities}) {
    CHECK_THAT(with(which, "/nowhere.pem"), Contains("'/nowhere.pem': No such file") && Contains("Check the path"));
    CHECK_THAT(with(which, text), Contains("'" + text + "'") && Contains("in PEM format"));
  }
  const std::string of_other = authority.issue("artillery://shop/replica").private_key;
  CHECK_THAT(with(&certificate_files::private_key, of_other),
             Contains("'" + of_other + "'") && Contains("belongs to another certificate"));
  const std::string of_other_kind = authority.rsa_key();
  CHECK_THAT(with(&certificate_files::private_key, of_other_kind), Contains("belongs to another certificate"));
  CHECK_THAT(refusal_of(authority.issue("artillery://shop/replica", -7200)), Contains("has expired"));
}

TEST_CASE("a file of authorities is refused if a list in it would be skipped, or if it has only lists", "[tls]") {
  test_authority authority;
  const certificate_files files = authority.issue("artillery://shop/replica");
  if (GENERATE(false, true)) {
    std::ofstream{files.authorities, std::ios::app}
        << "\x30\x81\xc5\x30\x6d\x02\x01\x01";  // the start of a list in DER
    CHECK_THROWS_WITH(use_certificates(files), Catch::Contains("openssl crl -inform DER"));
  } else {
    std::filesystem::resize_file(files.authorities, 0);
    authority.revoke_last();
    CHECK_THROWS_WITH(use_certificates(files), Catch::Contains("only revocation lists"));
  }
}

TEST_CASE("a private key that other users can read is refused, as a cluster key is", "[tls]") {
  test_authority authority;
  const certificate_files files = authority.issue("artillery://shop/replica");
  std::filesystem::permissions(files.private_key, std::filesystem::perms{0644});
  CHECK_THROWS_WITH(use_certificates(files),
                    Catch::Contains("mode 0644") && Catch::Contains("chmod 600 " + files.private_key));
  std::filesystem::permissions(files.private_key, std::filesystem::perms{0600});
  CHECK_NOTHROW(use_certificates(files));
}

TEST_CASE("a private key with a password is refused without a question on the terminal", "[tls]") {
  test_authority authority;
  certificate_files files = authority.issue("artillery://shop/replica");
  files.private_key = authority.with_password(files.private_key);
  CHECK_THROWS_WITH(use_certificates(files), Catch::Contains("Remove the password"));
}

TEST_CASE("a node with the certificate of a client or of another node cannot act as a replica", "[tls][replication]") {
  struct situation {
    std::string of_head;
    std::string of_tail;
  };
  const std::string of_another_node = "replica/000000000000000a000000000000000b";
  const auto now = GENERATE_COPY(values<situation>({{"member", "replica"},
                                                    {"client", "replica"},
                                                    {"observer", "replica"},
                                                    {of_another_node, "replica"},
                                                    {"replica", of_another_node}}));
  test_authority authority;
  asio::io_context io;
  std::string logged;
  const auto start = [&](std::size_t number, const std::string& role) {
    replication::replica_options options;
    options.keys = use_certificates(authority.issue("artillery://test/" + role));
    if (role == "replica") options.log = [&](log_level, std::string_view, std::string_view text) { logged += text; };
    auto made =
        std::make_unique<replication::replica>(io.get_executor(), replication::config_of(number), std::move(options));
    made->async_run(asio::detached);
    REQUIRE(net::runs_until(io, [&] { return !made->local_endpoint().none(); }));
    return made;
  };
  const auto head = start(0, now.of_head);
  const auto tail = start(1, now.of_tail);
  replication::view chain;
  chain.chain = 1;
  chain.epoch = 1;
  chain.replicas = {{replication::name_of(0), head->local_endpoint()},
                    {replication::name_of(1), tail->local_endpoint()}};
  head->async_adopt(chain, asio::detached);
  tail->async_adopt(chain, asio::detached);
  CHECK(net::runs_until(io, [&] { return logged.find("was refused as a replica") != std::string::npos; }));
}

}  // namespace artillery::tls
