#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/discovery/provider.hpp"

/// The ways to find services that `--provider` can name.
namespace tool {

/// `NAME[:ARGUMENT]`, as given on the command line.
struct provider_choice {
  std::string name;
  std::string argument;
};

/// Parses `NAME[:ARGUMENT]`. Returns a description of the problem in `problem` if the name is unknown, or if the
/// argument is missing or not allowed.
[[nodiscard]] std::optional<provider_choice> parse_provider(std::string_view text, std::string& problem);

/// How the known providers are written, such as `links|directory:DIR`.
[[nodiscard]] std::string provider_forms();
/// Lists the known providers with their meaning, for help pages.
[[nodiscard]] std::string provider_help();

/// Returns false if all of these providers only find services. Without a choice, the network links announce them.
[[nodiscard]] bool can_announce(const std::vector<provider_choice>& chosen);

/// What a beacon or a node is configured with.
struct provider_set {
  bool links = true;  ///< discovery on the network links of this machine
  std::vector<std::shared_ptr<artillery::discovery::provider>> others;
};

/// Makes the chosen providers. Without a choice, discovery uses only the network links. Providers that use the network
/// use only `interfaces`, unless the list is empty. Throws `failure` if a provider does not accept its argument.
[[nodiscard]] provider_set make_providers(const std::vector<provider_choice>& chosen,
                                          const std::vector<std::string>& interfaces);

/// Throws `failure` if there are remote links although discovery does not use `links`.
void check_remote_links(const std::vector<artillery::endpoint>& remote_links, bool uses_links);

}  // namespace tool
