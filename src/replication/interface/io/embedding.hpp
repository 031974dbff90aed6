#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/replication.hpp"
#include "replication/client/io/chain_access.hpp"
#include "replication/interface/known_node.hpp"

// What a node needs of its replica and its client beyond their public interfaces. Any thread may call these functions.
// `chain_access` has the conditions for queries and plans.

namespace artillery::net {
class driver_base;
}

namespace artillery::replication {

namespace machines {
class log_port;
}
class disk_state_machine;
class log_driver;
class quorum_authority;
class state_machine;
struct log_config;

/// The replica or node at which a log runs.
struct log_host {
  asio::any_io_executor executor;
  log_sink log{};
  const replica* own = nullptr;
  std::shared_ptr<chain_access> calls{};  ///< of a node; without it, the log makes a client
  std::string problem{};                  ///< why no log can run here
  std::string snapshot_directory{};
  std::string node_directory{};                        ///< also if the log keeps no files there
  std::function<std::vector<known_node>()> members{};  ///< of a node; any thread may call it

  // in place of `own`, at a node without a replica
  std::shared_ptr<machines::log_port> port{};
  asio::any_io_executor strand{};
  std::string directory{};  ///< the one that a replica would have
};

/// `machine` may be null. Only a program that calls this links the replicated log.
[[nodiscard]] std::shared_ptr<log_driver> make_log_driver(const log_host& host, state_machine* machine,
                                                          const log_config& config);
[[nodiscard]] std::shared_ptr<log_driver> make_log_driver(const log_host& host, disk_state_machine& machine,
                                                          const log_config& config);
/// The result opens the database at its first call. `machine` must outlive it.
[[nodiscard]] std::unique_ptr<state_machine> as_state_machine(disk_state_machine& machine);

}  // namespace artillery::replication

namespace artillery::replication::embedding {

// --- a replica ---

/// Like `replica::try_read`, but does not count the read of an absent object: the caller reads it again.
[[nodiscard]] local_read try_read(const replica& own, std::string_view key);
void read(const replica& own, bytes key, consistency level, const read_options& options,
          detail::completion<read_signature> done);
void run_query(const replica& own, std::shared_ptr<const query> asked, consistency level, const read_options& options,
               detail::completion<query_signature> done);
/// Returns the view in force, unless its epoch is below `epoch`. Cheaper than `replica::status`.
[[nodiscard]] std::optional<view> view_from(const replica& own, std::uint64_t epoch);
/// See `core::forget_view`.
void forget_view(const replica& own);
/// See `core::rename`.
void rename(const replica& own);
/// While this is set, its `replicated_log` resigns from its term, and begins no other one.
void set_resigned(const replica& own, bool is_resigned);
/// Ends its `replicated_log`, also if the replica has never run.
void end_log(const replica& own, std::error_code why);
/// Lets the replica open no port. Another driver listens at `at`, and passes streams to the returned one. Call this
/// before the replica runs.
[[nodiscard]] std::weak_ptr<net::driver_base> share_port(const replica& own, const endpoint& at);
/// Lets the replica write while its disk is full for the other replicas there. Call this before the replica runs.
void prioritise_writes(const replica& own);
/// `done` gets the result of `async_run` once no thread uses the directory or the store, so that the destructor waits
/// for nothing. Call this before the replica runs.
void await_release(const replica& own, detail::completion<run_signature> done);

// --- a client ---

void read(const client& through, bytes key, consistency level, const read_options& options,
          detail::completion<read_signature> done);
void run_query(const client& through, std::shared_ptr<const query> asked, consistency level,
               const read_options& options, detail::completion<query_signature> done);
void write(const client& through, replication::write&& what, const write_options& options,
           detail::completion<write_signature> done);
void run_plan(const client& through, bytes plan, const write_options& options, detail::completion<plan_signature> done);
/// See `client_core::stay_with_chain`.
void stay_with_chain(const client& through, std::uint64_t epoch);
/// Connects to `own`, which listens at `at`, without a socket. Both must have the same executor. Call this before the
/// client runs.
void set_shortcut(const client& through, const endpoint& at, const replica& own);

/// Takes over a write that did not happen, since the client was shut down. See `client_driver::heir`.
using write_heir =
    std::function<void(replication::write, duration, detail::completion<write_signature>, std::error_code)>;
/// Call this before the client runs.
void leave_writes_to(const client& through, write_heir heir);

// --- the log of a node without a replica ---

[[nodiscard]] std::shared_ptr<machines::log_port> make_log_port();
/// Lets the log use the node's directory. Call this before the node has a client.
void open_log(machines::log_port& port, const node_id& node, const endpoint& at);
/// The log follows the views of this client from now on, and calls other nodes through it.
void connect_log(const std::shared_ptr<machines::log_port>& port, const client& through);
void end_log(machines::log_port& port, std::error_code why);

// --- a voter ---

/// See `quorum_core::stop_voting`.
void stop_voting(const quorum_authority& decides);
/// Keeps the register in memory, without a port. See `core::use_private_register`. Call this before both run.
void use_private_register(const quorum_authority& decides, const replica& own);
/// Founds that register. `first` lists one replica and one voter.
void found_private_register(const quorum_authority& decides, view first);
/// Opens the port of that register, and stores its vote in `directory`. `done` is called on any thread, with the
/// problem or an empty text. After a problem, the register still works, and the call can be retried.
void share_register(const quorum_authority& decides, const replica& own, std::string directory,
                    std::function<void(std::string problem)> done);

/// Returns why the certificate in `keys` does not allow this node to vote. Empty if it does, or if there is none.
[[nodiscard]] std::string objection_to_voting(cluster_keys* keys, const std::string& cluster);

}  // namespace artillery::replication::embedding
