#include "rules/core_inputs.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "rules/scopes.hpp"

namespace rules {

namespace {

struct core_input {
  std::string name;
  std::size_t arguments_min = 0;
  std::size_t arguments_max = 0;
};

struct core_class {
  std::string path;
  std::string name;  ///< as other modules write it, such as `node_core` or `membership::core`
  std::vector<core_input> inputs;
};

bool is_in_name(char letter) {
  return letter == '_' || std::isalnum(static_cast<unsigned char>(letter)) != 0;
}

/// Splits what the parenthesis at `open` encloses, at its outermost commas. `rest` gets the text after it.
std::vector<std::string_view> arguments_at(std::string_view code, std::size_t open, std::string_view* rest = nullptr) {
  std::vector<std::string_view> all;
  int depth = 0;
  int angles = 0;  // of templates, which have no blank before them
  for (std::size_t at = open, begin = open + 1; at < code.size(); ++at) {
    const char letter = code[at];
    if (letter == '(' || letter == '[' || letter == '{') ++depth;
    if (letter == ')' || letter == ']' || letter == '}') --depth;
    if (letter == '<' && is_in_name(code[at - 1])) ++angles;
    if (letter == '>' && angles > 0 && code[at - 1] != '-') --angles;
    if (depth == 0 || (letter == ',' && depth == 1 && angles == 0)) {
      if (at > begin) all.push_back(code.substr(begin, at - begin));
      begin = at + 1;
    }
    if (depth != 0) continue;
    if (rest != nullptr) *rest = code.substr(at + 1);
    break;
  }
  return all;
}

/// Blanks the bodies of functions and nested types, and ends each with a semicolon.
std::string declarations_of(std::string_view members) {
  std::string text;
  int parentheses = 0;
  int braces = 0;
  for (const char letter : members) {
    if (braces == 0 && (letter == '(' || letter == ')')) parentheses += letter == '(' ? 1 : -1;
    if (parentheses == 0 && letter == '{' && braces++ == 0) text += ';';
    if (braces == 0) text += letter;
    if (parentheses == 0 && letter == '}' && --braces < 0) break;
  }
  return text;
}

std::vector<core_input> inputs_of(const std::string& class_name, std::string_view body) {
  const std::string text = declarations_of(body.substr(0, body.find("\nprivate:")));
  std::vector<core_input> all;
  for (std::size_t begin = 0, end = 0; (end = text.find(';', begin)) != std::string::npos; begin = end + 1) {
    const std::string_view declaration = std::string_view{text}.substr(begin, end - begin);
    const std::size_t open = declaration.find('(');
    if (open == std::string_view::npos) continue;
    const std::vector<std::string> words = words_of(declaration.substr(0, open));
    std::string_view rest;
    const auto arguments = arguments_at(declaration, open, &rest);
    if (words.back() == class_name || std::ranges::count(words, "static") != 0 ||
        rest.find("const") != std::string_view::npos)
      continue;
    const auto required = std::ranges::count_if(
        arguments, [](std::string_view each) { return each.find('=') == std::string_view::npos; });
    all.push_back({words.back(), static_cast<std::size_t>(required), arguments.size()});
  }
  return all;
}

std::vector<core_class> cores_in(const source_file& file) {
  std::vector<core_class> found;
  if (!file.path.starts_with("src/") || !file.path.ends_with("core.hpp")) return found;
  const std::string code = read_source(file.text).code;
  constexpr std::string_view keyword = "\nclass ";
  for (std::size_t at = code.find(keyword); at != std::string::npos; at = code.find(keyword, at + 1)) {
    const std::size_t end = code.find_first_of("{;", at);
    const std::string name = words_of(std::string_view{code}.substr(at, end - at)).at(1);
    if (code[end] == ';' || (name != "core" && !name.ends_with("_core"))) continue;
    const std::string module = file.path.substr(4, file.path.find('/', 4) - 4);
    found.push_back({file.path, name == "core" ? module + "::core" : name,
                     inputs_of(name, std::string_view{code}.substr(end + 1))});
  }
  return found;
}

bool calls(std::string_view code, const core_input& input) {
  const std::string call = input.name + '(';
  for (std::size_t at = code.find(call, 1); at != std::string_view::npos; at = code.find(call, at + 1)) {
    if (code[at - 1] != '.' && code[at - 1] != '>') continue;
    const std::size_t count = arguments_at(code, at + input.name.size()).size();
    if (count >= input.arguments_min && count <= input.arguments_max) return true;
  }
  return false;
}

/// `worlds`: by the path with which a file is included.
bool names_core(const std::map<std::string, source_text>& worlds, const std::string& path, const std::string& name) {
  const auto has_name = [&](const std::string& file) {
    return worlds.contains(file) && worlds.at(file).code.find(name) != std::string::npos;
  };
  const auto header = worlds.find(path.substr(0, path.rfind('.')) + ".hpp");
  if (has_name(path) || header == worlds.end()) return has_name(path);
  return has_name(header->first) || std::ranges::any_of(header->second.inclusions, has_name, &inclusion::header);
}

}  // namespace

std::vector<std::string> uncalled_inputs(const std::vector<source_file>& files) {
  std::map<std::string, source_text> worlds;
  for (const source_file& each : files) {
    if (each.path.starts_with("tests/worlds/") || each.path.starts_with("src/sim/"))
      worlds.emplace(each.path.substr(each.path.find('/') + 1), read_source(each.text));
  }
  std::set<std::string> uncalled;
  for (const source_file& file : files) {
    for (const core_class& core : cores_in(file)) {
      std::vector<std::string_view> users;
      for (const auto& [path, text] : worlds) {
        if (names_core(worlds, path, core.name)) users.emplace_back(text.code);
      }
      for (const core_input& input : core.inputs) {
        if (std::ranges::none_of(users, [&](std::string_view code) { return calls(code, input); }))
          uncalled.insert(core.path + ": " + input.name);
      }
    }
  }
  return {uncalled.begin(), uncalled.end()};
}

}  // namespace rules
