#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/events/agent_log.hpp"
#include "agent/events/feed.hpp"
#include "agent/events/state_times.hpp"
#include "agent/own_tags.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/backup.hpp"
#include "control/message.hpp"
#include "control/server/question.hpp"

namespace tool::agent {

/// Handles requests by calling the node. Not thread-safe.
class request_handler {
public:
  /// Called exactly once, unless the node is destroyed first. The body is sent if there is one.
  using answer = std::function<void(nlohmann::json reply, std::optional<artillery::bytes> body)>;
  /// Likewise. `question` is null if the reply is an error.
  using asked = std::function<void(nlohmann::json reply, std::shared_ptr<question> question)>;

  /// The parts of the agent that requests use.
  struct subject {
    artillery::node& node;
    feed& events;
    agent_log& log;
    state_times& times;
    own_tags& tags;
    std::shared_ptr<artillery::cluster_keys> keys;  ///< null: none
    std::string socket;
    std::size_t value_size_max = 0;
    std::function<void(std::string reason, bool force)> leave;  ///< begins to leave the cluster
    std::function<bool()> is_leaving;
    std::function<nlohmann::json()> reload;  ///< reads the configuration file again, and returns the reply
  };

  explicit request_handler(subject of) : of_{std::move(of)} {}

  void handle(const control::message& request, const answer& done);
  /// Whether this operation is handled now. Until the node has started, only its progress can be read.
  [[nodiscard]] bool takes(std::string_view operation) const noexcept;
  /// Calls `retry` when the node has started.
  void wait_for_start(std::function<void()> retry) { waiting_.push_back(std::move(retry)); }
  void node_started();
  /// Sends a query to the other members. The caller then takes the answers from `question`.
  void query(const control::message& request, const asked& done);  // talk_request.cpp
  /// Passes a backup to `to`, and then replies.
  void back_up(artillery::replication::backup_sink to, const answer& done);  // backup_request.cpp
  /// Handles `read` and `scan`. `done` receives the encoded messages of the reply.
  void list(const control::message& request, const std::function<void(std::string)>& done);  // object_request.cpp
  [[nodiscard]] artillery::node& node() const noexcept { return of_.node; }
  [[nodiscard]] agent_log& log() const noexcept { return of_.log; }

private:
  void members(const control::message& request, const answer& done);
  void tags(const control::message& request, const answer& done);
  void join(const control::message& request, const answer& done);
  void advertise(const control::message& request, const answer& done);
  void forget(const control::message& request, const answer& done);
  void metrics(const control::message& request, const answer& done);
  void status(const control::message& request, const answer& done);
  void can_stop(const control::message& request, const answer& done);
  void leave(const control::message& request, const answer& done);
  void reload(const control::message& request, const answer& done);
  void put(const control::message& request, const answer& done);
  void cas(const control::message& request, const answer& done);
  void del(const control::message& request, const answer& done);
  void get(const control::message& request, const answer& done);           // object_request.cpp
  void transact(const control::message& request, const answer& done);      // likewise
  void limits(const control::message& request, const answer& done);        // likewise
  void event(const control::message& request, const answer& done);         // talk_request.cpp
  void send(const control::message& request, const answer& done);          // likewise
  void answer_query(const control::message& request, const answer& done);  // likewise
  void chain(const control::message& request, const answer& done);         // chain_request.cpp
  void key(const control::message& request, const answer& done);           // key_request.cpp
  [[nodiscard]] std::string change_keys(const control::message& request, artillery::cluster_keys& keys);  // likewise
  void force_chain(const control::message& request, const answer& done);                                  // likewise
  void replace_node(const control::message& request, const answer& done);                                 // likewise

  template <class Call>
  void write(std::size_t size, const answer& done, Call call);

  subject of_;
  bool has_started_ = false;
  std::vector<std::function<void()>> waiting_;
};

}  // namespace tool::agent
