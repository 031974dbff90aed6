#include <filesystem>
#include <system_error>

#include "command_line/program.hpp"
#include "output/print.hpp"
#include "results/report/page.hpp"
#include "results/report/reader.hpp"
#include "results/report/terminal.hpp"
#include "system/file_content.hpp"

namespace tool {

namespace {

struct bench_report_options {
  std::vector<std::string> files;
  std::string html;
  bool merges = false;
};

exit_code run_bench_report(const bench_report_options& options) {
  std::vector<results::result_file> files;
  for (const std::string& path : options.files) {
    // `--html *.json` would otherwise overwrite the first result file.
    if (std::error_code absent;
        options.html.ends_with(".json") || std::filesystem::equivalent(path, options.html, absent))
      throw failure{exit_code::wrong_use,
                    "--html: '" + options.html + "' names a result file: expected a name such as report.html"};
    files.push_back(
        results::read_results(path == "-" ? "standard input" : path, read_content(path, results::file_size_max)));
  }
  const results::compared_files compared = results::compare(files, options.merges);
  if (options.html.empty()) {
    output::write(results::terminal_tables(compared));
  } else if (const std::string page = results::html_page(files, compared); options.html == "-") {
    output::write(page);
  } else {
    output_file file{options.html};
    file.write(page);
    file.finish();
  }
  for (const std::string& warning : compared.warnings) output::print_message("warning: " + warning);
  return exit_code::done;
}

}  // namespace

void add_bench_report_command(CLI::App& bench, std::optional<command>& chosen) {
  auto options = std::make_shared<bench_report_options>();
  CLI::App* report = bench.add_subcommand("report", "Compare result files, as tables or as one HTML page with plots");
  report->footer(
      R"(Reads the output of `artillery bench -o json`, or the JSON of Google Benchmark. Needs no agent. Warns if the files come
from different hosts, commits or settings.

Examples:
  artillery bench report before.json after.json
  artillery bench report artillery.json valkey.json --html report.html)");
  report->add_option("FILE", options->files, "Result files; - is standard input")->type_name("FILE")->required();
  report->add_option("--html", options->html, "Write a self-contained page to this file; - is standard output")
      ->type_name("FILE");
  report->add_flag("--merge", options->merges, "Count runs of one system under equal conditions as its rounds");
  report->callback([options, &bench, &chosen] {
    if (!bench.parse_order().empty())
      throw CLI::ValidationError(bench.parse_order().front()->get_name(), "`bench report` does not take this option");
    chosen = make_command<run_bench_report>(*options);
  });
}

}  // namespace tool
