#pragma once

#include <unistd.h>

#include <exception>
#include <iostream>
#include <string_view>

#include "console.hpp"
#include "exit_code.hpp"

namespace simulator {

/// Runs the work of a `main` function. Prints help to standard output, and errors with the name of the program to
/// standard error, and returns the matching exit code.
template <class Work>
int run_program(std::string_view name, Work work) {
  const console where{std::cout, std::cerr, ::isatty(STDERR_FILENO) == 1};
  try {
    return work(where);
  } catch (const tool::help_requested& help) {
    where.out << help.text << std::flush;
    return where.out ? 0 : 1;
  } catch (const tool::failure& failed) {
    where.err << name << ": " << failed.what() << "\n";
    return static_cast<int>(failed.code());
  } catch (const std::exception& unforeseen) {
    where.err << name << ": " << unforeseen.what() << "\n";
    return 1;
  }
}

}  // namespace simulator
