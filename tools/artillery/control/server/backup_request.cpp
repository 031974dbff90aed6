#include <optional>
#include <string>
#include <utility>

#include "artillery/node/backup.hpp"
#include "control/reply.hpp"
#include "control/server/handlers.hpp"
#include "output/backup_json.hpp"

// A backup of the chain, which a session sends piece by piece.

namespace tool::agent {

namespace {

/// The reply when there is no complete backup: why, and what to do.
nlohmann::json backup_refusal(std::error_code error, const artillery::node& node) {
  using artillery::errc;
  if (error == errc::already_running)
    return control::error_reply("already_running", "this agent already makes a backup: wait for its end");
  if (error == errc::would_overflow)
    return control::error_reply("would_overflow",
                                "the chain is written faster than the backup: write the file to a faster disk, or try "
                                "again when there are fewer writes");
  if (error != errc::not_serving) return control::error_reply(error);
  const std::string remark = node.status().chain_remark;
  return control::error_reply("not_serving", "this agent has no replica of the chain in force" +
                                                 (remark.empty() ? std::string{} : ": " + remark) +
                                                 "; run the command at another one (`artillery chain status` shows "
                                                 "where the replicas are)");
}

}  // namespace

void handle_backup(artillery::node& node, artillery::replication::backup_sink to, const reply_handler& done) {
  node.async_back_up(std::move(to),
                     [&node, done](std::error_code error, const artillery::replication::backup_info& backup) {
                       if (!backup.problem.empty())
                         return done(control::error_reply("machine_failed", backup.problem), std::nullopt);
                       if (error) return done(backup_refusal(error, node), std::nullopt);
                       nlohmann::json reply = to_json(backup);
                       reply["ok"] = true;
                       done(std::move(reply), std::nullopt);
                     });
}

}  // namespace tool::agent
