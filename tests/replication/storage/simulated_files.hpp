#pragma once

#include "sim/protocols/simulated_disk.hpp"

namespace tests {

using artillery::sim::simulated_disk;
using simulated_files = artillery::sim::simulated_log_files;

}  // namespace tests
