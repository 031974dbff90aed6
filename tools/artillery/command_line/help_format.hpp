#pragma once

#include <CLI/App.hpp>
#include <CLI/FormatterFwd.hpp>
#include <string>

namespace tool {

/// Formats help texts: names and types in one column, wrapped descriptions in the next, with the default and the
/// environment variable of each option. Exclusions between options are not shown. It uses nothing of CLI11's own
/// layout, which differs between versions, and breaks the lines of examples in newer ones.
class help_format : public CLI::FormatterBase {
public:
  [[nodiscard]] std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override;
};

}  // namespace tool
