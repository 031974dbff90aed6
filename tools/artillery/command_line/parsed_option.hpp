#pragma once

#include <CLI/App.hpp>
#include <string>
#include <utility>

namespace tool {

/// Adds an option whose text is converted by `parse`. If that returns nothing, the error says that `expected` was
/// expected.
template <class Value, class Parse>
CLI::Option* add_parsed_option(CLI::App& app, const std::string& name, Value& target, Parse parse,
                               const std::string& expected, const std::string& description) {
  const std::size_t first = name.find("--") == std::string::npos ? 0 : name.find("--");
  const std::string shown = name.substr(first, name.find(',', first) - first);
  return app.add_option_function<std::string>(
      name,
      [&target, parse, expected, shown](const std::string& text) {
        auto value = parse(text);
        if (!value) throw CLI::ValidationError(shown, "invalid value '" + text + "': expected " + expected);
        target = std::move(*value);
      },
      description);
}

}  // namespace tool
