#include "bench/cli/ycsb_workload.hpp"

#include <array>
#include <initializer_list>
#include <numeric>
#include <stdexcept>
#include <utility>

#include "bench/cli/property_reader.hpp"
#include "notation.hpp"

namespace tool::bench {

namespace {

/// In the order of `operation`.
constexpr std::array proportion_names{"readproportion", "updateproportion", "insertproportion",
                                      "readmodifywriteproportion", "scanproportion"};
constexpr std::array default_proportions{0.95, 0.05, 0.0, 0.0, 0.0};
constexpr double weight_max = 1e9;
constexpr std::array<std::string_view, 2> insert_orders{"hashed", "ordered"};
constexpr std::array<std::string_view, 3> workload_classes{"site.ycsb.workloads.CoreWorkload",
                                                           "com.yahoo.ycsb.workloads.CoreWorkload", "core"};

class ycsb_interpreter {
public:
  ycsb_interpreter(properties given, const std::set<std::string>& flags, bench_options& options)
      : read_{std::move(given)}, flags_{flags}, options_{options} {}

  void apply() {
    read_.choice("workload", workload_classes);
    options_.mix.follows_ycsb = true;
    read_proportions();
    read_distributions();
    read_records();
    read_counts();
    refuse_unsupported();
    note_whole_updates();
    note_unread();
  }

private:
  /// Returns whether this flag was given. If so, it replaces these properties.
  bool is_replaced_by(const char* flag, std::initializer_list<const char*> names) {
    if (!flags_.contains(flag)) return false;
    for (const char* each : names) read_.skip(each);
    return true;
  }

  void read_proportions() {
    if (flags_.contains("--workload")) {
      for (const char* each : proportion_names) read_.skip(each);
      return;
    }
    auto& shares = options_.mix.shares;
    std::string defaults;
    for (std::size_t i = 0; i < shares.size(); ++i) {
      const auto given = read_.decimal(proportion_names.at(i), 0, weight_max);
      shares.at(i) = given.value_or(default_proportions.at(i));
      if (!given && shares.at(i) != 0)
        defaults +=
            std::string{" YCSB's default applies: "} + proportion_names.at(i) + '=' + decimal_text(shares.at(i)) + '.';
    }
    const double sum = std::accumulate(shares.begin(), shares.end(), 0.0);
    if (sum == 0) read_.refuse("readproportion", "all proportions are 0: expected at least one above 0");
    for (double& each : shares) each = 100 * each / sum;
    if (decimal_text(sum) != "1" && (decimal_text(sum) != "100" || !defaults.empty()))
      options_.notes.push_back("The proportions add up to " + decimal_text(sum) + ". As weights, they give " +
                               shares_text(options_.mix) + " in percent." + defaults);
  }

  /// Reads the distribution and the bounds of a length. `range` has the defaults.
  length_range read_range(const std::string& name, const char* most_name, length_range range, std::uint64_t limit) {
    if (const auto index = read_.choice(name + "distribution", length_distribution_names))
      range.spread = static_cast<length_distribution>(*index);
    range.most = read_.number(most_name, 1, limit).value_or(range.most);
    const bool is_constant = range.spread == length_distribution::constant;
    range.least = read_.number("min" + name, 1, is_constant ? limit : range.most).value_or(range.least);
    return range;
  }

  void read_distributions() {
    constexpr std::uint64_t scan_length_max = 10'000;
    workload& mix = options_.mix;
    // A workload of --workload brings its own defaults.
    const bool has_own_defaults = flags_.contains("--workload");
    if (!is_replaced_by("--distribution", {"requestdistribution"})) {
      if (!has_own_defaults) mix.spread = distribution::uniform;
      if (const auto index = read_.choice("requestdistribution", distribution_names))
        mix.spread = static_cast<distribution>(*index);
    }
    if (!has_own_defaults) mix.scan_length.most = 1000;
    mix.scan_length = read_range("scanlength", "maxscanlength", mix.scan_length, scan_length_max);
    mix.hot_objects = read_.decimal("hotspotdatafraction", 0, 1).value_or(mix.hot_objects);
    mix.hot_operations = read_.decimal("hotspotopnfraction", 0, 1).value_or(mix.hot_operations);
    mix.recent_objects = read_.decimal("exponential.frac", 0, 1).value_or(mix.recent_objects);
    mix.recent_percent = read_.decimal("exponential.percentile", 0.001, 99.9999).value_or(mix.recent_percent);
  }

  void read_records() {
    record_layout& record = options_.record;
    record.has_hashed_keys = read_.choice("insertorder", insert_orders).value_or(0) == 0;
    record.key_digits = read_.number("zeropadding", 0, 200).value_or(1);
    if (is_replaced_by("--value-size", {"fieldcount", "fieldlength", "minfieldlength", "fieldlengthdistribution"}))
      return;
    record.fields = read_.number("fieldcount", 1, 100'000).value_or(10);
    record.field_length = read_range("fieldlength", "fieldlength", {}, bench_options::value_size_max / record.fields);
  }

  void read_counts() {
    constexpr std::uint64_t seconds_max = 86'400;
    if (!is_replaced_by("--key-count", {"recordcount", "insertcount"})) {
      const auto records = read_.number("recordcount", 1, bench_options::objects_max);
      if (!records)
        throw std::invalid_argument{"the workload has no recordcount: add -p recordcount=N, or --key-count N"};
      options_.objects = *records;
      if (read_.number("insertcount", 0, bench_options::objects_max).value_or(*records) != *records)
        read_.refuse("insertcount", "not supported, since each run loads all of its records: set only recordcount");
    }
    if (!is_replaced_by("--clients", {"threadcount"}))
      options_.clients = read_.number("threadcount", 1, bench_options::clients_max).value_or(1);
    // In the remaining three, 0 means no limit.
    if (!is_replaced_by("--rate", {"target"})) {
      if (const auto rate = read_.number("target", 0, bench_options::rate_max).value_or(0)) options_.rates = {rate};
    }
    if (is_replaced_by("--duration", {"maxexecutiontime", "operationcount"})) return;
    if (const auto seconds = read_.number("maxexecutiontime", 0, seconds_max).value_or(0))
      options_.length = std::chrono::seconds{seconds};
    if (is_replaced_by("--operations", {"operationcount"})) return;
    if (const auto count = read_.number("operationcount", 0, bench_options::operations_max).value_or(0))
      options_.operations = count;
    if (!options_.length && !options_.operations)
      options_.notes.push_back("Neither operationcount nor maxexecutiontime sets a limit, so a measurement takes " +
                               to_text(bench_options::default_length) + '.');
  }

  void refuse_unsupported() {
    if (read_.number("insertstart", 0, bench_options::objects_max).value_or(0) != 0)
      read_.refuse("insertstart", "not supported, since each run has keys of its own: remove it");
    if (!read_.boolean("readallfields").value_or(true) && options_.record.fields > 1)
      read_.refuse("readallfields", "not supported, since a record is one value: remove it, or set fieldcount=1");
    if (read_.boolean("dataintegrity").value_or(false))
      read_.refuse("dataintegrity", "not supported, since values are not verified: remove it");
    if (!read_.boolean("dotransactions").value_or(true))
      read_.refuse(
          "dotransactions",
          "not supported, since each run loads, measures and deletes: to measure inserts, use --workload insert=100");
    // Variants of YCSB have another skew, and further operations such as deletes.
    if (read_.decimal("zipfianconstant", 0, weight_max).value_or(0.99) != 0.99)
      read_.refuse("zipfianconstant", "not supported: expected 0.99");
    for (const std::string& name : read_.unread()) {
      if (name.ends_with("proportion") && read_.decimal(name, 0, weight_max) != 0.0)
        read_.refuse(name, "not supported: expected the proportion of read, update, insert, readmodifywrite or scan");
    }
  }

  void note_whole_updates() {
    const bool has_updates =
        options_.mix.share_of(operation::update) + options_.mix.share_of(operation::read_update) > 0;
    if (!read_.boolean("writeallfields").value_or(false) && has_updates && options_.record.fields > 1)
      options_.notes.push_back("A record is one value, so an update writes all " +
                               std::to_string(options_.record.fields) + " fields, as with writeallfields=true.");
  }

  /// The notes leave out the values, which may be passwords.
  void note_unread() {
    constexpr std::size_t names_max = 100;
    const std::vector<std::string> names = read_.unread();
    std::string ignored;
    for (std::size_t i = 0; i < names.size() && i < names_max; ++i) {
      if (const std::string intended = read_.intended_name(names[i]); !intended.empty())
        options_.notes.push_back("The unknown property " + names[i] + " is ignored. Did you mean " + intended + '?');
      else
        ignored += (ignored.empty() ? "" : ", ") + names[i];
    }
    if (names.size() > names_max) ignored += " and " + std::to_string(names.size() - names_max) + " more";
    if (!ignored.empty())
      options_.notes.push_back("Properties of other databases or of YCSB's own client are ignored: " + ignored +
                               ". Only --target selects another database.");
  }

  property_reader read_;
  const std::set<std::string>& flags_;
  bench_options& options_;
};

}  // namespace

void apply_properties(properties given, const std::set<std::string>& flags, bench_options& options) {
  ycsb_interpreter{std::move(given), flags, options}.apply();
}

std::map<std::string, std::string> properties_of(const workload& mix, const record_layout& record) {
  std::map<std::string, std::string> all;
  const auto add_range = [&all](const std::string& name, const char* most_name, const length_range& range) {
    all[name + "distribution"] = length_distribution_names.at(static_cast<std::size_t>(range.spread));
    all[most_name] = std::to_string(range.most);
    if (range.least != 1) all["min" + name] = std::to_string(range.least);
  };
  for (std::size_t i = 0; i < mix.shares.size(); ++i) {
    if (mix.shares.at(i) != 0 || default_proportions.at(i) != 0)
      all[proportion_names.at(i)] = decimal_text(mix.shares.at(i) / 100);
  }
  if (mix.share_of(operation::scan) > 0) add_range("scanlength", "maxscanlength", mix.scan_length);
  if (mix.spread == distribution::hotspot) {
    all["hotspotdatafraction"] = decimal_text(mix.hot_objects);
    all["hotspotopnfraction"] = decimal_text(mix.hot_operations);
  }
  if (mix.spread == distribution::exponential) {
    all["exponential.frac"] = decimal_text(mix.recent_objects);
    all["exponential.percentile"] = decimal_text(mix.recent_percent);
  }
  if (record.field_length.spread != length_distribution::constant) {
    all["fieldcount"] = std::to_string(record.fields);
    add_range("fieldlength", "fieldlength", record.field_length);
  }
  all["insertorder"] = insert_orders.at(record.has_hashed_keys ? 0 : 1);
  if (record.key_digits > 1) all["zeropadding"] = std::to_string(record.key_digits);
  return all;
}

}  // namespace tool::bench
