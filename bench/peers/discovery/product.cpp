#include "product.hpp"

namespace peers::discovery {

std::string_view to_string(product of) noexcept {
  switch (of) {
    case product::ours: return "artillery";
    case product::avahi: return "Avahi";
    case product::zeroconf: return "python-zeroconf";
    case product::floor: return "plain socket";
  }
  return {};
}

std::vector<std::string> command_of(product of, const std::string& directory, const std::string& host,
                                    const std::string& address) {
  const std::string built = FINDER_PROGRAMS;
  const std::string scripts = FINDER_SCRIPTS;
  switch (of) {
    case product::ours: return {built + "/artillery_finder"};
    case product::avahi: return {scripts + "/with-avahi.sh", AVAHI_FOLDER, directory, host, built + "/avahi_finder"};
    case product::zeroconf: return {scripts + "/zeroconf_finder.py", host, address};
    case product::floor: return {built + "/plain_finder"};
  }
  return {};
}

}  // namespace peers::discovery
