#include "support/scratch_directory.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace support {

namespace {

std::string short_temporary_path() {
  constexpr std::size_t path_max = 64;
  const char* given = std::getenv("TMPDIR");
  return given != nullptr && given[0] == '/' && std::string_view{given}.size() <= path_max ? given : "/tmp";
}

}  // namespace

scratch_directory::scratch_directory() : scratch_directory{short_temporary_path()} {}

scratch_directory::scratch_directory(const std::string& parent)
    : path_{(std::filesystem::path{parent} / "artillery-temp-XXXXXX").string()} {
  if (::mkdtemp(path_.data()) == nullptr)
    throw std::system_error{errno, std::generic_category(), "cannot create the directory " + path_};
}

scratch_directory::~scratch_directory() {
  if (is_kept_) return;
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

}  // namespace support
