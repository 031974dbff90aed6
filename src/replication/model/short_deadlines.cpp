#include "replication/model/short_deadlines.hpp"

#include <optional>
#include <utility>

#include "replication/model/reserved.hpp"

namespace artillery::replication {

record in_long_form(record next) {
  detail::short_list<object_effect> effects;
  effects.reserve(effects_in_long_form(next));
  for (object_effect& each : next.effects) {
    const std::optional<duration> deadline = std::exchange(each.deadline, std::nullopt);
    const object_effect& moved = effects.push_back(std::move(each));
    if (!deadline) continue;
    object terms = terms_object(moved.key.text(), next.version(), *deadline);
    effects.push_back({terms.newest.value ? object_effect::kind::put : object_effect::kind::erase, std::move(terms.key),
                       std::move(terms.newest.value).value_or(bytes{}), terms.newest.checksum});
  }
  next.effects = std::move(effects);
  return next;
}

}  // namespace artillery::replication
