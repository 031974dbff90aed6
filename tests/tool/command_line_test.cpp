#include <net/if.h>

#include <any>
#include <initializer_list>
#include <string>
#include <vector>

#include "artillery/version.hpp"
#include "catch.hpp"
#include "command_line/program.hpp"
#include "commands/advertise.hpp"
#include "commands/announce.hpp"
#include "commands/answer.hpp"
#include "commands/chain.hpp"
#include "commands/discover.hpp"
#include "commands/event.hpp"
#include "commands/get.hpp"
#include "commands/leave.hpp"
#include "commands/lock.hpp"
#include "commands/members.hpp"
#include "commands/monitor.hpp"
#include "commands/put_cas_del.hpp"
#include "commands/query.hpp"
#include "commands/reachability.hpp"
#include "commands/seek.hpp"
#include "commands/send.hpp"
#include "commands/watch.hpp"
#include "config/agent_options.hpp"
#include "exit_code.hpp"
#include "network/local_address.hpp"

namespace {

using namespace std::chrono_literals;

template <class Options>
Options parse(std::initializer_list<std::string> words) {
  return std::any_cast<Options>(tool::parse_command_line(std::vector<std::string>{words}).options);
}

/// Returns the text of the error, which must be a usage error.
std::string refusal_of(const std::vector<std::string>& words) {
  try {
    (void)tool::parse_command_line(words);
  } catch (const tool::failure& failed) {
    CHECK(failed.code() == tool::exit_code::wrong_use);
    return failed.what();
  }
  return "it was accepted";
}

struct refused {
  std::vector<std::string> words;
  std::string named;    ///< the wrong option
  std::string allowed;  ///< part of the text that says what is allowed
};

void require_refused(const std::vector<refused>& lines) {
  for (const refused& line : lines) {
    std::string shown;
    for (const std::string& word : line.words) shown += word.substr(0, 40) + ' ';
    INFO(shown);
    const std::string text = refusal_of(line.words);
    CHECK_THAT(text, Catch::Contains(line.named));
    CHECK_THAT(text, Catch::Contains(line.allowed));
  }
}

}  // namespace

TEST_CASE("an agent without options binds to loopback and expects a chain of one", "[tool][command line]") {
  const auto options = parse<tool::agent_options>({"agent"});
  CHECK(options.bind == artillery::endpoint::v4(127, 0, 0, 1, 0));
  CHECK(options.expect == 1);
  CHECK(options.preset == artillery::timing_preset::local);
  CHECK(options.discover);
  CHECK_FALSE(options.insecure);
  CHECK_THAT(options.common.cluster, Catch::StartsWith("local-"));
}

TEST_CASE("all kinds of agent options are parsed", "[tool][command line]") {
  const auto options = parse<tool::agent_options>({"agent",
                                                   "--name",
                                                   "a",
                                                   "--cluster",
                                                   "c",
                                                   "--bind",
                                                   "[::1]:7000",
                                                   "--seed",
                                                   "10.0.0.1:7",
                                                   "--seed",
                                                   "[::1]:8",
                                                   "--seed",
                                                   "host.example:9",
                                                   "--expect",
                                                   "3",
                                                   "--no-discovery",
                                                   "--preset",
                                                   "wan",
                                                   "--value-size-max",
                                                   "8M",
                                                   "--replication-port",
                                                   "7001",
                                                   "--advertise",
                                                   "10.0.0.9",
                                                   "--log-level",
                                                   "debug",
                                                   "-o",
                                                   "jsonl"});
  CHECK(artillery::to_string(options.bind) == "[::1]:7000");
  REQUIRE(options.seeds.size() == 3);
  CHECK(options.seeds[0].host == "10.0.0.1");
  CHECK(options.seeds[1].host == "::1");
  CHECK(options.seeds[1].port == "8");
  CHECK(options.seeds[2].host == "host.example");
  CHECK(options.expect == 3);
  CHECK_FALSE(options.discover);
  CHECK(options.preset == artillery::timing_preset::wan);
  CHECK(options.value_size_max == std::size_t{8} << 20U);
  CHECK(options.replication_port == 7001);
  CHECK(artillery::to_string(options.advertise) == "10.0.0.9:0");
  CHECK(options.log_level == artillery::log_level::debug);
  CHECK(options.common.format == tool::output_format::jsonl);
}

TEST_CASE("an agent is a relay only if this is requested", "[tool][command line]") {
  CHECK_FALSE(parse<tool::agent_options>({"agent"}).relay);
  CHECK(parse<tool::agent_options>({"agent", "--relay"}).relay);
  require_refused({{{"agent", "--relay", "--no-discovery"}, "--no-discovery", "--relay"}});
}

TEST_CASE("a seed without a port has the default port", "[tool][command line]") {
  const auto options = parse<tool::agent_options>({"agent", "--seed", "db.example", "--seed", "[fd00::6]"});
  REQUIRE(options.seeds.size() == 2);
  CHECK(options.seeds[0].host == "db.example");
  CHECK(options.seeds[0].port == "7946");
  CHECK(options.seeds[1].host == "fd00::6");
  CHECK(options.seeds[1].port == "7946");
}

TEST_CASE("a seed can be the name of SRV records", "[tool][command line]") {
  const auto options = parse<tool::agent_options>(
      {"agent", "--seed", "_kv._udp.example", "--seed", "srv:kv.example", "--seed", "srv:99"});
  REQUIRE(options.seeds.size() == 3);
  CHECK(options.seeds[0].host == "_kv._udp.example");
  CHECK(options.seeds[1].host == "srv:kv.example");
  CHECK(options.seeds[2].host == "srv");
}

TEST_CASE("the scope of an IPv6 address can be the name of an interface", "[tool][command line]") {
  const std::string lo = std::to_string(::if_nametoindex("lo"));
  const auto bound = [](const char* text) {
    return artillery::to_string(parse<tool::agent_options>({"agent", "--bind", text, "--insecure"}).bind);
  };
  CHECK(bound("[fe80::1%lo]:7000") == "[fe80::1%" + lo + "]:7000");
  CHECK(bound("[fe80::1%lo]") == "[fe80::1%" + lo + "]:0");
  CHECK(bound("fe80::1%lo") == "[fe80::1%" + lo + "]:0");
  require_refused({{{"agent", "--bind", "[fe80::1%no-such]:7000", "--insecure"}, "--bind", "a numeric address"}});
}

TEST_CASE("the name of a network interface can stand for its address", "[tool][command line]") {
  CHECK(artillery::to_string(parse<tool::agent_options>({"agent", "--bind", "lo:7000"}).bind) == "127.0.0.1:7000");
  const auto options = parse<tool::agent_options>({"agent", "--advertise", "lo:7001"});
  CHECK(options.advertise_interface == "lo");
  CHECK(artillery::to_string(options.advertise) == "0.0.0.0:7001");
  CHECK(artillery::to_string(parse<tool::advertise_options>({"advertise", "lo"}).address) == "127.0.0.1:0");
  CHECK(parse<tool::advertise_options>({"advertise", "auto"}).address == artillery::endpoint{});
}

TEST_CASE("an interface that does not exist yet is accepted with --insecure, a misspelt address is not",
          "[tool][command line]") {
  const auto options = parse<tool::agent_options>({"agent", "--bind", "late0:7000", "--insecure"});
  CHECK(options.bind_interface == "late0");
  CHECK(options.bind.port() == 7000);
  CHECK(parse<tool::agent_options>({"agent", "--advertise", "late0", "--insecure"}).advertise_interface == "late0");
  require_refused({
      {{"agent", "--bind", "late0"}, "--bind", "lo"},
      {{"agent", "--bind", "10.0.0.300:7946", "--insecure"}, "--bind", "a numeric address"},
      {{"agent", "--bind", "10.0.0.x", "--insecure"}, "--bind", "a numeric address"},
      {{"agent", "--bind", "${IP}", "--insecure"}, "--bind", "a numeric address"},
      {{"agent", "--bind", "fd00::1:x", "--insecure"}, "--bind", "a numeric address"},
      {{"agent", "--bind", "fd00::1:7946", "--insecure"}, "--bind", "[::1]:7946"},
      {{"agent", "--seed", "fd00::1:7946"}, "--seed", "An IPv6 address with a port needs brackets"},
  });
}

TEST_CASE("of an interface's addresses, the agent prefers the one in the network of a seed, and avoids link-local ones",
          "[tool][command line]") {
  const auto at = [](const char* text) { return tool::parse_address(text).value(); };
  const std::vector own{at("10.8.0.2"), at("10.9.0.2"), at("fd00::2")};
  CHECK(tool::preferred_address(own, {}) == at("10.8.0.2"));
  CHECK(tool::preferred_address(own, {at("10.9.0.1")}) == at("10.9.0.2"));
  CHECK(tool::preferred_address(own, {at("fd00::1")}) == at("fd00::2"));
  CHECK(tool::preferred_address({at("169.254.3.4"), at("192.168.0.2")}, {}) == at("192.168.0.2"));
}

TEST_CASE("a bind address other than loopback needs a key or --insecure, and selects the LAN timings",
          "[tool][command line]") {
  CHECK_THAT(refusal_of({"agent", "--bind", "10.0.0.5:7946"}), Catch::Contains("artillery key generate") &&
                                                                   Catch::Contains("--key FILE") &&
                                                                   Catch::Contains("--insecure"));
  const auto with_key = parse<tool::agent_options>({"agent", "--bind", "10.0.0.5", "--key", "shop.key"});
  CHECK(with_key.key_file == "shop.key");
  CHECK(with_key.preset == artillery::timing_preset::lan);
  CHECK_THAT(refusal_of({"agent", "--key", "shop.key", "--insecure"}), Catch::Contains("--insecure"));
  CHECK_THAT(refusal_of({"agent", "--bind", "0.0.0.0"}), Catch::Contains("--bind"));
  CHECK(parse<tool::agent_options>({"agent", "--bind", "10.0.0.5", "--insecure"}).preset ==
        artillery::timing_preset::lan);
  CHECK(parse<tool::agent_options>({"agent", "--bind", "10.0.0.5", "--insecure", "--preset", "local"}).preset ==
        artillery::timing_preset::local);
}

TEST_CASE("an invalid agent option is rejected with its name and the allowed values", "[tool][command line]") {
  require_refused({
      {{"agent", "--bind", "db1.example"}, "--bind", "a numeric address"},
      {{"agent", "--bind", "127.0.0.1:99999"}, "--bind", "a numeric address"},
      {{"agent", "--advertise", "me"}, "--advertise", "a numeric address"},
      {{"agent", "--seed", "10.0.0.1:0"}, "--seed", "expected a host"},
      {{"agent", "--seed", ":7"}, "--seed", "expected a host"},
      {{"agent", "--expect", "8"}, "--expect", "expected 0 to 7"},
      {{"agent", "--expect", "-1"}, "--expect", "expected 0 to 7"},
      {{"agent", "--expect", "three"}, "--expect", "expected 0 to 7"},
      {{"agent", "--discovery-port", "0"}, "--discovery-port", "expected 1 to 65535"},
      {{"agent", "--replication-port", "65536"}, "--replication-port", "expected 1 to 65535"},
      {{"agent", "--no-discovery", "--discovery-port", "7"}, "--discovery-port", "--no-discovery"},
      {{"agent", "--preset", "fast"}, "--preset", "local, lan or wan"},
      {{"agent", "--value-size-max", "65M"}, "--value-size-max", "expected 1 to 64M"},
      {{"agent", "--log-level", "loud"}, "--log-level", "debug, info, warning or error"},
      {{"agent", "--cluster", ""}, "--cluster", "expected 1 to 64 bytes"},
      {{"agent", "--cluster", std::string(65, 'c')}, "--cluster", "expected 1 to 64 bytes"},
      {{"agent", "--name", std::string(65, 'n')}, "--name", "expected 1 to 64 bytes"},
      {{"agent", "-o", "xml"}, "--format", "table, json or jsonl"},
      {{"agent", "--frobnicate"}, "--frobnicate", "artillery agent --help"},
      {{"agent", "surplus"}, "surplus", "artillery agent --help"},
  });
}

TEST_CASE("an invalid option of another command is rejected with its name and the allowed values",
          "[tool][command line]") {
  require_refused({
      {{},
       "a command is missing",
       "members watch id tags join advertise forget reachability owners event send query answer"},
      {{"frobnicate"},
       "frobnicate",
       "members watch id tags join advertise forget reachability owners event send query answer"},
      {{"get"}, "KEY", "artillery get --help"},
      {{"get", ""}, "KEY", "expected 1 to 1024 bytes"},
      {{"get", std::string(1025, 'k')}, "KEY", "expected 1 to 1024 bytes"},
      {{"get", "k", "--consistency", "bounded"}, "--consistency", "strong, eventual"},
      {{"get", "k", "--consistency", "bounded:-5ms"}, "--consistency", "bounded:50ms"},
      {{"get", "k", "--timeout", "5"}, "--timeout", "500ms"},
      {{"get", "k", "--timeout", "0s"}, "--timeout", "1ms to 24h"},
      {{"get", "k", "--timeout", "25h"}, "--timeout", "1ms to 24h"},
      {{"get", "k", "--raw", "--output", "f"}, "--raw", "--output"},
      {{"get", "k", "--raw", "-o", "json"}, "--raw", "table"},
      {{"put", "k"}, "VALUE", "--file"},
      {{"put", "k", "v", "--file", "f"}, "--file", "VALUE"},
      {{"put", "k", "v", "w"}, "w", "artillery put --help"},
      {{"cas", "k", "v"}, "--version", "--absent"},
      {{"cas", "k", "v", "--version", "7"}, "--version", "1.42"},
      {{"cas", "k", "v", "--version", "0.1"}, "--version", "1.42"},
      {{"cas", "k", "v", "--version", "1.2", "--absent"}, "--version", "--absent"},
      {{"del"}, "KEY", "artillery del --help"},
      {{"del", "--prefix", ""}, "--prefix", "expected 1 byte or more"},
      {{"del", "k", "--prefix", "p"}, "--prefix", "KEY"},
      {{"get", "a", "b", "--raw"}, "--raw", "expected one KEY"},
      {{"get", "a", ""}, "KEY", "expected 1 to 1024 bytes"},
      {{"get", "k", "--route", "zone"}, "--route", "zone=a"},
      {{"put", "k", "v", "--expires", "0s"}, "--ttl", "1ms to 36500d"},
      {{"put", "k", "v", "--ack", "tail"}, "--ack", "all or head"},
      {{"scan", "--from", "b", "--to", "a"}, "--to", "ends before it begins"},
      {{"scan", std::string(1025, 'k')}, "--prefix", "expected 1 to 1024 bytes"},
      {{"scan", "--limit", "0"}, "--limit", "at least 1"},
      {{"scan", "--cursor", "?"}, "--cursor", "an earlier scan"},
      {{"changes", "--after", "7"}, "--after", "1.42"},
      {{"add", "k", "1.5"}, "AMOUNT", "64-bit"},
      {{"txn"}, "--put KEY VALUE", "artillery txn --help"},
      {{"txn", "--put", "k"}, "--put", "KEY VALUE"},
      {{"txn", "--put", "", "v"}, "--put", "expected 1 to 1024 bytes"},
      {{"txn", "--del", "k", "--expires", "1s"}, "--ttl", "--put KEY VALUE"},
      {{"txn", "--del", "k", "--else", "--del", "k"}, "--else", "a condition"},
      {{"txn", "--if-absent", "a", "--else", "--if-absent", "b"}, "--if-absent", "only operations"},
      {{"lock", "k", "--ttl", "5ms"}, "--ttl", "100ms to 24h"},
      {{"event"}, "TOPIC", "--listen"},
      {{"event", std::string(65, 't')}, "TOPIC", "expected 1 to 64 bytes"},
      {{"event", "t", "--listen"}, "TOPIC", "--listen"},
      {{"event", "t", "--count", "1"}, "--count", "--listen"},
      {{"event", "--listen", "--count", "0"}, "--count", "at least 1"},
      {{"members", "--count", "1"}, "--count", "--watch"},
      {{"members", "--tag", "=x"}, "--tag", "expected key or key=value"},
      {{"send"}, "MEMBER", "artillery send --help"},
      {{"send", "b"}, "TOPIC", "artillery send --help"},
      {{"send", "b", ""}, "TOPIC", "expected 1 to 64 bytes"},
      {{"send", "b", "t", "--reliable", "--best-effort"}, "--reliable", "--best-effort"},
      {{"send", "b", "t", "--timeout", "now"}, "--timeout", "1ms to 24h"},
      {{"query"}, "TOPIC", "artillery query --help"},
      {{"query", "t", "--timeout", "61m"}, "--timeout", "1ms to 1h"},
      {{"query", "t", "--tag", "=x"}, "--tag", "expected key or key=value"},
      {{"query", "t", "p", "q"}, "q", "artillery query --help"},
      {{"answer"}, "TOPIC", "artillery answer --help"},
      {{"answer", "t", "--count", "0"}, "--count", "at least 1"},
      {{"leave", "now"}, "now", "artillery leave --help"},
      {{"leave", "--timeout", "0s"}, "--timeout", "1ms to 24h"},
      {{"leave", "--reason", std::string(65, 'r')}, "--reason", "expected at most 64"},
      {{"watch", "--timeout", "soon"}, "--timeout", "500ms"},
      {{"reachability", "--timeout", "2h"}, "--timeout", "1ms to 1h"},
      {{"chain"}, "a command is missing", "artillery chain --help"},
      {{"chain", "nope"}, "there is no command 'chain nope'", "status add remove replace promote repair restart"},
      {{"chain", "resize", "0"}, "N", "1 to 7"},
      {{"chain", "resize", "3", "--root", "8"}, "--root", "1 to 7"},
      {{"chain", "add"}, "NODE", "artillery chain add --help"},
      {{"chain", "status", "a"}, "a", "artillery chain status --help"},
      {{"chain", "status", "--force"}, "--force", "artillery chain status --help"},
      {{"chain", "repair", "--yes"}, "--force", "artillery chain repair --help"},
      {{"members", "--watch", "--timeout", "soon"}, "--timeout", "500ms"},
      {{"seek", "printer", "--timeout", "1s", "--timeout", "2s"}, "--timeout", "can be given only once"},
  });
}

TEST_CASE("an unknown command or option gets the nearest name as a suggestion", "[tool][command line]") {
  require_refused({
      {{"stauts"}, "there is no command 'stauts'", "did you mean 'status'?"},
      {{"delte", "k"}, "there is no command 'delte'", "did you mean 'delete'?"},
      {{"chain", "stats"}, "there is no command 'chain stats'", "did you mean 'chain status'?"},
      {{"set", "k", "v"}, "there is no command 'set'", "did you mean 'put'?"},
      {{"state", "set", "k", "v"}, "there is no command 'state set'", "did you mean 'state put'?"},
      {{"agent", "--join", "a.example"}, "there is no option '--join'", "did you mean '--seed'?"},
      {{"help", "stauts"}, "there is no command 'stauts'", "did you mean 'status'?"},
      {{"chain", "stats", "--help"}, "there is no command 'chain stats'", "did you mean 'chain status'?"},
      {{"replace", "a", "b"}, "there is no command 'replace'", "did you mean 'chain replace'?"},
      {{"put", "k", "v", "--tll", "5s"}, "there is no option '--tll'", "did you mean '--ttl'?"},
      {{"put", "--tll", "5s"}, "there is no option '--tll'", "did you mean '--ttl'?"},
      {{"agent", "--shrads=3"}, "there is no option '--shrads'", "did you mean '--shards'?"},
      {{"state", "put", "k", "v", "--fiel", "f"}, "did you mean '--file'?", "artillery state put --help"},
      {{"lock", "k", "--wiat", "1s", "--", "ls", "-l"}, "there is no option '--wiat'", "did you mean '--wait'?"},
      {{"--name", "b", "status"}, "'--name'", "write options after it"},
      {{"add", "k", "-5", "surplus"}, "surplus", "artillery add --help"},
  });
}

TEST_CASE("help before a command shows its help", "[tool][command line]") {
  try {
    (void)tool::parse_command_line({"help", "chain", "replace"});
    FAIL("no help was shown");
  } catch (const tool::help_requested& help) {
    CHECK_THAT(help.text, Catch::Contains("Usage: artillery chain replace"));
  }
}

TEST_CASE("a refused combination names both options and the way out", "[tool][command line]") {
  require_refused({
      {{"agent", "--key", "k", "--insecure"}, "--key excludes --insecure", "remove one of the two"},
      {{"backup", "file", "--yes"}, "--yes requires --dir", "give both, or neither"},
      {{"agent", "--engine", "rocksdb", "--in-memory"}, "--in-memory", "remove one of the two"},
  });
}

TEST_CASE("a released name and its newer name mean the same", "[tool][command line]") {
  for (const char* name : {"--expires", "--ttl"}) {
    CHECK(parse<tool::write_options>({"put", "k", "v", name, "5s"}).expires == 5s);
    CHECK(refusal_of({"state", "put", "k", "v", name, "5s"}) == "it was accepted");
    CHECK_THAT(refusal_of({"txn", "--del", "k", name, "5s"}), Catch::Contains("expected --put KEY VALUE right before"));
  }
  for (const char* name : {"--set-expiry", "--set-ttl"})
    CHECK_THAT(refusal_of({"txn", name, "k", "soon"}), Catch::Contains("invalid value 'soon'"));
  for (const char* name : {"del", "delete"})
    CHECK(parse<tool::write_options>({name, "k"}).what == tool::write_options::kind::del);
  for (const char* name : {"--chains", "--shards"}) CHECK(parse<tool::agent_options>({"agent", name, "4"}).chains == 4);
  for (const char* name : {"--beat-min", "--heartbeat-min"})
    CHECK(parse<tool::agent_options>({"agent", name, "2s"}).beat_min == 2s);
}

TEST_CASE("options of get, put, cas and del are parsed", "[tool][command line]") {
  const auto get =
      parse<tool::get_options>({"get", "k", "--consistency", "bounded:50ms", "--timeout", "2s", "-o", "json"});
  CHECK(get.keys == std::vector<std::string>{"k"});
  CHECK(get.consistency == artillery::replication::bounded(50ms));
  CHECK(get.common.timeout == 2s);
  CHECK(get.common.format == tool::output_format::json);
  CHECK(parse<tool::get_options>({"get", "k"}).consistency == artillery::replication::strong);
  CHECK(parse<tool::get_options>({"get", "k", "--consistency", "bounded:3"}).consistency ==
        artillery::replication::bounded(3));
  CHECK(parse<tool::write_options>({"put", "k", "-"}).value == "-");
  CHECK(parse<tool::write_options>({"put", "k", ""}).value == "");
  CHECK(parse<tool::write_options>({"put", "k", "--", "-5"}).value == "-5");
  CHECK(parse<tool::write_options>({"cas", "k", "v", "--absent"}).expected.none());
  CHECK(parse<tool::write_options>({"cas", "k", "v", "--version", "3.9"}).expected ==
        artillery::replication::version{3, 9});
  CHECK(parse<tool::write_options>({"del", "k"}).what == tool::write_options::kind::del);
}

TEST_CASE("words that look like lists or separators stay as they are", "[tool][command line]") {
  for (const std::string& word : std::vector<std::string>{"[a,b]", "[]", "[[]]", "[[aabb]]", "[[1,2],[3]]", "{}",
                                                          "[::1]", "a,b", "%%", "++", "a\x1f", "\"a\""}) {
    INFO(word);
    CHECK(parse<tool::write_options>({"put", word, word}).key == word);
    CHECK(parse<tool::write_options>({"put", word, word}).value == word);
    CHECK(parse<tool::get_options>({"get", word}).keys == std::vector<std::string>{word});
    CHECK(parse<tool::get_options>({"get", "k", "--output=" + word}).output == word);
    CHECK(parse<tool::event_options>({"event", "t", word}).payload == word);
    CHECK(parse<tool::lock_options>({"lock", "k", "--", word, word}).program == std::vector<std::string>{word, word});
    CHECK(parse<tool::announce_options>({"announce", "t", "--port", "1", "--", word, "", word}).command ==
          std::vector<std::string>{word, "", word});
  }
  CHECK(parse<tool::event_options>({"event", "t", ""}).payload == "");
  CHECK_THAT(refusal_of({"del", "k", "[a]"}), Catch::Contains("[a]\n"));
}

TEST_CASE("an empty value is refused, unless it is data", "[tool][command line]") {
  std::optional<tool::command> unused;
  const auto program = tool::make_command_line(unused);
  for (const CLI::Option* option : program->get_subcommand("agent")->get_options()) {
    if (option->get_name() == "--help") continue;
    CHECK_THAT(refusal_of({"agent", option->get_name() + '=', "--in-memory"}), Catch::Contains(option->get_name()));
  }
  require_refused({
      {{"agent", "--dir", ""}, "--dir", "the value is empty: expected DIR"},
      {{"agent", "--dir", "--no-discovery"}, "--dir", "the value is missing before --no-discovery"},
      {{"leave", "--socket", ""}, "--socket", "empty"},
      {{"members", "--named", ""}, "--named", "empty"},
      {{"query", "t", "--named", ""}, "--named", "empty"},
      {{"get", "k", "--output", ""}, "--output", "empty"},
      {{"backup", "f", "--dir", ""}, "--dir", "empty"},
      {{"restore", "f", "--dir", ""}, "--dir", "empty"},
      {{"chain", "replace", "a", ""}, "NEW", "empty"},
      {{"chain", "restart", "--yes="}, "--yes", ""},
      {{"seek", "db", "--interface", ""}, "--interface", "empty"},
  });
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"append", "k", ""},
                                             {"txn", "--put", "k", "", "--append", "l", "--x="},
                                             {"scan", "", "--cursor", ""},
                                             {"lock", "k", "--value", "", "--", "echo", ""},
                                             {"leave", "--reason", ""}})
    CHECK(refusal_of(words) == "it was accepted");
}

TEST_CASE("a key that is given twice is refused, since one of its values would be lost", "[tool][command line]") {
  require_refused({
      {{"agent", "--tag", "a=1", "--tag", "a=2"}, "--tag", "'a=1' and 'a=2' have the same key"},
      {{"query", "t", "--tag", "a=1", "--tag", "a=2"}, "--tag", "the same key"},
      {{"members", "--tag", "a=1", "--tag", "a"}, "--tag", "the same key"},
      {{"tags", "a=1", "a=2"}, "TAG", "the same key"},
      {{"tags", "a=1", "--remove", "a"}, "--remove", "also set"},
      {{"tags", "--remove", "a", "b=1"}, "--remove", "before --remove"},
      {{"announce", "t", "--port", "1", "--txt", "a=1", "--txt", "a=2"}, "--txt", "the same key"},
  });
  CHECK(parse<tool::agent_options>({"agent", "--tag", "a=1", "--tag", "a=1"}).tags.size() == 1);
}

TEST_CASE("levels and other words may have capitals, and localhost is an address", "[tool][command line]") {
  const auto options =
      parse<tool::agent_options>({"agent", "--log-level", "INFO", "--preset", "WAN", "-o", "JSON", "--bind",
                                  "localhost", "--redis", "localhost", "--http", "LOCALHOST:80"});
  CHECK(options.log_level == artillery::log_level::info);
  CHECK(options.preset == artillery::timing_preset::wan);
  CHECK(options.bind_interface.empty());
  CHECK(options.redis == artillery::endpoint::v4(127, 0, 0, 1, 6379));
  CHECK(options.http == artillery::endpoint::v4(127, 0, 0, 1, 80));
  CHECK(parse<tool::monitor_options>({"monitor", "--log-level", "Warn"}).level == artillery::log_level::warning);
  CHECK(parse<tool::members_options>({"members", "--state", "Failed"}).state == "failed");
  CHECK(parse<tool::write_options>({"put", "k", "text"}).value == "text");
}

TEST_CASE("options of send, query, answer, leave, watch and reachability are parsed", "[tool][command line]") {
  const auto send = parse<tool::send_options>({"send", "b", "t", "-", "--best-effort"});
  CHECK(send.member == "b");
  CHECK(send.topic == "t");
  CHECK(send.payload == "-");
  CHECK(send.best_effort);
  CHECK_FALSE(parse<tool::send_options>({"send", "b", "t", "--reliable"}).best_effort);
  const auto query = parse<tool::query_options>(
      {"query", "t", "p", "--named", "b", "--named", "c", "--tag", "role=db", "--tag", "zone", "--timeout", "2s"});
  CHECK(query.payload == "p");
  CHECK(query.members == std::vector<std::string>{"b", "c"});
  CHECK(query.tags == tool::tag_filter{{"role", "db"}, {"zone", std::nullopt}});
  CHECK(query.common.timeout == 2s);
  CHECK(parse<tool::query_options>({"query", "--tag", "zone", "t"}).topic == "t");
  CHECK(parse<tool::query_options>({"query", "t"}).common.timeout == 5s);
  const auto answer = parse<tool::answer_options>({"answer", "t", "0.7", "--count", "3"});
  CHECK((answer.topic == "t" && answer.payload == "0.7" && answer.stream.count == 3U));
  CHECK(parse<tool::leave_options>({"leave", "--timeout", "30s"}).common.timeout == 30s);
  CHECK(parse<tool::watch_options>({"watch", "--timeout", "1s"}).stream.timeout == 1s);
  CHECK(parse<tool::reachability_options>({"reachability"}).common.timeout == 5s);
}

TEST_CASE("options of discover, announce and seek are parsed", "[tool][command line]") {
  const auto discover = parse<tool::discover_options>({"discover", "db", "--type", "web", "--once", "--interface", "lo",
                                                       "--port", "28000", "--provider", "links", "--provider",
                                                       "directory:/srv/a:b", "--cluster", "shop", "--timeout", "1s"});
  CHECK(discover.types == std::vector<std::string>{"db", "web"});
  CHECK((discover.once && discover.stream.timeout == 1s));
  CHECK((discover.common.cluster == "shop" && discover.common.port == 28000));
  REQUIRE(discover.common.providers.size() == 2);
  CHECK(discover.common.providers[1].argument == "/srv/a:b");
  CHECK(parse<tool::discover_options>({"discover"}).types.empty());

  const auto announce =
      parse<tool::announce_options>({"announce",       "db",    "--address",    "10.0.0.5:5432", "--address",
                                     "[fd00::5]:5432", "--txt", "role=primary", "--txt",         "fast",
                                     "--load",         "20",    "--ttl",        "10s",           "--name",
                                     "first",          "--",    "db",           "--port",        "1"});
  CHECK(announce.what.endpoints.size() == 2);
  CHECK(announce.what.txt == std::vector<artillery::discovery::txt_entry>{{"role", "primary"}, {"fast", ""}});
  CHECK((announce.what.load == 20 && announce.what.ttl == 10s && announce.what.protocol == "tcp"));
  CHECK(announce.command == std::vector<std::string>{"db", "--port", "1"});
  const auto everywhere = parse<tool::announce_options>({"announce", "web", "--port", "80"});
  CHECK(everywhere.what.endpoints ==
        std::vector{artillery::endpoint::v4(0, 0, 0, 0, 80), artillery::endpoint::v6({}, 80)});
  CHECK_FALSE(everywhere.what.name.empty());
  CHECK(parse<tool::seek_options>({"seek", "db", "--timeout", "2s"}).timeout == 2s);
  CHECK(parse<tool::agent_options>({"agent", "--provider", "directory:/srv"}).providers.size() == 1);
}

TEST_CASE("the options of discovery take one value each time, and leave the words after it", "[tool][command line]") {
  const auto announce = parse<tool::announce_options>(
      {"announce", "--interface", "lo", "web", "--port", "80", "--txt", "a=b", "--", "sh", "-c", "exit 3"});
  CHECK(announce.what.type == "web");
  CHECK(announce.common.interfaces == std::vector<std::string>{"lo"});
  CHECK(announce.what.txt.size() == 1);
  CHECK(announce.command == std::vector<std::string>{"sh", "-c", "exit 3"});
  CHECK(parse<tool::seek_options>({"seek", "--provider", "links", "db"}).type == "db");
}

TEST_CASE("an invalid option of discovery is rejected with its name and the allowed values", "[tool][command line]") {
  require_refused({
      {{"discover", "a b"}, "TYPE", "1 to 63 letters"},
      {{"discover", "--provider", "gossip"}, "--provider", "links|"},
      {{"discover", "--provider", "directory"}, "--provider", "directory:DIR"},
      {{"discover", "--provider", "links:eth0"}, "--provider", "no argument"},
      {{"discover", "--port", "0"}, "--discovery-port", "1 to 65535"},
      {{"agent", "--provider", "links", "--no-discovery"}, "--provider", "--no-discovery"},
      {{"agent", "--remote-link", "10.0.0.1", "--no-discovery"}, "--remote-link", "--no-discovery"},
      {{"agent", "--remote-link", "b.test"}, "--remote-link", "such as 10.0.0.5"},
      {{"seek", "db", "--remote-link", "b.test"}, "--remote-link", "such as 10.0.0.5"},
      {{"announce"}, "TYPE", "artillery announce --help"},
      {{"announce", "web"}, "--port", "--address"},
      {{"announce", "web", "--port", "80", "--address", "10.0.0.1:80"}, "--port", "--address"},
      {{"announce", "web", "--address", "10.0.0.1"}, "--address", "with a port"},
      {{"announce", "web", "--port", "80", "--name", "a\nb"}, "name", "control character"},
      {{"announce", "web", "--port", "80", "--name", ""}, "--name", "1 to 63 bytes"},
      {{"announce", "web", "--port", "80", "--provider", "dns:web.test"}, "--provider", "only finds services"},
      {{"announce", "web", "--port", "80", "--txt", "=x"}, "txt", "key"},
      {{"announce", "web", "--port", "80", "--load", "256"}, "--load", "0 to 255"},
      {{"announce", "web", "--port", "80", "--ttl", "500ms"}, "--ttl", "1s to 1h"},
      {{"seek"}, "TYPE", "artillery seek --help"},
      {{"seek", "db", "--timeout", "2h"}, "--timeout", "1ms to 1h"},
  });
}

TEST_CASE("options of the chain subcommands are parsed", "[tool][command line]") {
  using kind = tool::chain_options::kind;
  CHECK(parse<tool::chain_options>({"chain", "status"}).what == kind::status);
  const auto removal = parse<tool::chain_options>({"chain", "remove", "b", "--timeout", "2s"});
  CHECK(removal.what == kind::remove);
  CHECK(removal.node == "b");
  CHECK(removal.common.timeout == 2s);
  CHECK(parse<tool::chain_options>({"chain", "add", "b"}).what == kind::add);
  CHECK(parse<tool::chain_options>({"chain", "promote", "b"}).what == kind::promote);
  const auto repair = parse<tool::chain_options>({"chain", "repair"});
  CHECK((repair.node.empty() && !repair.force && !repair.confirmed));
  const auto asked = parse<tool::chain_options>({"chain", "repair", "--force"});
  CHECK((asked.what == kind::repair && asked.force && !asked.confirmed));
  const auto forced = parse<tool::chain_options>({"chain", "repair", "--force", "--yes"});
  CHECK((forced.force && forced.confirmed));
  CHECK(parse<tool::agent_options>({"agent", "--dir", "/var/lib/a"}).directory == "/var/lib/a");
}

TEST_CASE("the options --version and -V print the version", "[tool][command line]") {
  for (const char* flag : {"--version", "-V"}) {
    try {
      (void)tool::parse_command_line({flag});
      FAIL("no text");
    } catch (const tool::help_requested& requested) {
      CHECK_THAT(requested.text, Catch::Matchers::Matches("artillery " + std::string{artillery::version_text} +
                                                          R"(( \([0-9a-f]{8,}\))?\n)"));
    }
  }
}

TEST_CASE("the help of each command contains an example", "[tool][command line]") {
  for (const char* command :
       {"agent",  "members", "tags",     "join", "leave", "watch",  "reachability", "event",   "send",     "query",
        "answer", "status",  "can-stop", "get",  "put",   "cas",    "del",          "version", "discover", "announce",
        "seek",   "scan",    "changes",  "txn",  "add",   "append", "lock",         "reload",  "monitor",  "drain"}) {
    INFO(command);
    try {
      (void)tool::parse_command_line({command, "--help"});
      FAIL("--help was ignored");
    } catch (const tool::help_requested& help) {
      CHECK_THAT(help.text, Catch::Contains("--cluster"));
      CHECK_THAT(help.text, Catch::Contains(std::string{"Examples:\n  artillery "} + command));
    }
  }
}
