#include <algorithm>

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "network/key_support.hpp"
#include "output/event_text.hpp"
#include "output/member_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// Keys: files with them, and those of the running agent.
struct key_options {
  enum class kind : std::uint8_t { generate, show, install, use, retire, list };

  common_options common;
  kind what = kind::list;
  std::string file;     ///< for generate, show and install; `-`: standard output or input
  std::uint8_t id = 0;  ///< for use and retire
  bool force = false;   ///< even if it cuts off members
};

json keys_json(const artillery::cluster_keys& keys) {
  json all = json::array();
  for (const artillery::key_status& one : keys.list())
    all.push_back({{"id", artillery::key_id_text(one.id)}, {"used", one.is_used}});
  return all;
}

std::string ids_text(const json& keys) {
  std::string text;
  for (const json& one : keys) text += (text.empty() ? "" : ", ") + field_text(one, "id");
  return text;
}

exit_code write_new_key(const key_options& options) {
  const std::string contents = generate_key();
  if (options.file == "-") {
    output::write(contents);
    return exit_code::done;
  }
  write_key_file(options.file, contents);
  const json keys = keys_json(*make_keys(contents));
  output::print(options.common.format, {{"file", options.file}, {"keys", keys}},
                "wrote the key " + ids_text(keys) + " to " + output::printable(options.file) +
                    ". Copy the file to each host of the cluster. If the agents run with another key, run there: "
                    "artillery key install FILE. Otherwise start them with --key FILE\n");
  return exit_code::done;
}

exit_code show_key_file(const key_options& options) {
  const json keys = keys_json(*make_keys(read_key_file(options.file)));
  std::string text;
  for (const json& one : keys)
    text += field_text(one, "id") + (one.value("used", false) ? "  used from the start\n" : "\n");
  output::print(options.common.format, {{"file", options.file}, {"keys", keys}}, text);
  return exit_code::done;
}

/// The names of the members for which `holds` is true. A member that is down is marked, since it follows no change.
template <class Holds>
std::string names_of(const json& members, Holds holds) {
  std::string names;
  for (const json& one : members) {
    if (!holds(one)) continue;
    names += (names.empty() ? "" : ", ") + field_text(one, "name") + (is_here(one) ? "" : " (down)");
  }
  return names.empty() ? "-" : names;
}

/// The ids of a member's keys, first the one in use.
std::vector<std::string> ids_of(const json& member) {
  std::vector<std::string> ids;
  const json keys = member.value("keys", json::array());  // null if the member publishes none
  for (const json& id : keys) ids.push_back(id.get<std::string>());
  return ids;
}

bool has_key(const json& member, const std::string& id) {
  const std::vector<std::string> ids = ids_of(member);
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

/// The ids of all keys that any member has.
std::vector<std::string> all_ids(const json& members) {
  std::vector<std::string> all;
  for (const json& one : members) {
    for (const std::string& id : ids_of(one)) {
      if (std::find(all.begin(), all.end(), id) == all.end()) all.push_back(id);
    }
  }
  return all;
}

std::string list_text(const json& members) {
  output::table table{{"KEY", "USED BY", "ALSO ACCEPTED BY", "MISSING AT"}};
  for (const std::string& id : all_ids(members)) {
    const auto uses = [&](const json& one) { return has_key(one, id) && ids_of(one).front() == id; };
    table.add({id, names_of(members, uses),
               names_of(members, [&](const json& one) { return has_key(one, id) && !uses(one); }),
               names_of(members, [&](const json& one) { return !has_key(one, id); })});
  }
  return table.text();
}

exit_code run_key(const key_options& options) {
  using kind = key_options::kind;
  if (options.what == kind::generate) return write_new_key(options);
  if (options.what == kind::show) return show_key_file(options);
  // The keys travel as a body, which nothing logs.
  const std::string contents = options.what == kind::install ? read_key_file(options.file) : std::string{};
  control::client client{options.common.socket_path()};
  json request{{"op", "key"}};
  if (options.what == kind::install) request["change"] = "install";
  if (options.what == kind::use) request["change"] = "use";
  if (options.what == kind::retire) request["change"] = "retire";
  if (options.id != 0) request["key"] = artillery::key_id_text(options.id);
  if (options.force) request["force"] = true;
  const control::message reply = client.request(std::move(request), contents, options.common.timeout);
  const json members = reply.head.value("members", json::array());
  json value{{"keys", reply.head.value("keys", json::array())}, {"members", members}};
  if (reply.head.contains("locked_out")) value["locked_out"] = reply.head.at("locked_out");
  const std::string done = reply.head.value("explanation", "");
  output::print(options.common.format, value, done.empty() ? list_text(members) : output::printable(done) + '\n');
  if (const std::string warning = reply.head.value("warning", ""); !warning.empty())
    output::print_message("warning: " + output::printable(warning));
  const std::string problem = output::printable(reply.head.value("file_problem", ""));
  const bool has_changed = options.what != kind::list;
  if (!problem.empty() && has_changed) throw failure{exit_code::failed, "done, but " + problem};
  if (!problem.empty()) output::print_message(problem);
  return exit_code::done;
}

constexpr const char* key_footer =
    R"(All agents of a cluster need the same key. To replace it while they run:

  artillery key generate new.key        at one host; copy the file to all others
  artillery key install new.key         at each host
  artillery key use 3f                  at one host; 3f is the id that the commands above print
  artillery key retire c1               at each host; c1 is the id of the old key

Each command can be repeated. `artillery key list` shows which members have and use which keys. `use` and `retire`
refuse to lock out a running member or a replica. They warn about other members that are asleep or have failed.)";

struct key_command {
  const char* name;
  key_options::kind what;
  const char* description;
};

constexpr key_command file_commands[] = {
    {"generate", key_options::kind::generate, "Write a file with a new key, which only you can read"},
    {"show", key_options::kind::show, "Show the ids of the keys in a file, not the keys"},
    {"install", key_options::kind::install,
     "Let the running agent accept the keys of a file, too. It also adds them to its own key file"}};

constexpr key_command id_commands[] = {
    {"use", key_options::kind::use, "Make all members use a cluster key. They still accept their other keys"},
    {"retire", key_options::kind::retire, "Let the running agent forget a key, which is not in use any more"}};

std::shared_ptr<key_options> add_one(CLI::App& keys, const key_command& one, std::optional<command>& chosen,
                                     CLI::App*& made) {
  auto options = std::make_shared<key_options>();
  options->what = one.what;
  made = keys.add_subcommand(one.name, one.description);
  made->callback([options, &chosen] { chosen = make_command<run_key>(*options); });
  return options;
}

}  // namespace

void add_key_command(CLI::App& app, std::optional<command>& chosen) {
  CLI::App* keys =
      app.add_subcommand("key", "Generate, replace and list cluster keys, which encrypt and authenticate all traffic");
  keys->footer(key_footer);
  keys->require_subcommand(1);
  CLI::App* made = nullptr;
  for (const key_command& one : file_commands) {
    const auto options = add_one(*keys, one, chosen, made);
    const bool is_new = one.what == key_options::kind::generate;
    made->add_option("FILE", options->file,
                     is_new ? "File to write; - writes to standard output" : "A key file; - reads standard input")
        ->type_name("FILE")
        ->required();
    if (one.what == key_options::kind::install) {
      add_common_options(*made, options->common);
    } else {
      add_format_option(*made, options->common.format);
    }
  }
  for (const key_command& one : id_commands) {
    const auto options = add_one(*keys, one, chosen, made);
    add_parsed_option(*made, "KEY", options->id, parse_key_id, "two digits, as `artillery key list` shows them",
                      "Id of the key")
        ->type_name("ID")
        ->required();
    made->add_flag("--force", options->force, "Do it although it cuts off members, which the refusal names");
    add_common_options(*made, options->common);
  }
  const auto options =
      add_one(*keys, {"list", key_options::kind::list, "Show which members have and use which keys"}, chosen, made);
  add_common_options(*made, options->common);
}

}  // namespace tool
