#include "agent/reloader.hpp"

#include <algorithm>
#include <exception>
#include <filesystem>
#include <utility>

#include "agent/configuration.hpp"
#include "config/agent_file.hpp"
#include "control/reply.hpp"
#include "node/zone_tag.hpp"

namespace tool::agent {

namespace {

using setting_names = std::vector<std::string>;

std::string listed(const std::string& heading, const setting_names& names) {
  std::string text;
  for (const std::string& name : names)
    text += (text.empty() ? ". " + heading + ": " : ", ") + config::manual_name_of(name);
  return text;
}

bool has_all(const std::vector<std::string>& all, const std::vector<std::string>& some) {
  return std::all_of(some.begin(), some.end(),
                     [&all](const std::string& one) { return std::find(all.begin(), all.end(), one) != all.end(); });
}

}  // namespace

reloader::reloader(const agent_options& started, std::shared_ptr<artillery::cluster_keys> keys, artillery::node& node,
                   agent_log& log, script_runner& scripts, own_tags& tags)
    : started_{started},
      keys_{std::move(keys)},
      node_{node},
      log_{log},
      scripts_{scripts},
      tags_{tags},
      values_{started.config.values} {}

nlohmann::json reloader::reload() {
  using artillery::log_level;
  if (started_.config.path.empty()) {
    return control::error_reply("invalid_argument",
                                "the agent has no configuration file to read: start it with --config FILE");
  }
  try {
    agent_options fresh = config::read_agent_options(started_.config.path, started_.config.words);
    if (fresh.config.values.at("bind") == values_.at("bind")) fresh.bind = started_.bind;  // that of an interface
    check_file(fresh, fresh.key_file == started_.key_file ? keys_ : nullptr);
    nlohmann::json reply = apply(fresh);
    log_.announce(reply.at("needs_restart").empty() ? log_level::info : log_level::warning, "config",
                  reply.at("explanation").get<std::string>());
    return reply;
  } catch (const std::exception& refused) {
    const std::string text = std::string{"nothing was changed: "} + refused.what();
    log_.announce(log_level::error, "config", text);
    return control::error_reply("invalid_configuration", text);
  }
}

bool reloader::can_apply(const std::string& name, const agent_options& fresh) const {
  // With another `bind`, the new address may not lead to this process.
  if (name == "advertise") {
    return started_.advertise_interface.empty() && fresh.advertise_interface.empty() && fresh.bind == started_.bind;
  }
  return name == "log-level" || name == "on-event" || name == "on-event-timeout" || name == "seed" || name == "tag";
}

nlohmann::json reloader::apply(const agent_options& fresh) {
  auto values = values_;
  setting_names applied;
  setting_names needs_restart;
  for (const auto& [name, wanted] : fresh.config.values) {
    std::vector<std::string>& in_force = values[name];
    if (name == "seed") {  // the node cannot remove one
      if (!has_all(wanted, in_force)) needs_restart.push_back(name);
      if (has_all(in_force, wanted)) continue;
      in_force.insert(in_force.end(), wanted.begin(), wanted.end());
      applied.push_back(name);
    } else if (wanted != in_force && can_apply(name, fresh)) {
      in_force = wanted;
      applied.push_back(name);
    } else if (wanted != in_force) {
      needs_restart.push_back(name);
    }
  }

  // Only a thread and the tags can still be refused, so they come first.
  scripts_.prepare(fresh);
  if (const auto error = tags_.configure(node_, fresh.tags)) {
    throw config::located(fresh.config, failure{exit_code::failed,
                                                "--tag: together with those of `artillery tags`, the agent cannot "
                                                "have these tags: " +
                                                    error.message() + ". Remove some"});
  }
  scripts_.configure(fresh);
  log_.set_level(fresh.log_level);
  if (has_all(applied, {"seed"})) add_seeds(fresh, node_);
  if (has_all(applied, {"advertise"})) static_cast<void>(node_.set_advertise(fresh.advertise));  // it was checked
  values_ = std::move(values);

  const std::string file = std::filesystem::absolute(fresh.config.path).string();
  const setting_names overridden{fresh.config.overridden.begin(), fresh.config.overridden.end()};
  const std::string doubt = artillery::detail::misspelled_zone(tags_.current());
  const std::string explanation =
      "read " + file + (applied.empty() && needs_restart.empty() ? ". No changes" : "") + listed("Applied", applied) +
      listed("Needs a restart", needs_restart) +
      (has_all(needs_restart, {"seed"}) ? " (the agent keeps removed seeds until then)" : "") +
      listed("Overridden by the command line", overridden) + (doubt.empty() ? "" : ". Warning: " + doubt);
  return {{"ok", true},
          {"file", file},
          {"applied", applied},
          {"needs_restart", needs_restart},
          {"overridden", overridden},
          {"explanation", explanation}};
}

}  // namespace tool::agent
