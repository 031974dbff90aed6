#include "artillery/error.hpp"

#include <string>

namespace artillery {
namespace {

const char* describe_data_model(errc code) noexcept {
  switch (code) {
    case errc::invalid_range: return "the range of keys ends before it begins";
    case errc::invalid_cursor: return "the cursor is damaged, or belongs to a scan of another range, order or chain";
    case errc::duplicate_key: return "a list of the transaction names a key twice";
    case errc::not_a_number: return "the value is not a signed 64-bit number in decimal digits";
    case errc::number_overflow: return "the sum does not fit into a signed 64-bit number";
    case errc::compacted:
      return "these changes are no longer kept (see history_bytes_max): read the keys again, and watch from there";
    case errc::future_version: return "the chain has not reached the position after which the watch is to begin";
    case errc::session_ended: return "the session has ended, and its keys are deleted: open a new one";
    case errc::unknown_command: return "the head of the chain has no such command: register it at all replicas";
    case errc::command_failed: return "the command threw an exception, and changed nothing";
    case errc::budget_exceeded: return "the command needed more steps than command_steps_max, and changed nothing";
    case errc::value_replaced: return "the value was overwritten or deleted while it was being read: read it again";
    case errc::store_full:
      return "the chain's memory limit is reached, and nothing was changed: delete keys, or raise store_bytes_max "
             "(artillery agent --memory-max) at all replicas; `artillery status` names the limit";
    case errc::machine_failed: return "the state machine is not available: see the status of its log";
    case errc::log_moved: return "the log does not end at the expected index: read the newer entries, and try again";
    case errc::not_leader:
      return "this node does not lead the log in that term: use the leader, or get a new term from async_lead";
    case errc::receiver_full:
      return "the receiver's queue stayed full, and the message was not delivered: let that program read its events, "
             "or send again with a longer timeout";
    case errc::member_unreachable:
      return "there is no working link to the member, and the message was not delivered: the log names the cause, such "
             "as firewalls at both ends";
    case errc::too_many_links:
      return "this process or the receiver has too few file descriptors for another link, and the message was not "
             "delivered: raise the limit (ulimit -n) of the one that the log names";
    case errc::map_full: return "the map of this member would exceed 2 MiB or 32,768 keys: delete some keys";
    case errc::cross_slot:
      return "the cluster is sharded, and this call works only within one slot: give all its keys the same tag, as in "
             "{cart7}/items; programs begin sessions, commands and watches through at(key)";
    case errc::table_mismatch:
      return "the placement table was emptied, replaced or restored, or has another number of shards: see the log";
    case errc::not_joined:
      return "no other member was found: check that one runs with the same cluster name and key, and that a seed or "
             "discovery reaches it";
    case errc::disk_full:
      return "the chain's disks are full, and nothing was changed: delete keys, or free space at the replicas whose "
             "status reports a full disk";
    case errc::too_many_watches:
      return "the replica holds as many watches as watches_max allows: end other watches, or raise that limit "
             "(artillery agent --watches-max)";
    default: return "unknown error";
  }
}

const char* describe(errc code) noexcept {
  switch (code) {
    case errc::invalid_configuration: return "a setting is invalid; the log may give the reason";
    case errc::invalid_argument: return "an argument is out of its range";
    case errc::too_large: return "the data is larger than its limit";
    case errc::would_overflow: return "a bounded queue is full: let earlier calls complete, and try again";
    case errc::timed_out: return "timed out: no answer came before the deadline";
    case errc::not_running: return "not running: it has stopped, or has not started yet. Its status or log says why";
    case errc::already_running: return "the operation is under way already";
    case errc::invariant_broken:
      return "an invariant of the protocol is broken; the object has stopped (this is a bug)";
    case errc::malformed: return "the bytes are not a valid message";
    case errc::unsupported_version:
      return "the other side runs a release that lacks this operation or wire version: upgrade the older one";
    case errc::wrong_cluster:
      return "the other side belongs to another cluster: give both the same `cluster`. The default is 'default' for a "
             "node, and 'artillery' for a client or a replica";
    case errc::checksum_mismatch: return "the checksum does not match";
    case errc::has_left: return "this node has left the cluster";
    case errc::unknown_member: return "no such member is known, or it has failed or left";
    case errc::stale_epoch: return "the request was made in an older view; nothing changed";
    case errc::not_serving: return "this node does not serve the chain";
    case errc::not_head: return "this replica is not the head of the chain";
    case errc::node_id_in_use: return "another process uses this node id; give each process its own id";
    case errc::not_tail: return "this replica is not the tail of the chain";
    case errc::busy: return "too many requests are in progress; nothing changed, try again later";
    case errc::outcome_unknown:
      return "outcome unknown: no confirmation came, so the write or message may or may not have taken effect";
    case errc::unknown_session: return "the session has ended or is not known here";
    case errc::token_void:
      return "the session token covers a write that was lost with its head; read without the token and start a new one";
    case errc::chain_stopped: return "the chain has stopped: a member is unreachable and the view cannot change";
    case errc::genesis_mismatch:
      return "the voters already hold another first view: the chain was bootstrapped with other replicas or voters";
    case errc::voters_disagree: return "the configured voters are not those that the chain was bootstrapped with";
    case errc::has_quorum: return "a majority of the voters answers: the chain can heal itself";
    case errc::directory_in_use: return "another process uses the directory";
    case errc::damaged_data: return "a file is damaged; the log says what to do";
    case errc::newer_format: return "a file was written by a newer version";
    case errc::foreign_data:
      return "stored data does not belong to this chain or node; the log or the status names the cause";
    case errc::chain_in_use: return "a replica of the chain answers, so the chain is not restarted";
    case errc::store_failed: return "the replica's store failed; the replica's log says why and for which key";
    case errc::last_copy:
      return "no other node has a complete copy of the chain's data, or the majority needs this vote; this node "
             "continues to run";
    case errc::unknown_key:
      return "the peer uses another cluster key, or has retired the key of this node: give both the same key file";
    case errc::retired_key: return "the peer uses a key that was retired here: let it use the new key";
    case errc::peer_without_keys:
      return "the peer has no cluster key, but this node has one: start the peer with the key file of the cluster";
    case errc::keys_required:
      return "the peer has a cluster key, but this node has none: start this node with the key file of the cluster";
    case errc::unproven_peer:
      return "the peer did not prove that it has the cluster key: it has none, refuses this connection, or the "
             "network loses packets. See its log";
    case errc::connected_to_itself: return "the connection leads back to the object that opened it";
    case errc::certificate_expired:
      return "a certificate has expired or is not valid yet: renew it, or correct the clocks of both hosts";
    case errc::untrusted_certificate:
      return "an unknown authority signed the certificate of one end, or only one end has a certificate: give both the "
             "certificates of all authorities";
    case errc::wrong_certificate:
      return "the certificate of one end is for another cluster, or its role or its extended key usage does not allow "
             "this connection";
    case errc::certificate_revoked:
      return "the certificate of one end was revoked by its authority: give that node a new one";
    default: return describe_data_model(code);
  }
}

class category final : public std::error_category {
public:
  const char* name() const noexcept override { return "artillery"; }
  std::string message(int code) const override { return describe(static_cast<errc>(code)); }
};

constinit const category instance;  // with braces, g++ 14 sees no constant initialization

}  // namespace

const std::error_category& error_category() noexcept {
  return instance;
}

std::error_code make_error_code(errc code) noexcept {
  return {static_cast<int>(code), error_category()};
}

}  // namespace artillery
