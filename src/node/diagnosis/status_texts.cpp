#include "node/diagnosis/status_texts.hpp"

#include <algorithm>
#include <utility>

namespace artillery::detail {

namespace {

/// The texts describe this node. So they show a finding of another node only if it has an effect here.
status_field shown_in(const finding& one) noexcept {
  if (one.is_remote && !one.stops_calls() && !one.forbids_stop) return status_field::none;
  const bool is_usually_warning = one.code == finding_code::data_damaged || one.code == finding_code::settings_differ;
  if (is_usually_warning && one.severity == finding_severity::notice) return status_field::none;
  if (one.code == finding_code::leaving && one.severity != finding_severity::notice) return status_field::warnings;
  // `replica_status::alarms` has those of the node's own chain.
  return one.code == finding_code::data_set_aside && one.chain ? status_field::warnings : field_of(one.code);
}

std::string write_remark_of(const node_status& status) {
  const std::vector<finding>& all = status.health.findings;
  auto found = std::ranges::find_if(all, &finding::stops_writes);
  if (found == all.end()) found = std::ranges::find(all, status_field::write, shown_in);
  if (found == all.end()) return {};
  const bool is_symptom = shown_in(*found) == status_field::write && !status.chain_remark.empty();
  return is_symptom ? found->text() + "; " + status.chain_remark : found->text();
}

}  // namespace

std::string remark_in(const health_report& health, status_field field) {
  const auto found = std::ranges::find(health.findings, field, shown_in);
  return found == health.findings.end() ? std::string{} : found->text();
}

std::vector<std::string> warnings_in(const health_report& health) {
  std::vector<std::string> texts;
  for (const finding& each : health.findings) {
    if (shown_in(each) != status_field::warnings) continue;
    if (std::string text = each.text(); std::ranges::count(texts, text) == 0) texts.push_back(std::move(text));
  }
  return texts;
}

std::string stop_remark_in(const health_report& health) {
  const auto found = std::ranges::find_if(health.findings, &finding::forbids_stop);
  return found == health.findings.end() ? std::string{} : found->text();
}

void render_texts(node_status& status, bool lacks_chain) {
  status.chain_remark = remark_in(status.health, status_field::chain);
  status.leave_remark = remark_in(status.health, status_field::leave);
  status.vote_remark = remark_in(status.health, status_field::vote);
  status.address_remark = remark_in(status.health, status_field::address);
  status.warnings = warnings_in(status.health);
  for (const finding& each : status.health.findings) {
    if (shown_in(each) != status_field::hint) continue;
    std::string text = each.text();
    if (status.chain_remark.find(text) != std::string::npos) continue;  // it would be shown twice
    if (lacks_chain && status.chain == chain_state::waiting)
      status.chain_remark += "; " + text;
    else
      status.warnings.push_back(std::move(text));
  }
  status.write_remark = lacks_chain ? "no chain is in force; " + status.chain_remark : write_remark_of(status);
  status.stop_remark = stop_remark_in(status.health);
  if (lacks_chain && !status.stop_remark.empty()) status.stop_remark = "no chain is in force: " + status.chain_remark;
}

}  // namespace artillery::detail
