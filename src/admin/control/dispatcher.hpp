#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/control/message.hpp"
#include "artillery/bytes.hpp"

namespace artillery::admin {

/// Called exactly once, unless the node is destroyed first. The body is sent if there is one.
using reply_handler = std::function<void(nlohmann::json reply, std::optional<artillery::bytes> body)>;

/// Passes each request that has a single reply to the handler of its `op`. Not thread-safe.
class dispatcher {
public:
  /// May throw `bad_field` instead of calling `done`.
  using handler = std::function<void(const control::message& request, const reply_handler& done)>;

  /// The text of `operation` must outlive this object.
  void add(std::string_view operation, handler call) { handlers_.emplace_back(operation, std::move(call)); }
  void handle(const control::message& request, const reply_handler& done) const;

  /// Whether this operation is handled now. Until the node has started, only its progress can be read.
  [[nodiscard]] bool accepts(std::string_view operation) const noexcept;
  /// Calls `retry` when the node has started.
  void wait_for_start(std::function<void()> retry) { waiting_.push_back(std::move(retry)); }
  void node_started();

private:
  std::vector<std::pair<std::string_view, handler>> handlers_;
  bool has_started_ = false;
  std::vector<std::function<void()>> waiting_;
};

}  // namespace artillery::admin
