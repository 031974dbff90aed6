#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>

namespace sim_product {

/// A new directory, which is removed with this object.
struct scratch_folder {
  scratch_folder() {
    if (::mkdtemp(path.data()) == nullptr) throw std::runtime_error{"cannot create " + path};
  }
  scratch_folder(const scratch_folder&) = delete;
  scratch_folder& operator=(const scratch_folder&) = delete;
  ~scratch_folder() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }

  [[nodiscard]] std::string read(const std::string& name) const {
    std::ifstream in{path + "/" + name};
    return {std::istreambuf_iterator<char>{in}, {}};
  }
  void write(const std::string& name, const std::string& text) const { std::ofstream{path + "/" + name} << text; }

  std::string path = (std::filesystem::temp_directory_path() / "artillery-sim-XXXXXX").string();
};

}  // namespace sim_product
