#include "providers.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <exception>
#include <sstream>
#include <stdexcept>

#include "artillery/discovery/directory.hpp"
#include "artillery/discovery/dns.hpp"
#include "artillery/discovery/mdns.hpp"
#include "exit_code.hpp"
#ifdef ARTILLERY_HAS_DHT
#include "artillery/discovery/dht.hpp"
#endif

namespace tool {

namespace {

using artillery::discovery::dns_options;
using artillery::discovery::make_directory_provider;
using artillery::discovery::make_dns_provider;
using artillery::discovery::make_mdns_provider;
using artillery::discovery::mdns_options;
using artillery::discovery::provider;
#ifdef ARTILLERY_HAS_DHT
using artillery::discovery::dht_options;
using artillery::discovery::make_dht_provider;
#endif
using interface_list = std::vector<std::string>;

struct provider_kind {
  std::string_view name;
  std::string_view argument;  ///< as in the help; empty: takes none; in brackets: may be left out
  std::string_view meaning;
  /// Makes the provider, which should use only these network interfaces; empty: all. Null: built into each beacon.
  std::shared_ptr<provider> (*make)(const std::string& argument, const interface_list& interfaces);
  bool announces = true;  ///< false: only finds services
};

constexpr std::array kinds{
    provider_kind{"links", "", "broadcast on the networks of this host", nullptr},
    provider_kind{"mdns", "", "multicast DNS: services of Avahi, Bonjour, printers and phones, and to them",
                  [](const std::string&, const interface_list& interfaces) {
                    mdns_options options;
                    options.interfaces = interfaces;
                    return make_mdns_provider(std::move(options));
                  }},
    provider_kind{"dns", "NAME",
                  "a name in DNS: host, host:port, or _service._proto.domain for SRV records; only finds services",
                  [](const std::string& name, const interface_list&) {
                    dns_options options;
                    options.names = {name};
                    if (const std::string problem = options.validate(); !problem.empty())
                      throw std::invalid_argument{problem};
                    return make_dns_provider(std::move(options));
                  },
                  false},
#ifdef ARTILLERY_HAS_DHT
    provider_kind{"dht", "HOST:PORT,...",
                  "the distributed hash table of these nodes; $ARTILLERY_DHT_SECRET keeps outsiders out",
                  [](const std::string& nodes, const interface_list&) {
                    dht_options options;
                    std::istringstream list{nodes};
                    for (std::string node; std::getline(list, node, ',');) options.bootstrap.push_back(node);
                    if (const char* secret = std::getenv("ARTILLERY_DHT_SECRET")) {
                      if (*secret == '\0')
                        throw std::invalid_argument{"$ARTILLERY_DHT_SECRET is empty: set or unset it"};
                      options.secret = secret;
                    }
                    if (const std::string problem = options.validate(); !problem.empty())
                      throw std::invalid_argument{problem};
                    return make_dht_provider(std::move(options));
                  }},
#endif
    provider_kind{"directory", "DIR", "files in a directory that all hosts share, such as a network drive",
                  [](const std::string& path, const interface_list&) { return make_directory_provider(path); }},
};

std::string form_of(const provider_kind& kind) {
  const std::string name{kind.name};
  if (kind.argument.empty()) return name;
  return kind.argument.starts_with('[') ? name + "[:" + std::string{kind.argument.substr(1)}
                                        : name + ':' + std::string{kind.argument};
}

const provider_kind* kind_of(std::string_view name) {
  const auto* const at = std::find_if(kinds.begin(), kinds.end(), [&](const auto& kind) { return kind.name == name; });
  return at == kinds.end() ? nullptr : at;
}

}  // namespace

std::optional<provider_choice> parse_provider(std::string_view text, std::string& problem) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  provider_choice made{std::string{text.substr(0, colon)}, std::string{text.substr(std::min(colon + 1, text.size()))}};
  const provider_kind* kind = kind_of(made.name);
  if (kind == nullptr) {
    problem = "there is no provider '" + made.name + "'; the providers are " + provider_forms();
  } else if (made.argument.empty() && !kind->argument.empty() && !kind->argument.starts_with('[')) {
    problem = "the provider " + made.name + " needs an argument: " + form_of(*kind);
  } else if (!made.argument.empty() && kind->argument.empty()) {
    problem = "the provider " + made.name + " takes no argument";
  } else {
    return made;
  }
  return std::nullopt;
}

std::string provider_forms() {
  std::string forms;
  for (const provider_kind& kind : kinds) forms += (forms.empty() ? "" : "|") + form_of(kind);
  return forms;
}

std::string provider_help() {
  constexpr std::size_t width = 20;
  std::string text = "Providers, which find and announce services:\n";
  for (const provider_kind& kind : kinds) {
    const std::string form = form_of(kind);
    text += "  " + form + std::string(width - std::min(form.size(), width - 2), ' ') + std::string{kind.meaning} + '\n';
  }
  return text +
         "Without --provider, discovery uses `links`. With it, discovery uses only the providers that are named.";
}

bool can_announce(const std::vector<provider_choice>& chosen) {
  return chosen.empty() || std::any_of(chosen.begin(), chosen.end(), [](const provider_choice& one) {
           const provider_kind* kind = kind_of(one.name);
           return kind != nullptr && kind->announces;
         });
}

provider_set make_providers(const std::vector<provider_choice>& chosen, const interface_list& interfaces) {
  provider_set made;
  made.links = chosen.empty();
  for (const provider_choice& one : chosen) {
    const provider_kind* kind = kind_of(one.name);
    if (kind == nullptr || kind->make == nullptr) {
      made.links = true;
      continue;
    }
    try {
      made.others.push_back(kind->make(one.argument, interfaces));
    } catch (const std::exception& refused) {
      throw wrong_option{{"--provider"}, "--provider " + one.name + ':' + one.argument + ": " + refused.what()};
    }
  }
  return made;
}

void check_remote_links(const std::vector<artillery::endpoint>& remote_links, bool uses_links) {
  if (!remote_links.empty() && !uses_links)
    throw wrong_option{{"--remote-link", "--provider"},
                       "--remote-link has no effect without --provider links: add that option"};
}

}  // namespace tool
