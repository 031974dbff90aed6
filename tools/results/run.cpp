#include "results/run.hpp"

#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <stdexcept>
#include <thread>
#include <utility>

namespace results {
namespace {

/// Describes the hardware and the kernel. It leaves out the host name, since result files are published.
std::string this_machine() {
  utsname system{};
  ::uname(&system);
  std::string model = "CPU";
  std::ifstream processors{"/proc/cpuinfo"};
  for (std::string line; std::getline(processors, line);) {
    if (line.starts_with("model name")) model = line.substr(std::min(line.find(':') + 2, line.size()));
  }
  const std::string release = system.release;
  return std::to_string(std::thread::hardware_concurrency()) + " × " + model + ", " + system.machine + ", Linux " +
         release.substr(0, release.find_first_not_of("0123456789."));
}

std::string current_date() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::gmtime_r(&now, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%T+00:00", &parts)};
}

}  // namespace

void run::add(row figure) {
  if (!std::isfinite(figure.value)) {
    figure.value = 0;
    if (figure.error.empty()) figure.error = "the value is not a finite number";
  }
  rows.push_back(std::move(figure));
}

void run::add(row figure, const std::vector<double>& rounds) {
  for (const double value : rounds) {
    figure.value = value;
    add(figure);
  }
}

void run::print() const {
  if (std::fputs(json().c_str(), stdout) < 0 || std::fflush(stdout) != 0)
    throw std::runtime_error{"cannot write the results to standard output"};
}

run start_run(std::string benchmark, named_texts settings) {
  return {.context = {.benchmark = std::move(benchmark),
                      .date = current_date(),
                      .machine = this_machine(),
                      .settings = std::move(settings)}};
}

}  // namespace results
