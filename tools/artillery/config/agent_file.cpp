#include "config/agent_file.hpp"

#include <algorithm>
#include <any>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "command_line/usage_errors.hpp"
#include "command_line/verbatim_words.hpp"
#include "commands/agent.hpp"
#include "config/settings.hpp"
#include "suggestion.hpp"

namespace tool::config {

namespace {

/// The definitions of the agent's options, for one parse.
struct agent_definitions {
  explicit agent_definitions(bool has_read_file) {
    define_agent(program, chosen, has_read_file);
    keep_words_verbatim(program);
    agent = program.get_subcommand("agent");
  }

  void parse(std::vector<std::string> words) {
    words.insert(words.begin(), "agent");
    parse_marked(program, words);
  }

  /// The options that a file can set.
  [[nodiscard]] std::vector<CLI::Option*> settable() const {
    return agent->get_options([](CLI::Option* option) { return option->get_configurable(); });
  }

  std::optional<command> chosen;
  CLI::App program;
  CLI::App* agent = nullptr;
};

/// Of several names, the last is the oldest. The JSON of `config check` and `reload` keeps it.
const std::string& setting_name(const CLI::Option& option) {
  return option.get_lnames().back();
}

bool is_switch(const CLI::Option& option) {
  return option.get_items_expected_max() == 0;
}

bool is_repeatable(const CLI::Option& option) {
  return option.get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll;
}

std::optional<bool> parse_switch(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(), [](unsigned char one) { return std::tolower(one); });
  if (text == "true" || text == "yes" || text == "on" || text == "1") return true;
  if (text == "false" || text == "no" || text == "off" || text == "0") return false;
  return std::nullopt;
}

/// Checks each setting by itself, also one that the command line overrides.
class setting_checker {
public:
  explicit setting_checker(const std::string& path) : path_{path} {}

  void check(const setting& given) {
    CLI::Option& option = option_of(given);
    const auto [first, is_first] = lines_.emplace(setting_name(option), given.line);
    if (!is_first && !is_repeatable(option)) {
      throw mistake(path_, given.line,
                    given.name + " is already set in line " + std::to_string(first->second) + ": remove one of them");
    }
    if (given.is_alone && !is_switch(option))
      throw mistake(path_, given.line, "expected " + given.name + " = " + option.get_type_name());
    if (given.values.size() != 1 && !given.has_brackets && (!is_repeatable(option) || given.name == "on-event"))
      throw mistake(path_, given.line, given.name + ": write quotes around a value with spaces or commas");
    if (given.has_brackets && !is_repeatable(option))
      throw mistake(path_, given.line, given.name + " takes one value, not a list. An IPv6 address needs quotes");
    for (const setting_value& value : given.values) check(option, value);
  }

private:
  CLI::Option& option_of(const setting& given) {
    std::vector<std::string> names;
    for (CLI::Option* option : scratch_.settable()) {
      for (const std::string& name : option->get_lnames()) {
        if (name == given.name) return *option;
        names.push_back(name);
      }
    }
    if (given.name == "config") throw mistake(path_, given.line, "a configuration file cannot name another one");
    const std::string meant = similar_name(given.name, names);
    throw mistake(path_, given.line,
                  "there is no setting '" + given.name + "'; " +
                      (meant.empty() ? "`artillery agent --help` lists the options" : "did you mean '" + meant + "'?"));
  }

  void check(CLI::Option& option, const setting_value& value) const {
    const std::string& name = setting_name(option);
    if (is_switch(option)) {
      if (parse_switch(value.text)) return;
      throw mistake(path_, value.line, name + ": invalid value '" + value.text + "': expected true or false");
    }
    const std::string type = option.get_type_name();
    if (value.text.starts_with('~') && (type == "FILE" || type == "DIR" || type == "PATH"))
      throw mistake(path_, value.line,
                    name + ": only a shell replaces the ~ of '" + value.text + "': write the full path");
    // The agent would wait for ever until this name has an address.
    if (name == "seed" && value.text.find_first_of(", \t") != std::string::npos)
      throw mistake(path_, value.line, "seed: invalid address '" + value.text + R"(': write a list as ["a", "b"])");
    try {
      option.clear();
      option.add_result(marked(value.text));
      option.run_callback();
      require_values(option);
    } catch (const CLI::ParseError& refused) {
      const std::string problem = refused.what();
      throw mistake(path_, value.line, problem.substr(problem.starts_with("--") ? 2 : 0));
    }
  }

  const std::string& path_;
  agent_definitions scratch_{true};
  std::map<std::string, std::size_t> lines_;
};

/// The names of the options that `words` set.
std::set<std::string> named_by(const std::vector<std::string>& words) {
  agent_definitions alone{false};
  for (CLI::Option* option : alone.settable()) option->envname("");
  // With a file, the checks that need all options are left to the parse that has them.
  CLI::Option* file = alone.agent->get_option("--config");
  file->multi_option_policy(CLI::MultiOptionPolicy::TakeFirst)->add_result("file");
  alone.parse(words);
  std::set<std::string> names;
  for (const CLI::Option* option : alone.settable()) {
    if (!option->empty()) names.insert(setting_name(*option));
  }
  return names;
}

/// Passes the settings to their options, unless the command line has set them.
void apply_settings(const std::vector<setting>& settings, agent_definitions& to, config_source& source) {
  const std::set<std::string> overriding = named_by(source.words);
  for (const setting& given : settings) {
    CLI::Option* option = to.agent->get_option("--" + given.name);
    const std::string& name = setting_name(*option);
    if (overriding.contains(name)) {
      source.overridden.insert(name);
      continue;
    }
    // To CLI11, a flag that is false still excludes other options.
    if (is_switch(*option) && parse_switch(given.values.front().text) == false) continue;
    source.lines.emplace(name, given.line);
    for (const setting_value& value : given.values)
      option->add_result(is_switch(*option) ? "true" : marked(value.text));
  }
}

}  // namespace

agent_options read_agent_options(const std::string& path, const std::vector<std::string>& words) {
  const std::vector<setting> settings = read_settings(path);
  setting_checker checker{path};
  for (const setting& given : settings) checker.check(given);

  config_source source;
  source.path = path;
  source.words = words;
  agent_definitions all{true};
  try {
    apply_settings(settings, all, source);
    all.parse(words);
  } catch (const CLI::ParseError& refused) {
    throw located(source, failure{exit_code::wrong_use, text_with_remedy(refused)});
  }
  for (const CLI::Option* option : all.settable()) {
    std::vector<std::string>& values = source.values[setting_name(*option)];
    values = option->results();
    if (values.empty() && !option->get_default_str().empty()) values = {option->get_default_str()};
  }
  auto options = std::any_cast<agent_options>(std::move(all.chosen.value().options));
  options.config = std::move(source);
  return options;
}

std::string setting_of(const std::string& option) {
  const agent_definitions known{true};
  const CLI::Option* found = known.agent->get_option_no_throw(option);
  return found == nullptr ? "" : setting_name(*found);
}

std::string manual_name_of(const std::string& setting) {
  const agent_definitions known{true};
  const CLI::Option* found = known.agent->get_option_no_throw("--" + setting);
  return found == nullptr ? setting : found->get_lnames().front();
}

failure located(const config_source& source, const failure& failed) {
  const std::string text = failed.what();
  for (std::size_t at = text.find("--"); at != std::string::npos; at = text.find("--", at + 2)) {
    const std::size_t end = std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", at), text.size());
    const auto line = source.lines.find(setting_of(text.substr(at, end - at)));
    if (line != source.lines.end()) return {failed.code(), mistake(source.path, line->second, text).what()};
  }
  return failed;
}

}  // namespace tool::config
