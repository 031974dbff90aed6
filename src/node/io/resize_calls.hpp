#pragma once

#include <asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <utility>

#include "artillery/node.hpp"
#include "node/core.hpp"
#include "node/io/chains_module.hpp"

namespace artillery::detail {

/// The open calls of `node::async_resize` and `node::async_wait_settled`. It passes each one to the node's core, and
/// with many chains also to their module. Use it on the node's strand.
class resize_calls {
public:
  /// `chains` may be null. `on_input` is called after each input to the core.
  resize_calls(node_core& core, chains_module* chains, bool has_root, const strand_handlers& on_strand,
               std::function<void()> on_input)
      : core_{core}, chains_{chains}, has_root_{has_root}, on_strand_{on_strand}, on_input_{std::move(on_input)} {}

  using handler = std::function<void(std::error_code, resize_result)>;
  void resize(call_id id, std::size_t size, const resize_options& how, handler done);
  void wait_settled(call_id id, duration timeout, handler done);
  void on_result(const call_result& result);
  /// Ends a call with this error, if it is open.
  void end(call_id id, std::error_code error);
  void end_all(std::error_code error);

private:
  struct open_call {
    handler done;
    time_point until;
    asio::steady_timer pause;
    std::size_t size = 0;  ///< 0: the call only waits
    resize_options how{};
    resize_result result{};
    handler after_core{};
    std::size_t root_size = 0;      ///< from the last result of the core
    bool has_awaited_root = false;  ///< since the last check of the data chains

    [[nodiscard]] duration time_left() const noexcept;
  };
  using next_step = void (resize_calls::*)(call_id, open_call&);

  open_call& open(call_id id, duration timeout, handler done);
  /// Returns a handler that ends the call after an error, and otherwise takes the next step.
  [[nodiscard]] handler then(call_id id, next_step next);
  void resize_root(call_id id, open_call& call);
  void resize_chains(call_id id, open_call& call);
  void confirm_root(call_id id, open_call& call);
  void await_chains(call_id id, open_call& call);
  void await_own_chain(call_id id, open_call& call);
  void succeed(call_id id, open_call& call);

  node_core& core_;
  chains_module* chains_;
  bool has_root_;
  const strand_handlers& on_strand_;
  std::function<void()> on_input_;
  std::map<call_id, open_call> calls_;
};

}  // namespace artillery::detail
