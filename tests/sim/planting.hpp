#pragma once

#include "replication/mutant.hpp"

/// Activates a mutant of replication while this object exists.
template <class Mutation>
class planting {
public:
  explicit planting(Mutation mistake) { artillery::detail::plant(mistake); }
  planting(const planting&) = delete;
  planting& operator=(const planting&) = delete;
  ~planting() { artillery::detail::plant(Mutation::none); }
};
