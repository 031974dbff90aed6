#pragma once

#include <functional>
#include <system_error>

#include "artillery/replication/authority.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// Receives the authority's answer, on any thread. The only error is `errc::invalid_configuration`: there is no view,
/// and there never will be one.
using authority_callback = std::function<void(std::error_code, const authority_answer&)>;

/// Passes a core's request to an authority. If the authority cannot answer, the core receives nothing, or an answer
/// that says so. It then asks again.
void put_question(authority& decides, const replica_id& who, const authority_question& question,
                  authority_callback told);

}  // namespace artillery::replication
