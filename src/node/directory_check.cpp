#include "node/directory_check.hpp"

#include "node/diagnosis/advice.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// If both folders are in use, `expect` chooses, as it did when they were written.
bool uses_lone_folder(const node_settings& settings, const directory_contents& found) noexcept {
  if (!found.has_lone_folder) return false;
  if (found.is_marked && !found.was_in_chain) return true;  // the migration was interrupted
  return !(found.has_data || found.was_in_chain) || (settings.expect == 1 && found.has_lone_data);
}

}  // namespace

directory_plan plan_directory(const node_settings& settings, const directory_contents& found, const std::string& path) {
  if (!settings.has_replica()) return {};
  const bool adopts = uses_lone_folder(settings, found);
  const bool is_marked = found.is_marked && !found.was_in_chain;
  const bool is_own_log = adopts || is_marked;
  const bool has_data = adopts ? found.has_lone_data || (is_marked && found.has_data) : found.has_data;
  const bool returns_to_chain = !is_own_log && found.was_in_chain;
  if (has_data && !returns_to_chain) {
    if (!settings.stores_objects) return {.objection = explain_ignored_disk(path)};
    if (!is_own_log && settings.expect == 1 && !found.was_lone) return {.objection = explain_foreign_log(path)};
  }
  directory_plan plan;
  const bool grows = has_data && !mutant(node_mutation::ignores_other_folder);
  plan.is_private = is_own_log ? settings.expect == 1 || grows : settings.expect == 1 && !has_data && !returns_to_chain;
  const bool has_private_log = plan.is_private && settings.stores_objects;
  plan.sets_chain_aside = adopts && !is_marked;
  plan.marks = (adopts || has_private_log) && !is_marked;
  plan.adopts_lone_folder = adopts;
  plan.sets_lone_folder_aside = found.has_lone_folder && !adopts;
  plan.drops_empty_log = is_own_log && !plan.is_private;
  plan.unmarks = (adopts || found.is_marked) && !plan.is_private;
  plan.guards = (found.has_lone_folder || has_private_log) && !found.was_lone && settings.chains == 0;
  return plan;
}

}  // namespace artillery::detail
