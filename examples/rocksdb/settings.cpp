#include "settings.hpp"

#include <charconv>
#include <stdexcept>

namespace example {
namespace {

constexpr const char* usage = R"(
usage: example_rocksdb --dir PATH --listen IP:PORT [OPTION...]
  --dir PATH               holds node/, and by default rocksdb/ and admin.sock
  --listen IP:PORT         address for clients
  --bind IP:PORT           address for other nodes (default: a free port on loopback)
  --replication-port PORT  (default: a free port)
  --seed IP:PORT           the --bind of another node; repeatable
  --expect N               replicas of a new cluster (default: 1); 2 or more to join one; 0 for a follower
  --cluster NAME           (default: rocksdb-example)
  --name NAME              (default: the last part of --dir)
  --database PATH          folder of the RocksDB, on the file system of --dir
  --socket PATH            for `artillery --socket`
  --adopt                  begins the log with the existing database
  --no-digests             does not compare the copies, which reads the whole database
  --snapshot-rate N        limits the snapshots that this node sends, in bytes per second
  --kept-bytes N           size of the log on disk
  --memory-bytes N         size of the log in memory
  --replace-after SECONDS  time until a spare node replaces a failed one
  --back-up-to FILE        writes a backup of a stopped node, and exits)";

[[noreturn]] void refuse(const std::string& cause) {
  throw std::invalid_argument{cause + usage};
}

template <class Number>
Number to_number(const std::string& text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) refuse("invalid number '" + text + "'");
  return number;
}

artillery::endpoint to_endpoint(const std::string& text) {
  const std::optional<artillery::endpoint> parsed = artillery::parse_endpoint(text);
  if (!parsed) refuse("invalid address '" + text + "': expected IP:PORT");
  return *parsed;
}

void set_option(settings& to, const std::string& name, const std::string& value) {
  // clang-format off
  if (name == "--dir") to.directory = value;
  else if (name == "--listen") to.listen = to_endpoint(value);
  else if (name == "--bind") to.node.bind = to_endpoint(value);
  else if (name == "--replication-port") to.node.replication_port = to_number<std::uint16_t>(value);
  else if (name == "--seed") to.node.seeds.push_back(to_endpoint(value));
  else if (name == "--expect") to.node.expect = to_number<std::uint8_t>(value);
  else if (name == "--cluster") to.node.cluster = value;
  else if (name == "--name") to.node.name = value;
  else if (name == "--database") to.database = value;
  else if (name == "--socket") to.socket = value;
  else if (name == "--snapshot-rate") to.log.snapshot_bytes_per_second = to_number<std::uint64_t>(value);
  else if (name == "--kept-bytes") to.log.kept_bytes = to_number<std::uint64_t>(value);
  else if (name == "--memory-bytes") to.log.memory_bytes = to_number<std::size_t>(value);
  else if (name == "--replace-after") to.node.replace_after = std::chrono::seconds{to_number<std::uint32_t>(value)};
  else if (name == "--back-up-to") to.backup = value;
  else refuse("unknown option '" + name + "'");
  // clang-format on
}

void complete_paths(settings& given) {
  const std::filesystem::path directory = normal_path(given.directory);
  given.node.directory = directory / "node";
  if (given.node.name.empty()) given.node.name = directory.filename();
  if (given.database.empty()) given.database = directory / "rocksdb";
  if (given.socket.empty()) given.socket = given.directory + "/admin.sock";
  if ((given.node.directory + '/').starts_with(normal_path(given.database).string() + '/'))
    refuse("--dir must be outside of --database, since a snapshot replaces that folder");
}

}  // namespace

settings parse_settings(const std::vector<std::string>& arguments) {
  settings given;
  given.node.cluster = "rocksdb-example";
  given.node.bind = to_endpoint("127.0.0.1:0");
  given.node.expect = 1;
  given.node.discover = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--adopt")
      given.machine.adopts = true;
    else if (word == "--no-digests")
      given.machine.has_digests = false;
    else if (const std::size_t equals = word.find('='); equals != std::string::npos)
      set_option(given, word.substr(0, equals), word.substr(equals + 1));
    else if (++i < arguments.size())
      set_option(given, word, arguments[i]);
    else
      refuse("option '" + word + "' is unknown, or lacks its value");
  }
  if (given.directory.empty()) refuse("--dir is required");
  if (given.listen.is_none() && given.backup.empty()) refuse("--listen is required");
  complete_paths(given);
  return given;
}

}  // namespace example
