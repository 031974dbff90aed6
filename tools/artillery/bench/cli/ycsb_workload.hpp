#pragma once

#include <map>
#include <set>
#include <string>

#include "bench/options.hpp"
#include "bench/properties.hpp"

namespace tool::bench {

/// Sets `options` from the properties of YCSB's core workload, with YCSB's defaults for missing ones.
///
/// `flags` are the options of the command line, such as `--objects`. What they have set stays as it is. Throws
/// `std::invalid_argument` for a wrong value, and for an unsupported property that would change the load.
void apply_properties(properties given, const std::set<std::string>& flags, bench_options& options);

/// Returns the properties that give this mix and these records, as far as they affect the load.
[[nodiscard]] std::map<std::string, std::string> properties_of(const workload& mix, const record_layout& record);

}  // namespace tool::bench
