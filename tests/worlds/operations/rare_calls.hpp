#pragma once

#include "worlds/operations/site.hpp"

namespace artillery::sim::operations {

/// Makes calls at one node that no other step needs, and cancels most of them. None may break a promise or an
/// invariant.
void make_rare_calls(site& where, const step& what);

}  // namespace artillery::sim::operations
