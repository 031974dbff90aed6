#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/sst_file_reader.h>

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace artillery::replication {

/// Returns the values of `key` in the complete tables that the manifest of `db` does not list. RocksDB deletes such
/// tables when it opens a database for writing, and it accepts a manifest that has lost its end.
[[nodiscard]] inline std::vector<std::string> read_unlisted_tables(rocksdb::DB& db, std::string_view key) {
  std::vector<rocksdb::LiveFileMetaData> live;
  db.GetLiveFilesMetaData(&live);
  std::set<std::string> listed;
  for (const rocksdb::LiveFileMetaData& each : live) listed.insert(each.relative_filename);
  std::vector<std::string> names;
  db.GetEnv()->GetChildren(db.GetName(), &names).PermitUncheckedError();  // RocksDB then finds nothing to delete
  std::vector<std::string> values;
  for (const std::string& name : names) {
    if (!name.ends_with(".sst") || listed.contains(name)) continue;
    rocksdb::SstFileReader table{db.GetOptions()};
    if (!table.Open(db.GetName() + '/' + name).ok()) continue;
    const std::unique_ptr<rocksdb::Iterator> at{table.NewIterator({})};
    at->Seek(key);
    if (at->Valid() && at->key() == key) values.push_back(at->value().ToString());
  }
  return values;
}

}  // namespace artillery::replication
