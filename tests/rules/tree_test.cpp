#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "catch.hpp"
#include "rules/architecture.hpp"
#include "rules/core_inputs.hpp"
#include "worlds/operations/promises.hpp"

namespace {

namespace fs = std::filesystem;

std::string content_of(const fs::path& file) {
  std::ifstream in{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

std::vector<rules::source_file> sources_of(const fs::path& root) {
  std::vector<rules::source_file> files;
  for (const char* folder : {"include", "src", "tests", "tools", "bench", "examples"}) {
    if (!fs::exists(root / folder)) continue;
    for (const auto& entry : fs::recursive_directory_iterator{root / folder}) {
      std::string extension = entry.path().extension().string();
      const bool is_source = extension == ".hpp" || extension == ".cpp" || extension == ".h" || extension == ".c";
      if (!entry.is_regular_file() || !is_source) continue;
      files.push_back({fs::relative(entry.path(), root).generic_string(), content_of(entry.path())});
    }
  }
  std::sort(files.begin(), files.end(), [](const auto& a, const auto& b) { return a.path < b.path; });
  return files;
}

}  // namespace

TEST_CASE("the source tree complies with the architecture rules", "[rules]") {
  auto files = sources_of(ARTILLERY_SOURCE_DIR);
  REQUIRE(files.size() > 30);  // with a wrong folder this test would find no violations
  std::string text;
  for (const auto& one : rules::check_all(files)) text += one.text() + "\n";
  INFO(text);
  CHECK(text.empty());
}

TEST_CASE("every exemption from a rule is needed by some file", "[rules]") {
  std::string text;
  for (const auto& one : rules::unneeded(sources_of(ARTILLERY_SOURCE_DIR))) {
    text += std::string{one.rule} + " for " + std::string{one.path} + "\n";
  }
  INFO(text);
  CHECK(text.empty());
}

TEST_CASE("a simulated world calls each public input of each core", "[rules]") {
  std::vector<rules::source_file> files = sources_of(ARTILLERY_SOURCE_DIR);
  const std::vector<std::string> uncalled = rules::uncalled_inputs(files);
  const auto covers = [](const rules::undrawn_input& listed, const std::string& input) {
    return listed.input.ends_with('*') ? input.starts_with(listed.input.substr(0, listed.input.size() - 1))
                                       : input == listed.input;
  };
  for (const std::string& input : uncalled) {
    if (std::ranges::none_of(rules::undrawn_inputs(), [&](const auto& listed) { return covers(listed, input); }))
      FAIL_CHECK("[inputs] " << input
                             << ": no world calls it; draw it, for example in tests/worlds/operations/rare_calls.cpp");
  }
  for (const rules::undrawn_input& listed : rules::undrawn_inputs()) {
    INFO("a world calls " << listed.input << ": delete its entry in undrawn_inputs.cpp");
    CHECK(std::ranges::any_of(uncalled, [&](const std::string& input) { return covers(listed, input); }));
  }
}

TEST_CASE("the manual has the words of each promise and exemption of the generator", "[rules]") {
  namespace operations = artillery::sim::operations;
  std::vector<operations::quotation> all;
  all.reserve(operations::promises + operations::exemptions);
  for (std::size_t i = 0; i < operations::promises; ++i) all.push_back(source_of(static_cast<operations::promise>(i)));
  for (std::size_t i = 0; i < operations::exemptions; ++i)
    all.push_back(source_of(static_cast<operations::exemption>(i)));
  for (const auto& [page, words] : all) {
    std::string text = content_of(fs::path{ARTILLERY_SOURCE_DIR} / page);
    std::ranges::replace(text, '\n', ' ');
    text.erase(std::unique(text.begin(), text.end(), [](char one, char next) { return one == ' ' && next == ' '; }),
               text.end());
    INFO(page << " lacks the words of tests/worlds/operations/promises.cpp: " << words);
    CHECK((!words.empty() && text.find(words) != std::string::npos));
  }
}

TEST_CASE("compat.hpp lists the replacement of each deprecated name", "[rules]") {
  const fs::path headers = fs::path{ARTILLERY_SOURCE_DIR} / "include/artillery";
  const std::string list = content_of(headers / "compat.hpp");
  const std::string mark = "/// Deprecated ";
  for (const auto& entry : fs::recursive_directory_iterator{headers}) {
    if (!entry.is_regular_file()) continue;
    const std::string text = content_of(entry.path());
    for (std::size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1)) {
      const std::size_t from = text.find('`', at) + 1;
      CHECK_THAT(list, Catch::Contains(text.substr(from, text.find('`', from) - from)));
    }
  }
}

TEST_CASE("tests use only those names of Catch2 that catch.hpp provides for both versions", "[rules]") {
  const std::string scope = "Catch::";
  const std::vector<std::string> names{"Approx", "Contains", "EndsWith", "Generators::", "Matchers::", "StartsWith"};
  for (const auto& entry : fs::recursive_directory_iterator{fs::path{ARTILLERY_SOURCE_DIR} / "tests"}) {
    const std::string file = entry.path().filename().string();
    if (!file.ends_with("pp") || file.starts_with("catch") || file == "tree_test.cpp") continue;
    const std::string text = content_of(entry.path());
    INFO(entry.path());
    CHECK(text.find("<catch2/") == std::string::npos);
    for (std::size_t at = text.find(scope); at != std::string::npos; at = text.find(scope, at + 1)) {
      const std::string used = text.substr(at + scope.size(), 20);
      INFO(used);
      CHECK(std::ranges::any_of(names, [&](const std::string& name) { return used.starts_with(name); }));
    }
  }
}

TEST_CASE("documents and examples use no deprecated name", "[rules]") {
  // The names of compat.hpp, with enough context to tell them from plain words and from their replacements.
  const std::string spellings =
      ".none() >none() errc::other_genesis async_feed_ give_hint disregard_other_keys async_back_up(node use_key(node "
      "retire_key(node artillery::async_back_up artillery::use_key artillery::retire_key consistency::within "
      "consistency::lacking consistency::any outcome::ask kind::displaced tail_state::gated .stay( >stay( ::stay "
      "voter_place ::happening happening:: happening& .mend( ::mend .clog( world::clog kind::clog unclog";
  const fs::path root = ARTILLERY_SOURCE_DIR;
  std::vector<fs::path> files{root / "README.md", root / "ARCHITECTURE.md"};
  for (const char* folder : {"docs", "examples"}) {
    for (const auto& entry : fs::recursive_directory_iterator{root / folder}) {
      if (entry.is_regular_file()) files.push_back(entry.path());
    }
  }
  for (const fs::path& file : files) {
    const std::string text = content_of(file);
    std::istringstream words{spellings};
    for (std::string word; words >> word;) {
      if (text.find(word) != std::string::npos) FAIL_CHECK(file << " has '" << word << "': see artillery/compat.hpp");
    }
  }
}
