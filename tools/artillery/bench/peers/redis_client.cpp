#include "bench/peers/redis_client.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "notation.hpp"

namespace tool::bench {
namespace {

std::string explain_redis_error(const resp_reply& reply) {
  const std::string error{reply.error};
  if (reply.is_lost) return error + ". See the server's log";
  return "the server refused a command: " + error +
         (error.starts_with("OOM") ? " (lower --key-count or --value-size, or raise its maxmemory)" : "");
}

resp_connection::handler report_to(reply_handler& then) {
  return [&then](const resp_reply& reply) {
    if (!reply.error.empty()) return then.failed(explain_redis_error(reply));
    // Each key of a scan is in the index, so a single null is a miss there, too.
    then.succeeded(reply.nulls == 0 ? reply.parts.size() : 0);
  };
}

/// WAIT and WAITAOF block their connection. So writes that need them use two connections of their own, each with one
/// batch in flight, and reads never queue behind a wait. An artillery client of three replicas has as many connections.
class redis_client final : public client {
public:
  redis_client(const std::function<std::unique_ptr<resp_connection>()>& connect, const redis_plan& plan,
               const run_scope& scope)
      : index_{scope.has_scans ? scope.prefix + "index" : ""},
        replicas_{plan.awaited_replicas},
        awaits_fsync_{plan.awaits_fsync},
        // Both waits end before the request times out, so that the error can say what was missing.
        wait_timeout_{std::chrono::ceil<std::chrono::milliseconds>(scope.timeout / 3)},
        main_{connect()},
        writers_(replicas_ != 0 || awaits_fsync_ ? 2 : 0) {
    for (batch_writer& writer : writers_) {
      writer.connection = connect();
      writer.connection->before_write([this, &writer] { end_batch(writer); });
    }
  }

  void read(std::string_view key, reply_handler& then) override { main_->send({"GET", key}, report_to(then)); }

  void insert(std::string_view key, std::string_view value, reply_handler& then) override {
    write({key, value, !index_.empty(), &then});
  }

  void update(std::string_view key, std::string_view value, reply_handler& then) override {
    write({key, value, false, &then});
  }

  void scan(std::string_view first, std::size_t count, reply_handler& then) override {
    main_->send({"ZRANGEBYLEX", index_, std::string{"["}.append(first), "+", "LIMIT", "0", std::to_string(count)},
                [this, &then](const resp_reply& keys) {
                  if (!keys.error.empty() || keys.parts.empty()) return report_to(then)(keys);
                  std::vector<std::string_view> command(keys.parts.size() + 1, "MGET");
                  std::ranges::copy(keys.parts, command.begin() + 1);
                  main_->send(command, report_to(then));
                });
  }

  /// Waits for no replica, so that a run that has lost one still removes its keys.
  void erase(std::string_view key, reply_handler& then) override {
    if (index_.empty()) return main_->send({"DEL", key}, report_to(then));
    send_pair({"DEL", key}, {"ZREM", index_, key}, then);
  }

private:
  struct pending_write {
    std::string_view key;
    std::string_view value;
    bool is_indexed;
    reply_handler* then;
  };

  struct batch_writer {
    std::unique_ptr<resp_connection> connection;
    std::vector<reply_handler*> batch;
    std::string error;  ///< the first one of the batch, which fails all its writes
    bool is_waiting = false;
  };

  static resp_connection::handler keep_error_in(std::string& error) {
    return [&error](const resp_reply& reply) {
      if (error.empty() && !reply.error.empty()) error = explain_redis_error(reply);
    };
  }

  /// Pipelines two commands that must both succeed.
  void send_pair(std::initializer_list<std::string_view> first, std::initializer_list<std::string_view> second,
                 reply_handler& then) {
    main_->send(first, keep_error_in(pair_error_));
    main_->send(second, [this, &then](const resp_reply& reply) {
      if (!pair_error_.empty()) return then.failed(std::exchange(pair_error_, {}));
      report_to(then)(reply);
    });
  }

  /// The value is written before its index entry, so that a scan finds a value for each key.
  void write(const pending_write& next) {
    if (!writers_.empty()) {
      queued_.push_back(next);
      send_queued();
    } else if (next.is_indexed) {
      send_pair({"SET", next.key, next.value}, {"ZADD", index_, "0", next.key}, *next.then);
    } else {
      main_->send({"SET", next.key, next.value}, report_to(*next.then));
    }
  }

  void send_queued() {
    const auto writer = std::ranges::find(writers_, false, &batch_writer::is_waiting);
    if (writer == writers_.end()) return;
    for (const pending_write& each : queued_) {
      writer->connection->send({"SET", each.key, each.value}, keep_error_in(writer->error));
      if (each.is_indexed) writer->connection->send({"ZADD", index_, "0", each.key}, keep_error_in(writer->error));
      writer->batch.push_back(each.then);
    }
    queued_.clear();
  }

  /// WAITAOF alone takes up to a second: a replica computes its acknowledgement before its fsync, and sends the next
  /// one from a timer. After WAIT, WAITAOF requests a second acknowledgement, which includes the fsync.
  void end_batch(batch_writer& writer) {
    if (writer.batch.empty() || std::exchange(writer.is_waiting, true)) return;
    const std::string replicas = std::to_string(replicas_);
    const std::string timeout = std::to_string(wait_timeout_.count());
    if (replicas_ != 0) {
      writer.connection->send({"WAIT", replicas, timeout}, [this, &writer](const resp_reply& reply) {
        if (writer.error.empty()) writer.error = wait_error(reply);
        if (!awaits_fsync_) complete_batch(writer);
      });
    }
    if (!awaits_fsync_) return;
    writer.connection->send({"WAITAOF", "1", replicas, timeout}, [this, &writer](const resp_reply& reply) {
      if (writer.error.empty()) writer.error = waitaof_error(reply);
      complete_batch(writer);
    });
  }

  static std::uint64_t count_at(const resp_reply& reply, std::size_t part) {
    return part < reply.parts.size() ? parse_number(reply.parts[part]).value_or(0) : 0;
  }

  [[nodiscard]] std::string wait_error(const resp_reply& reply) const {
    if (!reply.error.empty()) return explain_redis_error(reply);
    if (count_at(reply, 0) >= replicas_) return {};
    return shortfall(count_at(reply, 0), replicas_, "replicas acknowledged") + "see INFO replication at the primary";
  }

  [[nodiscard]] std::string waitaof_error(const resp_reply& reply) const {
    if (!reply.error.empty()) return explain_redis_error(reply);
    if (count_at(reply, 0) != 0 && count_at(reply, 1) >= replicas_) return {};
    return shortfall(count_at(reply, 0) + count_at(reply, 1), replicas_ + 1, "servers fsynced") +
           "set `appendonly yes` and `appendfsync always` on each, or change --redis-wait";
  }

  [[nodiscard]] std::string shortfall(std::uint64_t count, std::size_t needed, const char* what) const {
    return "only " + std::to_string(count) + " of " + std::to_string(needed) + ' ' + what + " a write within " +
           to_text(wait_timeout_) + " (a third of --timeout): ";
  }

  /// The writes that the handlers start join the queued ones in the next batch.
  void complete_batch(batch_writer& writer) {
    const std::string error = std::exchange(writer.error, {});
    completed_.swap(writer.batch);
    writer.is_waiting = false;
    send_queued();
    for (reply_handler* then : completed_) {
      if (error.empty())
        then->succeeded(0);
      else
        then->failed(error);
    }
    completed_.clear();
  }

  std::string index_;  ///< key of the sorted set of all keys; empty if the workload does not scan
  std::size_t replicas_;
  bool awaits_fsync_;
  std::chrono::milliseconds wait_timeout_;
  std::unique_ptr<resp_connection> main_;
  std::string pair_error_;
  std::vector<batch_writer> writers_;
  std::vector<pending_write> queued_;  ///< while all writers wait
  std::vector<reply_handler*> completed_;
};

}  // namespace

std::unique_ptr<client> make_redis_client(const std::function<std::unique_ptr<resp_connection>()>& connect,
                                          const redis_plan& plan, const run_scope& scope) {
  return std::make_unique<redis_client>(connect, plan, scope);
}

}  // namespace tool::bench
