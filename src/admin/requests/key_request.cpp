#include <algorithm>
#include <asio/post.hpp>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/reports/report.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"
#include "admin/text/printable.hpp"
#include "artillery/logging.hpp"
#include "artillery/node/keys.hpp"
#include "net/disk_calls.hpp"

// Requests that show or change the keys of the cluster.

namespace artillery::admin {

namespace {

using artillery::key_id_text;
using artillery::membership::member;
using artillery::membership::member_state;
using nlohmann::json;

bool is_down(const member& one) noexcept {
  return one.state == member_state::failed;
}

/// Says why a member would be cut off, and which commands help. `used`: the key that this agent uses.
std::string problem_of(const artillery::cut_off_member& one, std::uint8_t used) {
  using cause = artillery::cut_off_member::cause;
  const std::string name = shown(one.who);
  const std::string key = key_id_text(one.key);
  const bool down = is_down(one.who);
  const std::string forget = down ? ". If it will not return, run `artillery forget " + one.who.name + "`" : "";
  if (one.why == cause::keys_unknown) return name + " does not say which keys it has";
  if (one.why == cause::lacks_key)
    return name + (down ? " is down, and" : "") + " does not have the key " + key + ". " +
           (down ? "Start its agent, copy" : "Copy") +
           " the file of the key to that host, and run there: artillery key install FILE" + forget;
  return name + (down ? " is down, and used the key " : " still uses the key ") + key +
         (down ? " until then. Start it, so that it follows the others"
               : ". Wait until it follows, or run: artillery key use " + key_id_text(used)) +
         forget;
}

json member_row(const member& one) {
  return {{"id", artillery::to_string(one.id)},
          {"name", bytes_to_json(one.name)},
          {"state", artillery::membership::to_string(one.state)},
          {"keys", keys_report(one)}};
}

std::uint8_t key_field(const json& head) {
  const auto id = parse_key_id(text_field(head, "key"));
  if (!id) throw bad_field{"'key' must be the id of a key, such as \"3f\""};
  return *id;
}

bool is_key_here(const artillery::cluster_keys& keys, std::uint8_t id) {
  const auto all = keys.list();
  return std::any_of(all.begin(), all.end(), [id](const auto& one) { return one.id == id; });
}

void require_key_here(const artillery::cluster_keys& keys, std::uint8_t id) {
  if (!is_key_here(keys, id))
    throw artillery::key_error{"this agent does not have the key " + key_id_text(id) +
                               ". Install it at all agents first: artillery key install FILE"};
}

/// Says how to go on after one new key was installed. Others are in use already, or were before.
std::string next_step(const std::vector<std::uint8_t>& installed, const artillery::cluster_keys& keys,
                      const std::vector<member>& members) {
  const auto is_used = [&](std::uint8_t id) {
    return keys.choice().id == id || std::any_of(members.begin(), members.end(), [id](const member& one) {
             const auto published = artillery::keys_of(one);
             return published && published->choice.id == id;
           });
  };
  if (installed.size() != 1 || is_used(installed.front())) return ". `artillery key list` shows which one is in use";
  return ". When all members have it, run at one of them: artillery key use " + key_id_text(installed.front());
}

struct changed_keys {
  std::string explanation;
  std::vector<artillery::cut_off_member> lost{};
};

/// Carries out a change. Returns what was done. Its thread may outlive the node.
changed_keys change_keys(const std::vector<member>& members, const node_id& self, artillery::cluster_keys& keys,
                         const control::message& request) {
  const std::string change = text_field(request.head, "change");
  const auto force = request.head.find("force");
  const bool is_forced = force != request.head.end() && *force == true;
  const auto how = is_forced ? artillery::key_change::forced : artillery::key_change::checked;
  if (change == "install") {
    const std::vector<std::uint8_t> ids = keys.install(request.body);
    std::string text;
    for (const std::uint8_t id : ids) text += (text.empty() ? "" : ", ") + key_id_text(id);
    return {"installed the key " + text + next_step(ids, keys, members)};
  }
  const std::uint8_t id = key_field(request.head);
  if (change == "use") {
    require_key_here(keys, id);
    auto lost = detail::node_embedding::use_key(keys, members, self, id, how);
    return {"the members that have the key " + key_id_text(id) + " will use it: see `artillery key list`",
            std::move(lost)};
  }
  if (change != "retire") throw bad_field{"'change' must be one of install, use and retire"};
  const bool was_here = is_key_here(keys, id);
  // Also without the key: this writes the key file again, which may have failed before.
  auto lost = detail::node_embedding::retire_key(keys, members, self, id, how);
  if (!was_here) return {"this agent does not have the key " + key_id_text(id) + ": see `artillery key list`"};
  return {"this agent does not accept the key " + key_id_text(id) + " any more. Run the same command at each agent",
          std::move(lost)};
}

json key_refusal(const std::exception_ptr& thrown, std::uint8_t used) {
  try {
    std::rethrow_exception(thrown);
  } catch (const artillery::members_cut_off& refused) {
    std::string text = "this would cut off members, so nothing was changed:";
    for (const artillery::cut_off_member& one : refused.members()) text += "\n- " + printable(problem_of(one, used));
    json refusal = control::error_reply("invalid_argument", text + "\nTo do it all the same, add --force");
    refusal["error"]["has_lines"] = true;
    return refusal;
  } catch (const bad_field& wrong) {
    return control::error_reply(control::bad_request, wrong.what());
  } catch (const std::exception& refused) {
    return control::error_reply("invalid_argument", refused.what());
  }
}

json key_listing(const served_node& node, const artillery::cluster_keys& keys) {
  json reply{{"ok", true}};
  reply["file_problem"] = keys.file_problem();
  reply["keys"] = json::array();
  for (const artillery::key_status& one : keys.list())
    reply["keys"].push_back({{"id", key_id_text(one.id)}, {"used", one.is_used}});
  reply["members"] = json::array();
  for (const member& one : node.members()) {
    if (artillery::needs_keys(one)) reply["members"].push_back(member_row(one));
  }
  return reply;
}

/// Runs the changes of the key file. Its destructor waits for them, unless the disk hangs.
struct key_writer {
  key_writer(const asio::any_io_executor& executor, log_sink to) : calls{net::strand{executor}}, log{std::move(to)} {}
  key_writer(const key_writer&) = delete;
  key_writer& operator=(const key_writer&) = delete;
  ~key_writer() {
    if (calls.wait() != std::errc::timed_out) return;
    log(log_level::warning, "admin",
        "the disk hangs: the key file may lack the last changes. Check the disk, and repeat `artillery key` "
        "after the next start");
  }

  net::disk_calls calls;
  log_sink log;
};

void handle_key(served_node& node, const std::shared_ptr<artillery::cluster_keys>& keys,
                const std::shared_ptr<key_writer>& writer, const control::message& request, const reply_handler& done) {
  if (!keys)
    return done(
        control::error_reply("not_serving",
                             "this agent has no keys. Make one with `artillery key generate FILE`, and start all "
                             "agents of the cluster again with --key FILE (embedded nodes: `node_config::keys`)"),
        std::nullopt);
  if (!request.head.contains("change")) return done(key_listing(node, *keys), std::nullopt);
  struct outcome {
    changed_keys changed;
    std::exception_ptr thrown;
  };
  const auto result = std::make_shared<outcome>();
  auto change = [members = node.members(), self = node.self().id, keys, request, result] {
    try {
      result->changed = change_keys(members, self, *keys, request);
    } catch (...) {
      result->thrown = std::current_exception();
    }
    return std::error_code{};
  };
  auto answer = [&node, keys, done, result] {
    if (result->thrown) return done(key_refusal(result->thrown, keys->choice().id), std::nullopt);
    json reply = key_listing(node, *keys);
    reply["explanation"] = result->changed.explanation;
    reply["warning"] = printable(detail::node_embedding::warn_of_lockout(node, result->changed.lost));
    reply["locked_out"] = json::array();
    for (const artillery::cut_off_member& one : result->changed.lost)
      reply["locked_out"].push_back(member_row(one.who));
    done(std::move(reply), std::nullopt);
  };
  writer->calls.run(std::move(change), [server = node.server_executor(), then = std::move(answer)](
                                           std::error_code) mutable { asio::post(server, std::move(then)); });
}

}  // namespace

void add_key_handlers(dispatcher& to, served_node& node, const std::shared_ptr<artillery::cluster_keys>& keys,
                      const log_sink& log) {
  const auto writer = std::make_shared<key_writer>(node.get_executor(), log);
  to.add("key", std::bind_front(handle_key, std::ref(node), keys, writer));
}

}  // namespace artillery::admin
