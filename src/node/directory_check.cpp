#include "node/directory_check.hpp"

#include "node/diagnosis/advice.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

std::string objection_to_directory(const node_settings& settings, const directory_contents& found,
                                   const std::string& path) {
  // Many chains have their own check, which refuses both folders.
  if (!settings.has_replica() || settings.chains != 0 || mutant(node_mutation::ignores_other_folder)) return {};
  const bool is_lone = settings.expect == 1;
  if (!is_lone && found.was_in_chain) return {};  // it returns to that chain, and founds none
  if (is_lone ? found.has_lone_data : found.has_shared_data)
    return settings.stores_objects ? std::string{} : explain_ignored_disk(path);
  const bool has_other = is_lone ? found.has_shared_data || found.was_in_chain : found.has_lone_data;
  return has_other ? explain_other_size(path, settings.expect) : std::string{};
}

}  // namespace artillery::detail
