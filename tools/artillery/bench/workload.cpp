#include "bench/workload.hpp"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <numeric>
#include <stdexcept>

#include "notation.hpp"

namespace tool::bench {
namespace {

workload named_workload(const std::string& name) {
  if (name == "a") return {{50, 50, 0, 0}};
  if (name == "b") return {{95, 5, 0, 0}};
  if (name == "c") return {{100, 0, 0, 0}};
  if (name == "d") return {{95, 0, 5, 0}, distribution::latest};
  if (name == "e") return {{0, 0, 5, 0, 95}};
  if (name == "f") return {{50, 0, 0, 50}};
  if (name == default_workload) return {{60, 25, 10, 0, 5}};
  throw std::invalid_argument{"there is no workload '" + name +
                              "': expected a, b, c, d, e, f, read-mostly, or shares such as read=90,update=10"};
}

void add_share(workload& to, std::string_view text) {
  if (text.ends_with('%')) text.remove_suffix(1);
  const auto words = parse_tag(text);
  const auto what = words ? find_named<operation>(operation_names, words->first) : std::nullopt;
  const auto percent = words ? parse_number(words->second) : std::nullopt;
  if (!what || !percent || *percent > 100)
    throw std::invalid_argument{
        "invalid share '" + std::string{text} +
        "': expected read, update, insert, read-update or scan, then = and a whole number from 0 to 100"};
  double& share = to.shares.at(static_cast<std::size_t>(*what));
  if (share != 0) throw std::invalid_argument{"the share of " + words->first + " is given twice"};
  share = static_cast<double>(*percent);
}

}  // namespace

workload parse_workload(std::string_view text) {
  std::string plain;
  for (const char each : text) {
    if (each != ' ') plain += static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  }
  if (plain.find('=') == std::string::npos) return named_workload(plain);
  workload made;
  for (std::size_t begin = 0; begin < plain.size();) {
    const std::size_t end = std::min(plain.find(',', begin), plain.size());
    add_share(made, std::string_view{plain}.substr(begin, end - begin));
    begin = end + 1;
  }
  const double sum = std::accumulate(made.shares.begin(), made.shares.end(), 0.0);
  if (sum != 100) throw std::invalid_argument{"the shares add up to " + decimal_text(sum) + ": expected 100"};
  return made;
}

std::string shares_text(const workload& of) {
  std::string text;
  for (std::size_t i = 0; i < of.shares.size(); ++i) {
    if (of.shares[i] == 0) continue;
    if (!text.empty()) text += ',';
    text += std::string{operation_names[i]} + '=' + decimal_text(of.shares[i]);
  }
  return text;
}

std::string decimal_text(double number) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.10g", number);
  return text.data();
}

}  // namespace tool::bench
