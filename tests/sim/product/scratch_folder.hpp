#pragma once

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "support/scratch_directory.hpp"

namespace sim_product {

/// Reads and writes whole files in a scratch directory.
struct scratch_folder {
  [[nodiscard]] std::string read(const std::string& name) const {
    std::ifstream in{directory.file(name)};
    return {std::istreambuf_iterator<char>{in}, {}};
  }
  void write(const std::string& name, const std::string& text) const { std::ofstream{directory.file(name)} << text; }

  support::scratch_directory directory;
  std::string path = directory.path();
};

}  // namespace sim_product
