#include "network/authority.hpp"

#include <stdexcept>

#include "exit_code.hpp"
#ifdef ARTILLERY_HAS_ETCD
#include "artillery/etcd.hpp"
#endif

namespace tool {

std::shared_ptr<artillery::chains::table> open_authority(const authority_options& options) {
  if (options.endpoints.empty()) return nullptr;
#ifdef ARTILLERY_HAS_ETCD
  artillery::etcd::config config;
  config.endpoints = options.endpoints;
  config.prefix = options.prefix;
  config.ca_file = options.ca_file;
  config.cert_file = options.cert_file;
  config.key_file = options.key_file;
  try {
    return artillery::etcd::open_table(config);
  } catch (const std::invalid_argument& wrong) {
    throw wrong_option{{"--authority"}, std::string{"--authority: "} + wrong.what()};
  }
#else
  throw wrong_option{{"--authority"},
                     "--authority: this program was built without the component etcd. Build it with that component, or "
                     "leave the option out: the agents then keep the views themselves"};
#endif
}

}  // namespace tool
