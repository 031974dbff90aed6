#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"

namespace artillery::etcd {

/// The addresses of etcd's host names. They are looked up in the background, and stay in use until a name server
/// answers otherwise. So no request waits for a name server once a name is known.
class address_cache {
public:
  /// A member in a container gets another address at each start.
  static constexpr std::chrono::seconds refresh_after{5};
  static constexpr std::chrono::seconds late_after{1};

  /// Returns the addresses of a host, separated by commas; nothing if no name server answered. It may block.
  using resolver = std::function<std::optional<std::string>(const std::string& host)>;
  [[nodiscard]] static std::optional<std::string> ask_system(const std::string& host);

  struct answer {
    std::string entry{};   ///< for `CURLOPT_RESOLVE`; empty if no address is known, or the URL has one
    bool is_late = false;  ///< no address is known, and the look-up has taken `late_after`
  };

  explicit address_cache(const std::vector<std::string>& endpoints, resolver look_up = ask_system);

  /// Never blocks. It also starts the look-ups that are due, at most one for each endpoint.
  [[nodiscard]] answer find(const std::string& url, time_point now);

private:
  struct host;

  void refresh(const std::shared_ptr<host>& which, time_point now) const;

  std::vector<std::shared_ptr<host>> hosts_;
  resolver look_up_;
};

}  // namespace artillery::etcd
