#pragma once

#include <chrono>
#include <string>

#include "artillery/clock.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

/// Prints what a command waits for, if that takes long.
class wait_reporter {
public:
  void show(const std::string& remark) {
    const artillery::time_point now = artillery::clock::now();
    if (now < next_ || remark.empty() || remark == shown_) return;
    next_ = now + std::chrono::seconds{1};
    shown_ = remark;
    output::print_to_error("waiting: " + output::printable(remark) + '\n');
  }

private:
  artillery::time_point next_ = artillery::clock::now() + std::chrono::seconds{2};
  std::string shown_;
};

}  // namespace tool
