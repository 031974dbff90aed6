#pragma once

#include <optional>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/succession.hpp"

namespace artillery::detail {

/// A call of `node::async_force_chain`.
struct force_call {
  call_id call = 0;
  bool accepts_older_copy = false;
  bool disregards_keys = false;  ///< see `force_options::ignore_other_keys`
  bool needs_no_copy = false;    ///< for a root: a rebuild restarts the new chain if this replica cannot serve it
  std::uint64_t above = 0;       ///< the new epochs must also exceed this one, of a chain that is overruled
};

/// Replaces a chain that has lost the majority of its voters for good. The new chain has the data that this node holds.
class force_procedure {
public:
  enum class progress : std::uint8_t {
    none,
    has_register,  ///< the node must no longer use the lost chain
    has_chain      ///< the new chain is in force at this node
  };

  /// `started_at`: when the node started.
  explicit force_procedure(time_point started_at) noexcept : started_at_{started_at} {}

  void begin(const force_call& call) { calls_.push_back(call); }
  void on_reply(node_reply reply);
  /// `belongs`: the node belongs to a chain. `is_leaving`: it takes no further calls.
  [[nodiscard]] progress update(node_step& step, succession& successor, bool belongs, bool is_leaving);

  [[nodiscard]] bool is_active() const noexcept { return attempt_ || !calls_.empty(); }
  /// The size of the chain that was replaced. Valid after `progress::has_chain`.
  [[nodiscard]] std::size_t former_size() const noexcept { return former_size_; }

private:
  struct attempt {
    force_call call;
    time_point begun_at;
    bool has_asked = false;
    std::optional<replication::version> fork{};  ///< see `lineage::fork`
    std::optional<node_reply> reply{};
    std::optional<time_point> replied_at{};
  };

  [[nodiscard]] std::error_code objection_to(const force_call& call, const node_step& step, bool belongs) const;
  void ask_register(node_step& step, succession& successor);
  [[nodiscard]] progress finish(node_step& step, succession& successor);
  void end(std::error_code error, node_step& step, forced_chain result = {});

  time_point started_at_;
  std::vector<force_call> calls_;  ///< since the last update
  std::optional<attempt> attempt_;
  std::size_t former_size_ = 0;
};

}  // namespace artillery::detail
