// The part of `./dev bench` that handles results. It is not installed.
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <set>
#include <stdexcept>

#include "results/publish/markers.hpp"
#include "results/report/reader.hpp"
#include "results/report/terminal.hpp"
#include "results/targets.hpp"

namespace {

constexpr const char* usage = R"(usage:
  results_tool record FILE COMMAND COMMIT COMPILER OPTIMIZATION EXIT_CODE
      Completes the output of a benchmark in FILE, and prints its tables. Exits with 3 if it has missed a target.
  results_tool write|check FOLDER DOCUMENT...
      Writes or checks the tables of Markdown documents, from the result files in FOLDER.
)";

std::string read_file(const std::string& path) {
  std::ifstream file{path};
  if (!file) throw std::runtime_error{"cannot read " + path};
  return {std::istreambuf_iterator<char>{file}, {}};
}

void replace_file(const std::string& path, const std::string& content) {
  const std::string partial = path + ".partial";
  if (!(std::ofstream{partial} << content << std::flush)) throw std::runtime_error{"cannot write " + partial};
  std::filesystem::rename(partial, path);
}

void print_warnings(const results::compared_files& compared) {
  for (const std::string& line : compared.warnings) std::cerr << "warning: " << line << '\n';
}

int record(const std::vector<std::string>& words) {
  const std::string& path = words[1];
  std::vector<results::result_file> files{results::read_results(path, read_file(path))};
  results::run& run = files.front().content;
  const results::run_context here = results::start_run({}).context;
  run.context.date = here.date;
  run.context.machine = here.machine;
  run.context.command = words[2];
  run.context.commit = words[3];
  run.context.compiler = words[4];
  run.context.optimization = words[5];
  if (words[6] != "0" && run.context.error.empty()) run.context.error = "the benchmark exited with code " + words[6];
  replace_file(path, run.json());

  const results::compared_files compared = results::compare(files);
  std::cout << results::terminal_tables(compared) << std::flush;
  print_warnings(compared);
  const std::vector<std::string> missed = results::missed_targets(run);
  for (const std::string& line : missed) std::cerr << line << '\n';
  if (!run.context.error.empty()) return 1;
  return missed.empty() ? 0 : 3;
}

void update_documents(const std::string& folder, const std::vector<std::string>& documents, bool may_write) {
  std::vector<results::result_file> files;
  for (const auto& path : std::set<std::filesystem::path>(std::filesystem::directory_iterator{folder}, {})) {
    if (path.extension() == ".json") files.push_back(results::read_results(path.filename().string(), read_file(path)));
  }
  print_warnings(results::compare(files));
  results::named_texts changed;  // so that a wrong marker changes no document
  for (const std::string& path : documents) {
    const std::string old = read_file(path);
    if (const std::string filled = results::fill_markers(path, old, files); filled != old) changed[path] = filled;
  }
  for (const auto& [path, content] : changed) {
    if (!may_write) throw std::runtime_error{path + " does not match " + folder + ": run ./dev bench --tables"};
    replace_file(path, content);
  }
}

}  // namespace

int main(int count, char** arguments) {
  const std::vector<std::string> words{arguments + 1, arguments + count};
  try {
    if (words.size() == 7 && words[0] == "record") return record(words);
    if (words.size() >= 3 && (words[0] == "write" || words[0] == "check")) {
      update_documents(words[1], {words.begin() + 2, words.end()}, words[0] == "write");
      return 0;
    }
    std::cerr << usage;
    return 2;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
