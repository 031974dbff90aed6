#include "caretaker.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>

#include "exit_code.hpp"
#include "output/event_text.hpp"

namespace chaos {

using nlohmann::json;
using tool::exit_code;
using tool::failure;
using tool::output::field_text;

void caretaker::put_in_order(bool expects_alarms) {
  std::string wrong;
  const auto is_in_order = [&] {
    wrong.clear();
    for (const auto& one : crowd_.all()) {
      if (const std::string there = look_after(*one, expects_alarms); !there.empty())
        wrong += "\n  " + one->name + ": " + there;
    }
    if (!wrong.empty()) stage_.pause(std::chrono::milliseconds{200});
    return wrong.empty();
  };
  if (!stage_.comes_true(is_in_order, std::chrono::seconds{90}))
    throw failure{exit_code::failed, "the advice of `status` did not put the agents in order:" + wrong};
  for (const auto& one : crowd_.all()) remove_damaged_logs(*one);
}

void caretaker::drain(const demo::agent& one) {
  if (crowd_.all().size() - drained_.size() <= stage_.table().nodes_needed()) return;
  run_drain(one, "--no-wait");
  drained_.push_back(&one);
  ++drains_;
}

void caretaker::undo_drains(bool awaits) {
  for (const demo::agent* one : awaits ? drained_ : decltype(drained_){}) {
    const auto is_empty = [&] {
      stage_.pause(std::chrono::milliseconds{200});
      return !stage_.table().uses(one->id);
    };
    if (!stage_.comes_true(is_empty, std::chrono::seconds{90}))
      throw failure{exit_code::failed, "the drained agent " + one->name + " keeps replicas: " + stage_.table().text()};
    ++emptied_nodes_;
  }
  for (const demo::agent* one : std::exchange(drained_, {})) run_drain(*one, "--undo");
}

void caretaker::run_drain(const demo::agent& one, const char* option) const {
  if (demo::child{{program_, "drain", option, "--timeout", "30s", "--socket", one.socket}, one.remarks_file}.wait() !=
      0)
    throw failure{exit_code::failed, std::string{"`artillery drain "} + option + "` has failed at " + one.name};
}

std::string caretaker::look_after(const demo::agent& one, bool expects_alarms) {
  json status = ask(one, {{"op", "status"}});
  status.erase("findings");  // they may include the alarms of other agents
  const advice advised = advice_in(status.dump());
  if (!advised.set_aside.empty()) {
    if (!expects_alarms)
      throw failure{exit_code::failed, one.name + " has an alarm, but no directory was damaged: " + status.dump()};
    for (const std::string& folder : advised.set_aside) back_up_and_remove(one, folder);
    return "its alarm has not ended: " + status.dump();
  }
  // A voter that has only restarted will return.
  if (advised.replace && (advised.replace->gone == advised.replace->by || !is_agent(advised.replace->gone))) {
    const auto& [gone, by] = *advised.replace;
    const json reply = ask(one, {{"op", "chain"}, {"change", "replace"}, {"node", gone}, {"by", by}});
    if (reply.contains("problem")) return "`chain replace " + gone + " " + by + "` failed: " + reply.dump();
    ++replaced_voters_;
    std::printf("[%s votes for %s] ", by.c_str(), gone.c_str());
    return "it has just replaced a voter";
  }
  const json voters = status.value("chain", json::object()).value("voters", json::array());
  const auto runs = [&](const json& voter) { return is_agent(field_text(voter, "id")); };
  if (voters.empty() || !std::all_of(voters.begin(), voters.end(), runs)) return "a voter is lost: " + status.dump();
  const json verdict = ask(one, {{"op", "can_stop"}});
  return verdict.value("can_stop", false) ? "" : "it must not stop: " + verdict.dump();
}

/// The chain has all acknowledged writes, as the final reads show. So the backup is only made, and not kept.
void caretaker::back_up_and_remove(const demo::agent& one, const std::string& folder) {
  const disk& own = *disks_[stage_.number_of(one)];
  if (!folder.starts_with(own.path() + '/'))
    throw failure{exit_code::failed, "the alarm of " + one.name + " names a folder outside its directory: " + folder};
  if (!std::filesystem::exists(folder)) return;  // the agent has not noticed the removal yet
  const std::string file = own.path() + ".backup";
  if (demo::child{{program_, "backup", file, "--dir", folder}, one.remarks_file}.wait() != 0)
    throw failure{exit_code::failed, "the backup that the alarm of " + one.name + " advises has failed: " + folder};
  std::filesystem::remove(file);
  own.remove(folder);
  ++alarms_;
  std::printf("[alarm at %s] ", one.name.c_str());
}

/// They would fill the disk in a long run.
void caretaker::remove_damaged_logs(const demo::agent& one) const {
  const disk& own = *disks_[stage_.number_of(one)];
  for (const std::string& folder : own.log_folders()) {
    std::error_code no_folder;
    for (const auto& entry : std::filesystem::directory_iterator{own.path() + folder, no_folder}) {
      if (entry.path().filename().string().starts_with("damaged-")) own.remove(entry.path());
    }
  }
}

bool caretaker::is_agent(const std::string& start_of_id) const {
  return std::any_of(crowd_.all().begin(), crowd_.all().end(),
                     [&](const auto& one) { return one->id.starts_with(start_of_id); });
}

json caretaker::ask(const demo::agent& one, json request) const {
  try {
    return crowd_.connect(one).request(std::move(request), std::chrono::seconds{10}).head;
  } catch (const failure& failed) {
    return {{"problem", failed.what()}};
  }
}

}  // namespace chaos
