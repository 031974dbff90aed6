#pragma once

#include <string>

#include "catch.hpp"
#include "nlohmann/json.hpp"
#include "tool/processes.hpp"

namespace tests {

/// Three agents that formed a chain, in which `k` is "v".
struct chain_of_three {
  chain_of_three() {
    for (const running_agent* one : {&a, &b, &c}) {
      REQUIRE(one->command({"status", "--wait", "--timeout", "20s"}).code == 0);
    }
    REQUIRE(a.command({"put", "k", "v"}).code == 0);
  }

  running_agent a{{"--expect", "3", "--name", "a"}};
  std::string seed = nlohmann::json::parse(a.command({"status", "-o", "json"}).out).at("membership");
  running_agent b{{"--expect", "3", "--name", "b", "--seed", seed}};
  running_agent c{{"--expect", "3", "--name", "c", "--seed", seed}};
};

}  // namespace tests
