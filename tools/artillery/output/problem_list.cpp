#include "output/problem_list.hpp"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "output/event_text.hpp"

namespace tool {

namespace {

using output::field_text;

bool has_code(const nlohmann::json& finding, std::initializer_list<std::string_view> codes) {
  return std::ranges::count(codes, field_text(finding, "code")) != 0;
}

bool stops_calls(const nlohmann::json& finding) {
  return finding.value("stops_writes", false) || finding.value("stops_reads", false);
}

std::vector<nlohmann::json> findings_of_old_agent(const nlohmann::json& status) {
  std::vector<nlohmann::json> all;
  const auto add = [&all](const std::string& text, const char* severity, bool stops_writes, bool stops_reads) {
    if (text.empty()) return;
    all.push_back(
        {{"text", text}, {"severity", severity}, {"stops_writes", stops_writes}, {"stops_reads", stops_reads}});
  };
  const nlohmann::json none = nlohmann::json::object();
  const std::string own = field_text(status.value("chain", none), "remark");
  const std::string outage = own.empty() ? field_text(status.value("chains", none), "remark") : own;
  const std::string writes = field_text(status, "write_remark");
  // Each of two chains serves, unless it has a fault of its own.
  const bool serves = writes.empty() && outage.starts_with("there are two chains");
  add(outage, "critical", !serves && (!writes.empty() || status.contains("chains")), !serves);
  if (outage.empty()) add(writes, "critical", true, false);
  add(field_text(status, "address_remark"), "warning", false, false);
  add(field_text(status, "leave_remark"), "warning", false, false);
  for (const nlohmann::json& each : status.value("alarms", nlohmann::json::array()))
    add(each.get<std::string>(), "critical", false, false);
  for (const nlohmann::json& part : {status, status.value("chains", none)}) {
    for (const nlohmann::json& each : part.value("warnings", nlohmann::json::array()))
      add(each.get<std::string>(), "warning", false, false);
  }
  return all;
}

bool is_routine(const nlohmann::json& finding) {
  return field_text(finding, "severity") == "notice" &&
         !has_code(finding, {"settings_differ", "node_drained", "state_machine_unchecked", "leaving", "replica_loading",
                             "data_set_aside"});
}

bool is_of_shard(const nlohmann::json& finding) {
  return finding.value("chain", nlohmann::json{}).is_number();
}

/// Whether `symptom` ends with `cause`, and has no remedy of its own.
bool explains(const nlohmann::json& cause, const nlohmann::json& symptom) {
  const bool stops_all = has_code(cause, {"no_majority", "table_unavailable", "data_lost"}) && stops_calls(cause);
  if (has_code(symptom, {"chain_stopped", "head_unreachable", "write_unanswered", "reads_unanswered", "voters_unseen"}))
    return stops_all || (has_code(cause, {"chain_unavailable"}) && cause.at("chain") == symptom.at("chain"));
  if (has_code(symptom, {"chain_unavailable"})) return stops_all;
  if (has_code(symptom, {"key_mismatch"}))
    return stops_all && field_text(cause, "text").contains(field_text(symptom, "text"));
  if (has_code(symptom, {"single_copy"})) return stops_all && cause.value("stops_writes", false);
  if (has_code(symptom, {"table_unavailable"})) return stops_all && has_code(cause, {"no_majority"});
  if (has_code(symptom, {"replica_slow"}))
    return has_code(cause, {"disk_blocked"}) && cause.at("node") == symptom.at("node");
  // Only a cut link between two voters makes this code a warning.
  if (has_code(cause, {"stop_unsafe"})) return has_code(symptom, {"messages_blocked", "readmission_delayed"});
  if (!has_code(symptom, {"copies_missing"})) return false;
  if (stops_all || has_code(cause, {"nodes_absent", "too_few_nodes"})) return true;
  // Without shards, it is the only finding that names an absent node.
  return is_of_shard(symptom) &&
         has_code(cause, {"disk_blocked", "replica_failed", "move_stalled", "readmission_delayed"}) &&
         cause.at("chain") == symptom.at("chain");
}

std::string without(std::string text, const std::string& part) {
  if (const std::size_t at = text.find(part); at != std::string::npos) text.erase(at, part.size());
  return text;
}

/// Findings with the same key have one cause.
std::string cause_key(const nlohmann::json& finding) {
  const std::string code = field_text(finding, "code");
  // Several nodes report these, or one node for each shard.
  if (has_code(finding, {"private_chain", "table_refuses_writes", "table_unavailable", "chain_unavailable",
                         "too_few_replicas", "single_copy", "copies_missing"}))
    return code + (is_of_shard(finding) ? " of shards" : "");
  // Agents up to 0.5 all report it, each with its own countdown.
  if (has_code(finding, {"readmission_delayed"})) {
    const std::string cause = field_text(finding, "cause");
    return cause.substr(0, cause.rfind(" in "));
  }
  if (has_code(finding, {"leaving"})) return field_text(finding, "cause");
  // All replicas of a node share its disk and its memory.
  if (has_code(finding, {"disk_blocked", "memory_full", "replica_slow", "replica_loading"}))
    return code + field_text(finding, "node");
  const std::string text = field_text(finding, "text");
  return is_of_shard(finding) ? without(text, "shard " + field_text(finding, "chain")) : text;
}

std::vector<std::string> sentences_of(const nlohmann::json& finding) {
  const std::string text = without(field_text(finding, "text"), finding.value("remote", false) ? " at this node" : "");
  std::vector<std::string> sentences;
  std::size_t start = 0;
  for (std::size_t at = text.find(". "); at != std::string::npos; at = text.find(". ", at + 1)) {
    if (text[at + 2] < 'A' || text[at + 2] > 'Z') continue;
    sentences.push_back(text.substr(start, at + 1 - start));
    start = at + 2;
  }
  sentences.push_back(text.substr(start));
  // The text omits the general remedy of its code. That is worth showing only if the cause has no advice of its own.
  const std::string remedy = field_text(finding, "remedy");
  const bool has_advice = sentences.size() > 1 || text.contains(remedy) || text.contains('`') ||
                          remedy.contains("the cause") || has_code(finding, {"no_chain"});
  if (!has_advice) {
    sentences.back() += '.';
    sentences.push_back(remedy);
  }
  if (sentences.size() > 1 && !sentences.back().ends_with('.')) sentences.back() += '.';
  return sentences;
}

}  // namespace

std::vector<nlohmann::json> findings_of(const nlohmann::json& status) {
  if (!status.contains("findings")) return findings_of_old_agent(status);
  const nlohmann::json& known = status.at("findings");
  std::vector<nlohmann::json> all{known.begin(), known.end()};
  // An agent that is not ready knows the cause better than its survey.
  if (!status.contains("chains") || !status.value("ready", true)) return all;
  for (const nlohmann::json& each : status.at("chains").value("findings", nlohmann::json::array())) {
    const auto is_same = [&each](const nlohmann::json& one) {
      return one.at("code") == each.at("code") && one.at("node") == each.at("node") &&
             is_of_shard(one) == is_of_shard(each);
    };
    if (std::ranges::none_of(known, is_same)) all.push_back(each);
  }
  return all;
}

std::vector<problem> problems_of(std::vector<nlohmann::json> findings) {
  std::erase_if(findings, is_routine);
  std::multimap<std::tuple<bool, bool, bool>, const nlohmann::json*> by_urgency;  // keeps the order of equal keys
  for (const nlohmann::json& each : findings) {
    const std::string severity = field_text(each, "severity");
    by_urgency.emplace(std::tuple{!stops_calls(each), severity != "critical", severity != "warning"}, &each);
  }
  std::vector<problem> problems;
  std::map<std::string, std::size_t> place_of_cause;
  std::map<std::size_t, std::set<std::size_t>> more_shards;
  std::vector<const nlohmann::json*> firsts;
  for (const auto& [urgency, finding] : by_urgency) {
    const nlohmann::json& each = *finding;
    if (std::ranges::any_of(findings, [&each](const nlohmann::json& other) { return explains(other, each); })) continue;
    const auto [place, is_new] = place_of_cause.try_emplace(cause_key(each), problems.size());
    if (is_new) {
      firsts.push_back(&each);
      problems.push_back(
          {has_code(each, {"data_set_aside"}) ? "alarm" : field_text(each, "severity"), sentences_of(each)});
    } else if (is_of_shard(each) && each.at("text") != firsts[place->second]->at("text")) {
      more_shards[place->second].insert(each.at("chain").get<std::size_t>());
    }
  }
  for (const auto& [place, shards] : more_shards)
    problems[place].sentences.push_back("The same holds for " + shards_text({shards.begin(), shards.end()}) + '.');
  return problems;
}

std::string shards_text(const std::vector<std::size_t>& indexes) {
  constexpr std::size_t named_max = 8;
  std::string text = indexes.size() == 1 ? "shard " : "shards ";
  for (std::size_t i = 0; i < std::min(indexes.size(), named_max); ++i)
    text += (i == 0 ? "" : ", ") + std::to_string(indexes[i]);
  return indexes.size() > named_max ? text + " and " + std::to_string(indexes.size() - named_max) + " more" : text;
}

}  // namespace tool
