#include "results/targets.hpp"

#include "results/quantity.hpp"

namespace results {
namespace {

/// `other` is the system of a ratio, or null.
verdict judge(const target& wanted, const series& of, const series* other) {
  const auto shown = [&](double value) { return other ? ratio_text(value) : quantity_text(value, of.facts().unit); };
  std::string text;
  if (wanted.at_least) text = "at least " + shown(*wanted.at_least);
  if (wanted.at_most) text += (text.empty() ? "at most " : " and at most ") + shown(*wanted.at_most);
  if (other) text += ' ' + other->label;
  if (wanted.in_every_round) text += " in every round";

  const std::vector<double> values = of.values();
  if (values.empty() || (other && !other->median()) || (wanted.in_every_round && values.size() < of.rounds.size()))
    return {text + ": MISSED (incomplete)", false};
  std::vector<double> judged{(other ? ratio(of, *other) : of.median()).value_or(0)};
  if (wanted.in_every_round) judged = values;
  if (const auto range = other && wanted.in_every_round ? range_of_ratios(of, *other) : std::nullopt)
    judged = {range->least, range->most};
  // Zero is at most any multiple of zero, although their ratio counts as 1.
  const bool is_zero = other && (wanted.in_every_round ? values.back() : of.median()) == 0;
  for (const double value : {judged.front(), judged.back()}) {
    if (value < wanted.at_least.value_or(value) || (value > wanted.at_most.value_or(value) && !is_zero))
      return {text + ": MISSED" + (shown(value).empty() ? "" : " (" + shown(value) + ')'), false};
  }
  return {text + ": met", true};
}

}  // namespace

std::vector<verdict> verdicts(const series& of, const comparison& measure) {
  std::vector<verdict> found;
  for (const target& wanted : of.facts().targets) {
    if (wanted.of.empty()) found.push_back(judge(wanted, of, nullptr));
    for (const series& other : measure.systems) {
      if (other.facts().system == wanted.of && other.file == of.file) found.push_back(judge(wanted, of, &other));
    }
  }
  return found;
}

std::vector<std::string> missed_targets(const run& measured) {
  const std::vector<result_file> files{{measured.context.benchmark, measured}};
  std::vector<std::string> lines;
  for (const group& table : compare(files).groups) {
    for (const comparison& measure : table.measures) {
      for (const series& one : measure.systems) {
        for (const verdict& judged : verdicts(one, measure)) {
          if (!judged.is_met) lines.push_back(measure.title() + ": " + one.label + ", " + judged.text);
        }
      }
    }
  }
  return lines;
}

}  // namespace results
