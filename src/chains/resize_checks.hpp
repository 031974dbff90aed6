#pragma once

#include <cstddef>
#include <string>
#include <system_error>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

struct resize_refusal {
  std::error_code error{};  ///< none: the resize is allowed
  std::string reason{};
};

/// Decides whether each chain can have this number of copies.
[[nodiscard]] resize_refusal check_resize(std::size_t copies, const settings& own, const table_rows& table,
                                          const host_list& hosts);

}  // namespace artillery::chains
