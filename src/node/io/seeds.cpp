#include "node/io/seeds.hpp"

#include <variant>

#include "artillery/node/forward_seeds.hpp"

namespace artillery::detail {

void add_seeds(const discovery::event& what, const node_id& own, membership::cluster& to) {
  const auto* found = std::get_if<discovery::found>(&what);
  const auto* updated = std::get_if<discovery::updated>(&what);
  if (found != nullptr && found->what.instance == own) return;
  if (updated != nullptr && updated->what.instance == own) return;
  forward_seed(what, to);
}

}  // namespace artillery::detail
