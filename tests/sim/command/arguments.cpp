#include "arguments.hpp"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <chrono>
#include <limits>
#include <memory>
#include <thread>

#include "command_line/help_format.hpp"
#include "command_line/parsed_option.hpp"
#include "exit_code.hpp"
#include "notation.hpp"
#include "run_words.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

constexpr const char* footer = R"(Examples:
  ./dev sim chain --seeds 20000 -o json           run many seeds, and print one JSON object
  ./dev sim chain --seed 17                       run one seed, and show what it draws
  ./dev sim chain --seed 17 --trace run.txt       also write all events of the run to a file
  ./dev sim membership --fresh --faults loss      run new seeds, with lost datagrams as the only fault
  ./dev sim shrink chain --seed 17                find the smallest run of the seed that still fails
  ./dev sim mutants                               show that the checks find every mutant, a deliberate bug

Other programs: ./dev sim explore tries every run of small set-ups, ./dev sim scale measures large clusters, ./dev
sim judge checks histories of real processes, and ./dev sim nightly runs all of it at length.
Exit codes: 0 no violation, 1 a violation or too little work done, 2 wrong command line.
More: docs/internals/verification.md)";

constexpr std::uint64_t jobs_max = 256;
constexpr std::uint64_t most_seeds = 1'000'000'000;

/// Parses a whole number from `low` to `high`.
template <class Number>
auto number_in(std::uint64_t low, std::uint64_t high) {
  return [=](const std::string& text) -> std::optional<Number> {
    const auto number = tool::parse_number(text);
    if (!number || *number < low || *number > high) return std::nullopt;
    return static_cast<Number>(*number);
  };
}

std::string range_text(std::uint64_t low, std::uint64_t high) {
  return "a number from " + std::to_string(low) + " to " + std::to_string(high);
}

/// `target` is a `Number` or an optional one.
template <class Number>
CLI::Option* add_number(CLI::App& app, const std::string& name, auto& target, std::uint64_t low, std::uint64_t high,
                        const std::string& description) {
  return tool::add_parsed_option(app, name, target, number_in<Number>(low, high), range_text(low, high), description)
      ->type_name("N");
}

void add_run_options(CLI::App& app, sim::run_options& fixed) {
  constexpr const char* group = "Fixed parts of each run (the rest is drawn from the seed)";
  tool::add_parsed_option(
      app, "--faults", fixed.families, [](const std::string& text) { return parse_families(text); }, known_families(),
      "Families of faults that may occur: " + known_families())
      ->type_name("NAMES")
      ->default_str("all")
      ->group(group);
  add_number<std::size_t>(app, "--nodes", fixed.nodes, 1, 10'000, "Number of replicas, members or hosts")->group(group);
  tool::add_parsed_option(
      app, "--time", fixed.time, [](const std::string& text) { return tool::parse_duration(text); },
      "0s to 24h, such as 500ms, 2s, 1m", "Length of the phase with faults")
      ->type_name("DURATION")
      ->group(group);
  add_number<std::uint32_t>(app, "--operations", fixed.operations, 0, 1'000'000,
                            "Largest number of operations of each client or member")
      ->group(group);
  tool::add_parsed_option(
      app, "--without", fixed.without, [](const std::string& text) { return parse_numbers(text); },
      "numbers and ranges, such as 3,7-9", "Faults and operations to leave out, by number, such as 3,7-9")
      ->type_name("NUMBERS")
      ->group(group);
}

void add_jobs(CLI::App& app, unsigned& jobs) {
  jobs = std::max(1U, std::thread::hardware_concurrency());
  add_number<unsigned>(app, "--jobs", jobs, 1, jobs_max, "Number of runs at the same time")
      ->default_str("number of processors");
}

void add_format(CLI::App& app, output_format& format) {
  const auto parse = [](const std::string& text) -> std::optional<output_format> {
    if (text == "table") return output_format::table;
    if (text == "json") return output_format::json;
    if (text == "jsonl") return output_format::jsonl;
    return std::nullopt;
  };
  tool::add_parsed_option(app, "-o,--format", format, parse, "table, json or jsonl",
                          "Output format; jsonl prints a line of JSON for each result")
      ->type_name("table|json|jsonl")
      ->default_str("table");
}

/// Adds --mutant, if the program was built with mutants.
void add_mutant(CLI::App& app, std::string& mutant, const std::vector<std::string>& known) {
  if (known.empty()) return;
  std::string allowed = "one of";
  for (const std::string& name : known) allowed += ' ' + name;
  const auto parse = [known](const std::string& text) {
    return std::find(known.begin(), known.end(), text) == known.end() ? std::nullopt : std::optional{text};
  };
  tool::add_parsed_option(app, "--mutant", mutant, parse, allowed, "Run with this mutant (a deliberate bug)")
      ->type_name("NAME");
}

/// `name=number`.
std::vector<std::pair<std::string, double>> parse_at_least(const std::vector<std::string>& texts) {
  std::vector<std::pair<std::string, double>> all;
  for (const std::string& text : texts) {
    const std::size_t sign = text.find('=');
    const auto number = sign == std::string::npos ? std::nullopt : tool::parse_number(text.substr(sign + 1));
    if (!number || sign == 0) {
      throw CLI::ValidationError("--at-least",
                                 "invalid value '" + text + "': expected figure=number, such as operations=5000");
    }
    all.emplace_back(text.substr(0, sign), static_cast<double>(*number));
  }
  return all;
}

std::optional<artillery::duration> parse_budget(const std::string& text) {
  const auto time = tool::parse_duration(text);
  return time && time->count() > 0 ? time : std::nullopt;
}
constexpr const char* budget_allowed = "1ns to 24h, such as 30s, 10m, 2h";

/// Whether the trace goes to standard output.
bool is_output(const std::string& file) {
  return file.empty() || file == "-";
}

void add_seeds_command(CLI::App& app, const room& where, std::optional<arguments>& chosen) {
  CLI::App* command = app.add_subcommand(where.name, "Run seeds of the simulation " + where.name);
  const auto given = std::make_shared<seeds_arguments>();
  given->room = where.name;
  const auto add_seed = [given](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const auto numbers = parse_numbers(text);
      if (!numbers)
        throw CLI::ValidationError("--seed",
                                   "invalid value '" + text + "': expected numbers and ranges, such as 3,7-9");
      given->named.insert(given->named.end(), numbers->begin(), numbers->end());
    }
  };
  add_number<std::uint64_t>(*command, "--seeds", given->seeds, 1, most_seeds, "Number of seeds")->default_str("200");
  CLI::Option* first =
      add_number<std::uint64_t>(*command, "--first", given->first, 0,
                                std::numeric_limits<std::uint64_t>::max() - most_seeds, "The first seed")
          ->default_str("1");
  CLI::Option* named = command
                           ->add_option_function<std::vector<std::string>>(
                               "--seed", add_seed, "Run only this seed, or these, such as 3,7-9")
                           ->type_name("NUMBERS");
  command->add_flag("--fresh", given->fresh, "Run new random seeds; the summary shows the first")
      ->excludes(first)
      ->excludes(named);
  tool::add_parsed_option(*command, "--within", given->within, parse_budget, budget_allowed,
                          "Start no new seed after this time")
      ->type_name("DURATION");
  command
      ->add_option_function<std::vector<std::string>>(
          "--at-least", [given](const std::vector<std::string>& texts) { given->at_least = parse_at_least(texts); },
          "Fail if a figure of the summary is below N, such as operations=5000000; may be given several times")
      ->type_name("FIGURE=N");
  add_jobs(*command, given->jobs);
  command->add_flag("--hashes", given->hashes, "Print the trace hash of every seed");
  command
      ->add_option("--trace", given->trace,
                   "Print all events of the run, or write them to a file; needs --seed with one seed")
      ->type_name("[FILE]")
      ->expected(0, 1);
  add_format(*command, given->format);
  add_mutant(*command, given->mutant, where.mutants);
  add_run_options(*command, given->fixed);
  command->callback([given, &chosen] {
    if (given->trace && given->named.size() != 1) {
      throw CLI::ValidationError("--trace", "works with one seed only: add --seed with one number, such as --seed 17");
    }
    if (given->trace && is_output(*given->trace) && given->format != output_format::table) {
      throw CLI::ValidationError("--trace", "would mix with the JSON output: add a file, such as --trace run.txt");
    }
    chosen = *given;
  });
}

/// Adds the kind of simulation as a positional argument.
CLI::Option* add_room(CLI::App& app, std::string& target, const std::vector<room>& rooms, const char* description) {
  const auto parse = [&rooms](const std::string& text) {
    return find_room(rooms, text) == nullptr ? std::nullopt : std::optional{text};
  };
  return tool::add_parsed_option(app, "kind", target, parse, "one of " + names_of(rooms), description)
      ->type_name("KIND");
}

void add_folder(CLI::App& app, std::string& folder) {
  folder = "tests/sim/corpus";
  app.add_option("--folder", folder, "Directory with the seeds of the mutants")->type_name("PATH")->default_str(folder);
}

void add_shrink_command(CLI::App& app, const std::vector<room>& rooms, std::optional<arguments>& chosen) {
  CLI::App* command = app.add_subcommand("shrink", "Find the smallest run of a failing seed that still fails");
  const auto given = std::make_shared<shrink_arguments>();
  given->within = std::chrono::minutes{1};
  add_room(*command, given->room, rooms, "Kind of simulation")->required();
  add_number<std::uint64_t>(*command, "--seed", given->seed, 0, std::numeric_limits<std::uint64_t>::max(),
                            "The seed that fails")
      ->required();
  tool::add_parsed_option(*command, "--within", given->within, parse_budget, budget_allowed, "Time limit of the search")
      ->type_name("DURATION")
      ->default_str("1m");
  command->add_option("--expected", given->expected, "Shrink this expected failure instead of a violation")
      ->type_name("NAME");
  std::vector<std::string> mutants;
  for (const room& one : rooms) mutants.insert(mutants.end(), one.mutants.begin(), one.mutants.end());
  add_mutant(*command, given->mutant, mutants);
  add_run_options(*command, given->fixed);
  command->callback([given, &chosen] { chosen = *given; });
}

void add_expected_command(CLI::App& app, std::optional<arguments>& chosen) {
  CLI::App* command =
      app.add_subcommand("expected", "List the known faults, and check that their seeds still show them");
  const auto given = std::make_shared<expected_arguments>();
  add_jobs(*command, given->jobs);
  command->callback([given, &chosen] { chosen = *given; });
}

void add_mutants_command(CLI::App& app, const std::vector<room>& rooms, std::optional<arguments>& chosen) {
  CLI::App* command = app.add_subcommand(
      "mutants", "Show that the checks find each mutant (a deliberate bug), and after how many seeds");
  const auto given = std::make_shared<mutants_arguments>();
  add_room(*command, given->room, rooms, "Only this kind of simulation");
  command->add_option("--mutant", given->mutants, "Only this mutant; may be given several times")->type_name("NAME");
  add_number<std::uint64_t>(*command, "--seeds-max", given->seeds_max, 1, most_seeds,
                            "Largest number of seeds to try for each mutant")
      ->default_str("10000");
  command->add_flag("--record", given->record, "Save the seeds that found the mutants; the next run tries them first");
  add_folder(*command, given->folder);
  add_jobs(*command, given->jobs);
  add_format(*command, given->format);
  command->callback([given, &chosen] { chosen = *given; });
}

/// CLI11's message, completed by the commands that exist or by where to find help.
std::string explain(const CLI::App& app, const CLI::ParseError& error) {
  const auto commands = app.get_subcommands();
  if (!commands.empty()) {
    return std::string{error.what()} + "\nSee `./dev sim " + commands.front()->get_name() + " --help`";
  }
  const auto unknown = app.remaining();
  std::string text = unknown.empty() ? error.what() : "there is no command '" + unknown.front() + "'";
  text += "; the commands are:";
  for (const CLI::App* one : app.get_subcommands([](const CLI::App*) { return true; })) text += ' ' + one->get_name();
  return text;
}

void parse(CLI::App& app, std::vector<std::string> words) {
  try {
    std::reverse(words.begin(), words.end());  // CLI11 expects the last word first
    app.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    throw tool::help_requested{app.help()};
  } catch (const CLI::ParseError& error) {
    throw tool::failure{tool::exit_code::wrong_use, explain(app, error)};
  }
}

}  // namespace

arguments parse_arguments(std::vector<std::string> words, const std::vector<room>& rooms) {
  CLI::App app{"Runs the protocols of artillery in the simulator, seed after seed, and checks the results.",
               "./dev sim"};
  app.require_subcommand(1);
  app.footer(footer);
  app.formatter(std::make_shared<tool::help_format>());
  std::optional<arguments> chosen;
  for (const room& one : rooms) add_seeds_command(app, one, chosen);
  add_shrink_command(app, rooms, chosen);
  add_expected_command(app, chosen);
  add_mutants_command(app, rooms, chosen);
  parse(app, std::move(words));
  if (!chosen) throw tool::failure{tool::exit_code::wrong_use, "no command was chosen"};
  return std::move(*chosen);
}

}  // namespace simulator
