#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <system_error>

#include "artillery/detail/async.hpp"
#include "artillery/node/types.hpp"

// The functions that start the operations of `node`. Do not use this header directly.

namespace artillery::detail {

/// Implementation of `node`, in src/node.
class node_impl;
struct node_access;
[[nodiscard]] const asio::any_io_executor& executor_of(const node_impl& node) noexcept;
using done_signature = void(std::error_code);
using event_signature = void(std::error_code, node_event);
using query_signature = void(std::error_code, std::uint64_t);
using progress_signature = void(std::error_code, membership::query_progress);
using read_signature = void(std::error_code, replication::read_result);
using write_signature = void(std::error_code, replication::write_result);
using force_signature = void(std::error_code, forced_chain);
using can_stop_signature = void(std::error_code, std::string);

void start_run(const std::shared_ptr<node_impl>& node, completion<done_signature> done);
void start_next_event(const std::shared_ptr<node_impl>& node, completion<event_signature> done);
void start_leave(const std::shared_ptr<node_impl>& node, std::string reason, const leave_options& how,
                 completion<done_signature> done);
void start_broadcast(const std::shared_ptr<node_impl>& node, std::string topic, bytes payload,
                     completion<done_signature> done);
void start_send(const std::shared_ptr<node_impl>& node, const node_id& to, std::string topic, bytes payload,
                const membership::send_options& how, completion<done_signature> done);
void start_query(const std::shared_ptr<node_impl>& node, std::string topic, bytes payload,
                 membership::query_options options, completion<query_signature> done);
void start_next_answer(const std::shared_ptr<node_impl>& node, std::uint64_t query,
                       completion<progress_signature> done);
void start_answer(const std::shared_ptr<node_impl>& node, const membership::lent_query& asked, bytes payload,
                  completion<done_signature> done);
void start_forget(const std::shared_ptr<node_impl>& node, const node_id& member, completion<done_signature> done);
void start_read(const std::shared_ptr<node_impl>& node, bytes key, replication::consistency level, call_options options,
                completion<read_signature> done);
void start_write(const std::shared_ptr<node_impl>& node, replication::write what, call_options options,
                 completion<write_signature> done);
void start_change_chain(const std::shared_ptr<node_impl>& node, replication::view_change what, call_options options,
                        completion<done_signature> done);
void start_replace_node(const std::shared_ptr<node_impl>& node, const node_id& gone, const node_id& by,
                        call_options options, completion<done_signature> done);
void start_force_chain(const std::shared_ptr<node_impl>& node, const force_options& how,
                       completion<force_signature> done);
void start_can_stop(const std::shared_ptr<node_impl>& node, duration timeout, completion<can_stop_signature> done);

}  // namespace artillery::detail
