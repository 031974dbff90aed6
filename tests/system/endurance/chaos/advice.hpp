#pragma once

#include <optional>
#include <string>
#include <vector>

namespace chaos {

/// The commands that the text of an agent's status names.
struct advice {
  struct replacement {
    std::string gone;  ///< an id, or its start
    std::string by;
  };

  std::optional<replacement> replace;  ///< `artillery chain replace GONE BY`
  std::vector<std::string> set_aside;  ///< the folders of `artillery backup FILE --dir FOLDER`, each once
};

[[nodiscard]] advice advice_in(const std::string& status);

}  // namespace chaos
