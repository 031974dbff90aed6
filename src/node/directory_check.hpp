#pragma once

#include <string>

#include "node/node_facts.hpp"

namespace artillery::detail {

/// What a node's directory holds before the node starts. A log that cannot be read counts as data.
struct directory_contents {
  bool has_lone_folder = false;  ///< the folder `alone` of a lone node up to 0.3
  bool has_lone_data = false;    ///< that folder has writes
  bool has_data = false;         ///< the folder `chain` has writes, or `root` with many chains
  bool was_in_chain = false;     ///< the folder `register` names a shared chain
  bool is_marked = false;        ///< the file `chain.private`: the log is not shared, unless `register` says so
  bool was_lone = false;         ///< the file `alone`
};

/// How a node starts. The changes of the directory happen in this order. After a crash between any two of them, the
/// next plan has the remaining ones.
struct directory_plan {
  std::string objection{};  ///< why the node must not start, and what to do; then nothing else is set
  bool is_private = false;  ///< see `node_facts::is_private`

  bool sets_chain_aside = false;  ///< the log and the vote of a shared chain make room for the lone folder
  bool marks = false;
  bool adopts_lone_folder = false;  ///< it becomes the folder `chain`
  bool sets_lone_folder_aside = false;
  bool drops_empty_log = false;  ///< its epochs would make the node wait for an earlier chain
  bool unmarks = false;
  bool guards = false;  ///< the file `alone` stops releases up to 0.3, which would begin an empty chain there
};

/// Decides how a node starts with the directory at `path`. It never begins an empty chain beside data.
[[nodiscard]] directory_plan plan_directory(const node_settings& settings, const directory_contents& found,
                                            const std::string& path);

}  // namespace artillery::detail
