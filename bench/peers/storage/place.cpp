#include "place.hpp"

#include <poll.h>
#include <unistd.h>

#include <filesystem>
#include <stdexcept>

namespace peers::storage {

std::string place::new_directory() const {
  for (std::size_t number = 0;; ++number) {
    std::string path = directory + '/' + std::to_string(number);
    if (std::filesystem::create_directory(path)) return path;
  }
}

bool place::is_interrupted(artillery::duration within) const {
  pollfd watched{interrupt, POLLIN, 0};
  return ::poll(&watched, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(within).count())) > 0;
}

void place::pause(artillery::duration length) const {
  if (is_interrupted(length)) throw std::runtime_error{"interrupted"};
}

void place::wait_until(const std::string& awaited, const std::function<bool()>& holds) const {
  for (const auto deadline = artillery::clock::now() + wait_limit; !holds(); pause(std::chrono::milliseconds{2})) {
    if (artillery::clock::now() > deadline) throw std::runtime_error{"timed out waiting for " + awaited};
  }
}

std::string first_program_of(const std::vector<std::string>& paths) {
  for (const std::string& each : paths) {
    if (::access(each.c_str(), X_OK) == 0) return each;
  }
  throw std::runtime_error{"there is no " + paths.back() + "; './dev bench' with --peers installs it"};
}

std::vector<std::uint16_t> unused_ports(std::size_t count) {
  static std::uint16_t next = 10'000;  // below the ports that the kernel chooses
  std::vector<std::uint16_t> ports(count);
  for (std::uint16_t& each : ports) each = next++;
  return ports;
}

}  // namespace peers::storage
