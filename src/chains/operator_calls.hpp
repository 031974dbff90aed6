#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "chains/diagnosis.hpp"
#include "chains/table/table_copy.hpp"
#include "node/node_actions.hpp"

namespace artillery::chains {

/// The calls of operators. Each begins with a new copy of the table.
class operator_calls {
public:
  using request = detail::shard_call;
  using kind = request::kind;

  void begin(call_id call, const request& asked) { calls_[call] = {asked}; }
  /// `problem`: why this node cannot use the table; empty if it can.
  void update(table_copy& copy, const host_list& hosts, const std::string& problem, step& at);
  void on_answers(call_id call, std::error_code error, const std::vector<membership::answer>& answers);
  [[nodiscard]] bool empty() const noexcept { return calls_.empty(); }
  void on_written(request_id write, const table_reply& reply, table_copy& copy, const step& at);

private:
  struct open_call {
    request asked;
    request_id needs_copy_from = 0;
    request_id writing = 0;
    bool has_asked_members = false;
    std::optional<survey_answers> answers{};
    std::error_code error{};
    std::string refusal{};               ///< the error of its last write
    std::optional<copy_count> former{};  ///< that a resize replaces
  };

  // These return the result when the call has ended.
  [[nodiscard]] static std::optional<call_result> advance(call_id call, open_call& open, const table_copy& copy,
                                                          const host_list& hosts, const std::string& problem, step& at);
  [[nodiscard]] static std::optional<call_result> check_settled(call_id call, open_call& open, const table_copy& copy,
                                                                const host_list& hosts, step& at);
  [[nodiscard]] static std::optional<call_result> survey(call_id call, open_call& open, const table_copy& copy,
                                                         const host_list& hosts, step& at);
  [[nodiscard]] static std::optional<call_result> drain(call_id call, open_call& open, const table_copy& copy,
                                                        const host_list& hosts, step& at);
  [[nodiscard]] static std::optional<call_result> resize(call_id call, open_call& open, const table_rows& table,
                                                         const host_list& hosts, step& at);

  std::map<call_id, open_call> calls_;
};

/// Returns the result of a `shard_call` as the node's core takes it.
[[nodiscard]] detail::call_result as_node_result(call_id call, call_result result);

}  // namespace artillery::chains
