#include <algorithm>
#include <string>
#include <vector>

#include "byte_json.hpp"
#include "commands/commands.hpp"
#include "commands/member_text.hpp"
#include "control/client.hpp"
#include "key_support.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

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
                    ". Copy the file to each machine of the cluster. If the agents run with another key, run there: "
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

}  // namespace

exit_code run(const key_options& options) {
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
  const json value{{"keys", reply.head.value("keys", json::array())}, {"members", members}};
  const std::string done = reply.head.value("explanation", "");
  output::print(options.common.format, value, done.empty() ? list_text(members) : output::printable(done) + '\n');
  const std::string problem = output::printable(reply.head.value("file_problem", ""));
  const bool has_changed = options.what != kind::list;
  if (!problem.empty() && has_changed) throw failure{exit_code::failed, "done, but " + problem};
  if (!problem.empty()) output::print_message(problem);
  return exit_code::done;
}

}  // namespace tool
