#include <array>
#include <string>

#include "admin/raw_client.hpp"
#include "artillery.h"
#include "catch.hpp"
#include "support/scratch_directory.hpp"

TEST_CASE("a setting opens the control socket of a C program until its node is destroyed", "[c]") {
  const support::scratch_directory scratch;
  const std::string setting = "admin_socket=" + scratch.file("s");
  const std::array<const char*, 4> settings{"discover=false", "name=from-c", setting.c_str(), nullptr};
  artillery_node* first = nullptr;
  REQUIRE(artillery_node_create(settings.data(), &first, nullptr, 0) == ARTILLERY_OK);

  artillery_node* second = nullptr;
  std::array<char, 512> problem{};
  CHECK(artillery_node_create(settings.data(), &second, problem.data(), problem.size()) ==
        ARTILLERY_INVALID_CONFIGURATION);
  CHECK_THAT(problem.data(), Catch::Contains("choose another admin_socket"));

  const admin_test::raw_client client{scratch.file("s")};
  CHECK_THAT(client.ask(R"({"op":"status"})"), Catch::Contains("from-c"));
  artillery_node_destroy(first);
  CHECK(client.rest().empty());
}
