#include <CLI/Config.hpp>
#include <any>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "catch.hpp"
#include "command_line/command.hpp"
#include "config/agent_file.hpp"
#include "config/agent_options.hpp"
#include "config/event_script.hpp"
#include "config/settings.hpp"
#include "exit_code.hpp"
#include "support/scratch_directory.hpp"

namespace {

tool::agent_options options_from_file(const std::string& text, std::vector<std::string> words = {}) {
  const support::scratch_directory scratch;
  std::ofstream{scratch.file("agent.toml"), std::ios::binary} << text;
  words.insert(words.begin(), {"agent", "--config", scratch.file("agent.toml")});
  return std::any_cast<tool::agent_options>(tool::parse_command_line(words).options);
}

std::string mistake_in_file(const std::string& text, const std::vector<std::string>& words = {}) {
  try {
    (void)options_from_file(text, words);
  } catch (const tool::failure& failed) {
    CHECK(failed.code() == tool::exit_code::wrong_use);
    return failed.what();
  }
  return "it was accepted";
}

}  // namespace

TEST_CASE("a configuration file sets values, flags and lists, however it was saved", "[tool][config]") {
  const std::vector<std::string> lines{"name = \"a #1\" # comment",
                                       "[agent]",
                                       "; comment",
                                       "\texpect=3",
                                       "in-memory",
                                       "relay = False",
                                       "no-discovery = yes",
                                       "bind = '[::1]:7946'",
                                       "seed = [ # comment",
                                       "  \"a.example\",",
                                       "  b.example:1, # comment",
                                       "]",
                                       R"(tag = "k=\"\u00fc\\")",
                                       "tag = l=2"};
  for (const std::string line_end : {"\n", "\r\n", "\r", " \n\n"}) {
    std::string text = line_end == "\r\n" ? "\xEF\xBB\xBF" : "";
    for (const std::string& line : lines) text += line + (&line == &lines.back() ? "" : line_end);
    const tool::agent_options options = options_from_file(text);
    CHECK(options.common.name == "a #1");
    CHECK(options.expect == 3);
    CHECK(options.in_memory);
    CHECK_FALSE(options.relay);
    CHECK_FALSE(options.discover);
    CHECK(artillery::to_string(options.bind) == "[::1]:7946");
    REQUIRE(options.seeds.size() == 2);
    CHECK(options.seeds[1].port == "1");
    CHECK(options.tags == std::map<std::string, std::string>{{"k", "\"ü\\"}, {"l", "2"}});
  }
}

TEST_CASE("a configuration file has the same settings as for CLI11's own reader", "[tool][config]") {
  const std::string text =
      "# comment\n; comment\n[default]\nname = \"a b\"\nexpect=3 # comment\nrelay\nseed = [\"a\", \"b:1\",\n\"c\"]\n"
      "tag = a=1 b=2\nprovider = links,mdns\n\"dir\" = 'x'\n";
  std::istringstream input{text};
  const std::vector<CLI::ConfigItem> theirs = CLI::ConfigTOML{}.from_config(input);
  const std::vector<tool::config::setting> ours = tool::config::parse_settings(text, "file");
  REQUIRE(ours.size() == theirs.size());
  for (std::size_t i = 0; i < ours.size(); ++i) {
    std::vector<std::string> values;
    for (const auto& value : ours[i].values) values.push_back(value.text);
    CHECK(ours[i].name == theirs[i].name);
    CHECK(values == theirs[i].inputs);
  }
}

TEST_CASE("the command line wins over the configuration file, and both are checked together", "[tool][config]") {
  const auto options = options_from_file("expect = 3\ntag = [a=1, b=2]\nkey = shop.key\ninsecure = false\n",
                                         {"--expect", "5", "--tag", "c=3", "--bind", "192.0.2.1"});
  CHECK(options.expect == 5);
  CHECK(options.tags == std::map<std::string, std::string>{{"c", "3"}});
  CHECK(options.preset == artillery::timing_preset::lan);
  CHECK(options.config.overridden == std::set<std::string>{"expect", "tag"});
  CHECK_THAT(mistake_in_file("\nkey = shop.key", {"--insecure"}), Catch::Contains("agent.toml:2: --key excludes"));
  CHECK_THAT(mistake_in_file("expect = many", {"--expect", "5"}), Catch::Contains("agent.toml:1: expect: invalid"));
}

TEST_CASE("both names of a setting are one setting, which is reported by its released name", "[tool][config]") {
  for (const std::string name : {"chains", "shards"}) {
    const tool::agent_options options = options_from_file(name + " = 4");
    CHECK(options.chains == 4);
    CHECK(options.config.values.at("chains") == std::vector<std::string>{"4"});
    CHECK(options_from_file(name + " = 4", {"--shards", "2"}).config.overridden == std::set<std::string>{"chains"});
    CHECK_THAT(mistake_in_file('\n' + name + " = 17"), Catch::Contains("agent.toml:2: --shards: a single agent"));
  }
  CHECK_THAT(mistake_in_file("chains = 4\nshards = 2"), Catch::Contains(":2: shards is already set in line 1"));
  CHECK(tool::config::manual_name_of("chains") == "shards");
  CHECK(tool::config::manual_name_of("beat-min") == "heartbeat-min");
  CHECK(tool::config::manual_name_of("no-leases") == "no-leases");
  CHECK_THAT(mistake_in_file("cluster-key = a.key"), Catch::Contains("'key'"));
}

TEST_CASE("a mistake in a configuration file is refused with file, line and remedy", "[tool][config]") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"\r\n\r\nexpcet = 3", ":3: there is no setting 'expcet'; did you mean 'expect'?"},
      {"Log_Level = info", ":1: there is no setting 'Log_Level'; did you mean 'log-level'?"},
      {"--bind = 127.0.0.1", "did you mean 'bind'?"},
      {"data-dir = x", "did you mean 'dir'?"},
      {"colour = red", "`artillery agent --help` lists"},
      {"help", "there is no setting 'help'"},
      {"config = other.toml", "cannot name another one"},
      {"\nexpect = three", ":2: expect: invalid value 'three': expected 0 to"},
      {"seed = [\n'a',\n'b:0']", ":3: seed: invalid address 'b:0'"},
      {"seed = 'a, b'", "write a list as"},
      {"relay = maybe", ":1: relay: invalid value 'maybe': expected true or false"},
      {"name = a\n\nname = b", ":3: name is already set in line 1"},
      {"\nbind = 192.0.2.1", ":2: --bind: 192.0.2.1:0 is not a loopback address"},
      {"key =", "key has no value"},
      {"key = ''", "expected the path of a key file"},
      {"\ndir = ''", ":2: dir: the value is empty"},
      {"tag = a=1\ntag = a=2", ":2: tag: 'a=1' and 'a=2' have the same key"},
      {"dir", "expected dir = DIR"},
      {"dir = ~/data", "write the full path"},
      {"name = a b", "write quotes"},
      {"on-event = logger -t x", "write quotes"},
      {"tag = colour=#fff", "write quotes"},
      {"name = [a]", "not a list"},
      {"bind = [::1]:7946", "An IPv6 address needs quotes"},
      {"name = \"a\nexpect = 3", ":1: the quote \" does not end"},
      {"name = \"a\\", "unknown escape"},
      {"name = \"\\ud800\"", "not UTF-8"},
      {"name = \"a\"b", "after a quote"},
      {"name = “a”", "typographic quote"},
      {"name = Z\xFCrich", "save the file as UTF-8"},
      {std::string{"\xFF\xFEn\0", 4}, "UTF-16"},
      {"seed = ['a',\nexpect = 3", ":1: the list of seed lacks a comma or its ]"},
      {"seed = [", "lacks a comma or its ]"},
      {"expect: 3", "expected name = value"},
      {"[tags]", "there is no section 'tags'"},
      {"\x1b[2J = 1", "\\x1b"},
      {"on-event = 'member-failed=true'", "there is no event 'member-failed'; did you mean 'failed'?"},
      {"on-event = 'failed:x=true'", "expected user:TOPIC"},
      {"on-event = 'failed='", "expected PROGRAM"},
      {"on-event = '/nowhere/script x'", ":1: on-event: cannot run '/nowhere/script'"},
  };
  for (const auto& [text, expected] : cases) CHECK_THAT(mistake_in_file(text), Catch::Contains(expected));
}

TEST_CASE("a configuration file that is cut anywhere is parsed or refused", "[tool][config]") {
  const std::string whole = "[agent] #\n\"a\" = [ 'b', \"\\u00fc\\n\", #\nc ]\nd = e, `f`\ng";
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    try {
      const auto settings = tool::config::parse_settings(whole.substr(0, size), "file");
      CHECK(settings.size() <= 3);
    } catch (const tool::failure& failed) {
      CHECK_THAT(failed.what(), Catch::StartsWith("file:"));
    }
  }
}

TEST_CASE("the filter of an event script selects kinds, events and topics", "[tool][config]") {
  std::string problem;
  const auto script = tool::parse_event_script("chain, failed,user:a/b = run x=y", problem).value();
  CHECK(script.program == "run x=y");
  CHECK(script.wants("chain", "chain_formed", std::nullopt));
  CHECK(script.wants("member", "failed", std::nullopt));
  CHECK(script.wants("user", "message", "a/b"));
  CHECK_FALSE(script.wants("user", "user", "a"));
  CHECK_FALSE(script.wants("member", "left", std::nullopt));
  for (const char* plain : {"logger a=b", "./a=b", "env A=b run", "[ a = b ]", "run"})
    CHECK(tool::parse_event_script(plain, problem).value() == tool::event_script{{}, plain});
}
