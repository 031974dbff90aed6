#pragma once

#include <map>
#include <set>
#include <string>

#include "bench/options.hpp"
#include "bench/properties.hpp"

namespace tool::bench {

/// Sets `options` from the properties of YCSB's core workload, with YCSB's defaults for missing ones.
///
/// It supports the counts and limits of a run, the five proportions, the distributions of requests, field lengths and
/// scan lengths, `insertorder` and `zeropadding`. `recordcount` is required. It refuses another workload class,
/// `readallfields=false` with several fields, `dataintegrity=true`, `dotransactions=false`, a histogram of field
/// lengths, a partial load, and a `zipfianconstant` other than 0.99.
///
/// `flags` are the options of the command line, such as `--objects`. What they have set stays as it is. Throws
/// `std::invalid_argument` for a wrong value, and for an unsupported property that would change the load.
void apply_properties(properties given, const std::set<std::string>& flags, bench_options& options);

/// Returns the properties that give this mix and these records, as far as they affect the load.
[[nodiscard]] std::map<std::string, std::string> properties_of(const workload& mix, const record_layout& record);

}  // namespace tool::bench
