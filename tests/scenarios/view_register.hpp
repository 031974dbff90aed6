#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "replication/views/view_authority.hpp"

namespace artillery::scenarios {

/// The register that chooses the views of a scenario. Every replica that is not cut off from it can reach it.
class view_register {
public:
  void begin(replication::view genesis) { newest_ = std::move(genesis); }
  [[nodiscard]] const replication::view& newest() const noexcept { return newest_; }

  void cut_off(const std::string& name) { cut_off_.insert(name); }
  void mend(const std::string& name) { cut_off_.erase(name); }
  [[nodiscard]] bool reaches(const std::string& name) const { return !cut_off_.contains(name); }
  /// Answers a replica. Gates never end early, because there are no voters that could allow it.
  [[nodiscard]] replication::authority_answer answer(const replication::replica_id& who,
                                                     const replication::authority_question& question);

private:
  replication::view newest_;
  std::set<std::string> cut_off_;
};

}  // namespace artillery::scenarios
