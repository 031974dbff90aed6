#include "key_support.hpp"

#include <filesystem>

#include "exit_code.hpp"
#include "system/file_content.hpp"
#ifdef ARTILLERY_HAS_TLS
#include "artillery/tls.hpp"
#endif

namespace tool {

using artillery::cluster_keys;

#ifdef ARTILLERY_HAS_TLS

namespace {

constexpr std::size_t key_file_size_max = 16'384;

template <class Call>
auto with_failures(Call call) {
  try {
    return call();
  } catch (const artillery::key_error& refused) {
    throw failure{exit_code::failed, refused.what()};
  }
}

/// Some programs take the key itself on the command line, where other users can read it. Does not repeat the key.
void require_path(const std::string& path) {
  if (std::filesystem::exists(path)) return;
  try {
    (void)artillery::tls::make_keys(path);
  } catch (const artillery::key_error&) {
    return;
  }
  throw failure{exit_code::wrong_use,
                "expected the path of a key file, not the key itself, which other users of this host can now read. "
                "Make another key: artillery key generate FILE"};
}

}  // namespace

bool can_use_keys() noexcept {
  return true;
}

std::shared_ptr<cluster_keys> read_keys(const std::string& path) {
  if (path.empty()) return nullptr;
  require_path(path);
  return with_failures([&] { return artillery::tls::read_keys(path); });
}

std::shared_ptr<cluster_keys> make_keys(std::string_view contents) {
  return with_failures([&] { return artillery::tls::make_keys(contents); });
}

std::string generate_key() {
  return artillery::tls::generate_key();
}

void write_key_file(const std::string& path, std::string_view contents) {
  with_failures([&] { artillery::tls::write_key_file(path, contents); });
}

std::string read_key_file(const std::string& path) {
  if (path != "-") return with_failures([&] { return artillery::tls::read_key_file(path); });
  std::string contents = read_content(path, key_file_size_max);
  (void)make_keys(contents);
  return contents;
}

#else

namespace {

[[noreturn]] void refuse() {
  throw failure{exit_code::failed,
                "this program was built without OpenSSL 3, so it cannot use keys. Install OpenSSL's headers (Debian: "
                "apt-get install libssl-dev), and build the program again with ARTILLERY_TLS=ON, the default"};
}

}  // namespace

bool can_use_keys() noexcept {
  return false;
}

std::shared_ptr<cluster_keys> read_keys(const std::string& path) {
  if (path.empty()) return nullptr;
  refuse();
}

std::shared_ptr<cluster_keys> make_keys(std::string_view) {
  refuse();
}

std::string generate_key() {
  refuse();
}

void write_key_file(const std::string&, std::string_view) {
  refuse();
}

std::string read_key_file(const std::string&) {
  refuse();
}

#endif

}  // namespace tool
