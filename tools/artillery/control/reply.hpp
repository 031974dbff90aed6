#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "artillery/clock.hpp"
#include "control/protocol.hpp"
#include "exit_code.hpp"

namespace tool::control {

/// The agent does not know the `op` of a request, or has ignored a member of it.
class older_agent : public failure {
public:
  older_agent()
      : failure{exit_code::failed,
                "the agent is of an older release, which cannot do this; nothing was changed. Restart the agent with "
                "this release"} {}
};

/// Adds the protocol version and the timeout, after which the agent gives up, to a request.
[[nodiscard]] nlohmann::json with_deadline(nlohmann::json head, artillery::duration timeout);

/// An error that the agent has reported. The connection can take the next request.
class refusal : public failure {
public:
  refusal(exit_code code, const std::string& text, std::string word) : failure{code, text}, word_{std::move(word)} {}

  /// Returns the error code of the reply.
  [[nodiscard]] const std::string& word() const noexcept { return word_; }

private:
  std::string word_;
};

/// Throws a `refusal` if the reply reports an error, with the exit code for the error code.
void require_ok(const nlohmann::json& reply);

}  // namespace tool::control
