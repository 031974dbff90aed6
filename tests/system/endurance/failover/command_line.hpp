#pragma once

#include <CLI/App.hpp>
#include <cstdio>
#include <exception>

#include "exit_code.hpp"

namespace failover {

/// Parses the command line and calls `run`. Returns the exit code, and prints the reason of a failure.
template <class Run>
int run_program(CLI::App& app, int count, const char* const* words, const Run& run) {
  const auto failed = [&app](const std::exception& why, int code) {
    std::fprintf(stderr, "%s: %s\n", app.get_name().c_str(), why.what());
    return code;
  };
  try {
    app.parse(count, words);
    return run();
  } catch (const CLI::CallForHelp&) {
    return std::fputs(app.help().c_str(), stdout) < 0 ? 1 : 0;
  } catch (const CLI::ParseError& error) {
    return failed(error, static_cast<int>(tool::exit_code::wrong_use));
  } catch (const tool::failure& error) {
    return failed(error, static_cast<int>(error.code()));
  } catch (const std::exception& error) {
    return failed(error, 1);
  }
}

}  // namespace failover
