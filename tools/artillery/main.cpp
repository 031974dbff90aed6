#include <fcntl.h>
#include <unistd.h>

#include <any>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "agent/agent.hpp"
#include "command_line/command.hpp"
#include "exit_code.hpp"
#include "output/print.hpp"

namespace {

/// Opens the standard descriptors that this process was started without. Otherwise the next file or socket would get
/// their numbers: the output of a command would go to the agent, which would carry it out as requests.
void open_standard_descriptors() {
  int next = ::open("/dev/null", O_RDWR);
  while (next >= 0 && next <= STDERR_FILENO) next = ::open("/dev/null", O_RDWR);
  if (next >= 0) ::close(next);
}

tool::exit_code run_command(const tool::command& chosen) {
  if (const auto* options = std::any_cast<tool::agent_options>(&chosen.options)) return tool::run(*options);
  if (const auto* options = std::any_cast<tool::config_check_options>(&chosen.options)) return tool::run(*options);
  return chosen.run(chosen.options);
}

int report(tool::exit_code code, const char* text) {
  tool::output::print_to_error("artillery: " + std::string{text} + '\n');
  return static_cast<int>(code);
}

}  // namespace

int main(int count, char** words) {
  open_standard_descriptors();
  try {
    return static_cast<int>(run_command(tool::parse_command_line({words + 1, words + count})));
  } catch (const tool::help_requested& help) {
    return std::fputs(help.text.c_str(), stdout) < 0 || std::fflush(stdout) != 0 ? 1 : 0;
  } catch (const tool::failure& failed) {
    return report(failed.code(), failed.what());
  } catch (const std::exception& unforeseen) {
    return report(tool::exit_code::failed, unforeseen.what());
  }
}
