#pragma once

#include <filesystem>

#include "support/scratch_directory.hpp"

namespace tests {

using support::scratch_directory;

}  // namespace tests
