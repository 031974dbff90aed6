#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/disk_calls.hpp"
#include "node/io/node_life.hpp"
#include "node/io/node_modules.hpp"
#include "node/io/strand_handlers.hpp"
#include "node/node_actions.hpp"

namespace artillery::detail {

/// Carries out the actions of a node's core with the node's modules. Use it on the node's strand.
class action_runner {
public:
  /// The handlers are called later, on the strand.
  action_runner(node_modules& modules, node_life& life, const strand_handlers& on_strand,
                std::function<void(node_reply)> on_reply, std::function<void(call_result)> on_shards_result)
      : modules_{modules},
        life_{life},
        on_strand_{on_strand},
        on_reply_{std::move(on_reply)},
        on_shards_result_{std::move(on_shards_result)},
        joined_file_{on_strand.strand()},
        key_file_{on_strand.strand()} {}

  void run(node_action what);
  /// Blocks until the files of earlier actions are written, or their disk hangs.
  void await_files();

private:
  void perform(action::set_tags& what);
  void perform(action::send_message& what);
  void perform(action::ask_members& what);
  void perform(action::answer_query& what);
  void perform(action::use_key& what);
  void perform(action::leave_cluster& what);
  void perform(action::move_replica& what);
  void perform(action::set_detours& what);
  void perform(action::hint& what);
  void perform(action::retire& what);
  void perform(action::cancel_retire& what);
  void perform(action::forget_view& what);
  void perform(action::rename_replica& what);
  void perform(action::resign& what);
  void perform(action::change_view& what);
  void perform(action::locate_voters& what);
  void perform(action::found_register& what);
  void perform(action::found_private_register& what);
  void perform(action::share_register& what);
  void perform(action::use_voters& what);
  void perform(action::follow_voters& what);
  void perform(action::pass_vote& what);
  void perform(action::read_register& what);
  void perform(action::change_voter& what);
  void perform(action::force_register& what);
  void perform(action::force_from_copy& what);
  void perform(action::leave_register& what);
  void perform(action::stop_voting& what);
  void perform(action::store_genesis& what);
  void perform(action::store_lineage& what);
  void perform(action::start_client& what);
  void perform(action::move_client& what);
  void perform(action::bind_client& what);
  void perform(action::drop_client& what);
  void perform(action::probe_chain& what);
  void perform(action::serve_calls& what);
  void perform(action::refuse_calls& what);
  void perform(action::write_size& what);
  void perform(action::store_size& what);
  void perform(action::want_replicas& what);
  void perform(action::forget_displacement& what);
  void perform(action::call_shards& what);
  void perform(action::leave_shards& what);

  // These return the handlers of operations, by their results.
  [[nodiscard]] auto reply_with_error(std::optional<ticket> to);
  [[nodiscard]] auto reply_with_view(ticket to);
  [[nodiscard]] auto reply_with_register(ticket to);
  /// Writes a file of the folder `register`, and logs a failure.
  void store_file(const std::string& name, std::function<std::error_code()> write);
  void collect_answers(std::uint64_t query, bool reports_each, node_reply so_far);

  node_modules& modules_;
  node_life& life_;
  const strand_handlers& on_strand_;
  std::function<void(node_reply)> on_reply_;
  std::function<void(call_result)> on_shards_result_;
  net::disk_calls joined_file_;
  net::disk_calls key_file_;
  bool is_changing_key_ = false;
  std::optional<action::use_key> next_key_;             ///< asked for during that change
  std::vector<std::pair<endpoint, endpoint>> detours_;  ///< for the next client
};

}  // namespace artillery::detail
