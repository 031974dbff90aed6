#include <stdexcept>

#include "data_model/data_nodes.hpp"

namespace data_model {
namespace {

void add_commands(node_config& config, std::size_t /*index*/) {
  config.command_steps_max = 20'000;
  config.commands["pop"] = [](command_context& objects, const bytes& queue) {
    const std::vector<entry> first = objects.scan(key_range::prefix(queue), 1);
    if (first.empty()) return bytes{};
    objects.erase(first[0].key);
    return *first[0].value;
  };
  config.commands["own"] = [](command_context& objects, const bytes&) {
    objects.put("q/0", "new");
    objects.put("q/9", "gone");
    objects.erase("q/9");
    objects.erase("q/1");
    return bytes{keys_of(objects.scan(key_range::prefix("q/"), 2)) + " " + std::string{objects.get("q/0")->text()}};
  };
  config.commands["faulty"] = [](command_context& objects, const bytes& fault) {
    objects.put("half", "applied");
    if (fault == bytes{"throws"}) throw std::runtime_error{"out of stock"};
    if (fault == bytes{"talks"}) return bytes{std::string(command_result_size_max + 1, 'x')};
    try {
      if (fault == bytes{"hides"}) objects.put("", "v");
      for (int i = 0;; ++i) fault == bytes{"spreads"} ? objects.put(std::to_string(i), "v") : objects.erase("k");
    } catch (const std::exception&) {
      return bytes{"all is well"};
    }
  };
}

ended<command_result> execute(data_nodes& chain, const std::string& name, const bytes& argument) {
  return chain.attempt<command_result>([&](auto done) { chain.tail().async_execute(name, argument, done); });
}

}  // namespace

TEST_CASE("a command runs against the head's newest state, and sees its own changes", "[commands]") {
  data_nodes chain{3, add_commands};
  chain.transact(transaction{}.put("q/1", "one").put("q/2", "two").put("q/3", "three"));
  CHECK(execute(chain, "own", "").result.value == bytes{"q/0 q/2 new"});
  std::vector<pending<command_result>> calls(4);
  for (const auto& each : calls) chain.tail().async_execute("pop", "q/", each);
  std::vector<bytes> jobs;
  jobs.reserve(calls.size());
  for (const auto& each : calls) jobs.push_back(chain.wait_for(each).result.value);
  std::sort(jobs.begin(), jobs.end());
  CHECK(jobs == std::vector<bytes>{"", "new", "three", "two"});
}

TEST_CASE("a command that fails names the cause and changes nothing", "[commands]") {
  data_nodes chain{1, add_commands};
  const auto fails = [&](const std::string& name, const bytes& argument, errc error, std::string_view cause) {
    const auto call = execute(chain, name, argument);
    INFO(call.result.problem);
    CHECK(call.error == error);
    CHECK(mentions(call.result.problem, cause));
    CHECK(chain.try_scan({}).result.objects.empty());
  };
  fails("faulty", "throws", errc::command_failed, "out of stock");
  fails("faulty", "loops", errc::budget_exceeded, "20000 steps");
  fails("faulty", "hides", errc::invalid_argument, "invalid key");
  fails("faulty", "spreads", errc::too_large, "10000 keys");
  fails("faulty", "talks", errc::too_large, "the limit is 16384");
  fails("typo", "", errc::unknown_command, "'typo'");
  fails("", "", errc::invalid_argument, "1 to 255 bytes");
}

}  // namespace data_model
