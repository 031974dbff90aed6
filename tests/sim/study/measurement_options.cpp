#include "measurement_options.hpp"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "command_line/help_format.hpp"
#include "command_line/parsed_option.hpp"
#include "exit_code.hpp"
#include "notation.hpp"

namespace study {

void add_seed_option(CLI::App& app, measurement_options& options) {
  tool::add_parsed_option(app, "--seed", options.seed, tool::parse_number, "a whole number", "Seed of all runs")
      ->type_name("N")
      ->default_str("1");
}

void add_output_options(CLI::App& app, measurement_options& options, const std::string& row) {
  const auto is_json = [](const std::string& text) -> std::optional<bool> {
    if (text != "table" && text != "json") return std::nullopt;
    return text == "json";
  };
  tool::add_parsed_option(app, "-o,--format", options.json, is_json, "table or json", "Output format")
      ->type_name("table|json")
      ->default_str("table");
  app.add_option("--columns", options.columns, "Also write the numbers to this file, a line for each " + row)
      ->type_name("FILE");
}

void parse_options(CLI::App& app, std::vector<std::string> words) {
  app.formatter(std::make_shared<tool::help_format>());
  try {
    std::reverse(words.begin(), words.end());  // CLI11 expects the last word first
    app.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    throw tool::help_requested{app.help()};
  } catch (const CLI::ParseError& error) {
    throw tool::failure{tool::exit_code::wrong_use, error.what()};
  }
}

}  // namespace study
