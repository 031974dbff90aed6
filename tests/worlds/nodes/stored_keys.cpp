#include "worlds/nodes/stored_keys.hpp"

#include <vector>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

void remove_keys(const std::vector<replication::record>& records, key_set& missing) {
  for (const replication::record& each : records) {
    for (const replication::object_effect& effect : each.effects) missing.erase(std::string{effect.key.text()});
  }
}

void remove_keys(const chain_store& objects, key_set& missing) {
  std::erase_if(missing, [&objects](const std::string& key) { return objects.fetch(key).value.has_value(); });
}

void remove_keys(const replica_disk::aside& content, key_set& missing) {
  if (missing.empty()) return;
  chain_store objects;
  remove_keys(content.read_back(objects).records, missing);
  remove_keys(objects, missing);
}

void remove_saved_keys(const replica_disk& log, key_set& missing) {
  for (const replica_disk::aside& saved : log.asides()) remove_keys(saved, missing);
  for (const replication::kept_unconfirmed& saved : log.unconfirmed()) remove_keys(saved.records, missing);
}

void remove_saved_keys(const machine& at, chain_choice chain, key_set& missing) {
  for (const auto& [index, former] : at.directory.erased) {
    if (index == chain) remove_saved_keys(*former, missing);
  }
  if (const auto log = at.directory.folder_of(chain).log) remove_saved_keys(*log, missing);
}

const replica_program* running_replica(const machine& at, chain_choice chain) {
  return at.process == nullptr ? nullptr : at.process->replica(chain);
}

}  // namespace

void remove_durable_keys(const machine& at, chain_choice chain, key_set& missing) {
  if (const auto log = at.directory.folder_of(chain).log; log != nullptr && !missing.empty()) {
    replica_disk::aside content = log->durable_content();
    if (running_replica(at, chain) == nullptr && !log->is_readable()) content.items.clear();  // the engine remains
    remove_keys(content, missing);
  }
  remove_saved_keys(at, chain, missing);
}

void remove_lasting_keys(const machine& at, chain_choice chain, key_set& missing) {
  const replica_program* const running = running_replica(at, chain);
  const auto log = at.directory.folder_of(chain).log;
  if (running == nullptr || log == nullptr) return remove_durable_keys(at, chain, missing);
  key_set missing_later = missing;
  replica_disk::aside content = log->written_content();
  if (running->has_released_engine()) content.engine = {};
  remove_keys(content, missing_later);
  remove_keys(log->durable_content(), missing);
  missing.merge(missing_later);
  remove_saved_keys(at, chain, missing);
}

}  // namespace artillery::sim
