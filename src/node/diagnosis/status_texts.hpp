#pragma once

#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "node/diagnosis/findings.hpp"

// Renders findings as the texts of a status.

namespace artillery::detail {

/// Returns the text of the first finding that this field shows, or an empty text.
[[nodiscard]] std::string remark_in(const health_report& health, status_field field);
/// Returns the texts for `node_status::warnings`, each once.
[[nodiscard]] std::vector<std::string> warnings_in(const health_report& health);
/// Returns why no node should be stopped now, or an empty text.
[[nodiscard]] std::string stop_remark_in(const health_report& health);

/// Sets all remarks and warnings from `status.health`. `lacks_chain`: the node's own chain is not in force.
void render_texts(node_status& status, bool lacks_chain);

}  // namespace artillery::detail
