#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>
#include "admin/text/printable.hpp"

namespace tool::output {

using artillery::admin::printable;

/// Rows under headings, each column as wide as its widest cell.
class table {
public:
  explicit table(std::vector<std::string> headings);
  /// Adds a row. Cells are passed through `printable`.
  void add(std::vector<std::string> cells);
  [[nodiscard]] std::string text() const;

private:
  std::vector<std::vector<std::string>> rows_;
};

/// Names and values, one pair per line, with aligned values.
class listing {
public:
  void add(std::string name, std::string_view value);
  [[nodiscard]] std::string text() const;

private:
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace tool::output
