#pragma once

#include <string>
#include <vector>

#include "artillery/admin.hpp"
#include "artillery/chains/types.hpp"
#include "artillery/node/types.hpp"

namespace artillery::c_api {

struct settings {
  node_config node;
  chains::config chains;  ///< `read_settings` puts it into `node`
  std::vector<std::string> seed_names;
  log_level least_logged = log_level::info;
  admin::config admin;
};

/// Reads a list of "name=value" that ends with NULL. Throws `refusal` if the configuration is invalid.
[[nodiscard]] settings read_settings(const char* const* list);

}  // namespace artillery::c_api
