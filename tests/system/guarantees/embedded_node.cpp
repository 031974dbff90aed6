// A key-value server whose state machine is in memory. Its data socket answers `put`, `get` and `del` like an agent's
// control socket, so that the same client can load it.
#include <artillery/admin.hpp>
#include <artillery/node.hpp>
#include <artillery/replication/replicated_log.hpp>
#include <asio/detached.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>
#include <tuple>

namespace {

using namespace artillery;
using namespace artillery::replication;
using nlohmann::json;
using unix_stream = asio::local::stream_protocol;

/// An entry is "KEY VALUE", or only "KEY" to erase it. A snapshot is a series of entries, each after its size.
class key_value_machine final : public state_machine {
public:
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    const std::lock_guard guard{mutex_};
    for (const committed_entry& each : entries) {
      execute(each.data.text(), objects_);
      applied_ = each.index;
    }
    results.resize(entries.size());
  }
  std::uint64_t last_applied() override { return applied_; }
  void write_snapshot(snapshot_writer& out) override {
    for (const auto& [key, value] : objects_) {
      const std::string entry = key + ' ' + value;
      const std::size_t size = entry.size();
      out.write(std::as_bytes(std::span{&size, 1}));
      out.write_text(entry);
    }
  }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override {
    object_map loaded;
    for (std::size_t size = 0; in.read(std::as_writable_bytes(std::span{&size, 1})) != 0;) {
      std::string entry(size, ' ');
      if (in.read(std::as_writable_bytes(std::span{entry})) != size) throw std::runtime_error{"a truncated snapshot"};
      execute(entry, loaded);
    }
    const std::lock_guard guard{mutex_};
    objects_ = std::move(loaded);
    applied_ = index;
  }
  bool recover_after_exception() override { return true; }  // an entry that throws changes nothing
  std::optional<std::string> get(const std::string& key) {
    const std::lock_guard guard{mutex_};
    return objects_.contains(key) ? std::optional{objects_.at(key)} : std::nullopt;
  }

private:
  using object_map = std::map<std::string, std::string>;

  static void execute(std::string_view entry, object_map& objects) {
    const std::size_t space = entry.find(' ');
    if (space == std::string_view::npos)
      objects.erase(std::string{entry});
    else
      objects.insert_or_assign(std::string{entry.substr(0, space)}, entry.substr(space + 1));
  }

  std::mutex mutex_;
  object_map objects_;
  std::uint64_t applied_ = 0;
};

std::string answer(const json& request, const std::string& body, replicated_log& log, key_value_machine& machine) try {
  const std::string key = request.at("key");
  const std::chrono::milliseconds timeout{request.at("timeout_ms").get<int>()};
  std::optional<std::string> value;
  if (request.at("op") == "get") {
    if (!log.try_barrier()) std::ignore = log.async_barrier(timeout, asio::use_future).get();
    value = machine.get(key);
  } else {
    std::ignore = log.async_submit(request.at("op") == "put" ? key + ' ' + body : key, timeout, asio::use_future).get();
  }
  return json{{"ok", true}, {"body", value ? value->size() : 0}}.dump() + '\n' + value.value_or("");
} catch (const std::exception& error) {
  return json{{"ok", false}, {"error", {{"message", error.what()}}}}.dump() + '\n';
}

void serve(unix_stream::socket link, replicated_log& log, key_value_machine& machine) {
  unix_stream::iostream client{std::move(link)};
  for (std::string line; std::getline(client, line) && client.good();) {
    const json request = json::parse(line);
    std::string body(request.value("body", 0U), ' ');
    if (client.read(body.data(), std::ssize(body))) client << answer(request, body, log, machine) << std::flush;
  }
}

node_config config_of(const json& settings) {
  node_config config;
  config.cluster = settings.at("cluster");
  config.name = settings.at("name");
  config.directory = settings.at("directory");
  config.expect = settings.at("expect");
  if (const json& seconds = settings.at("replace_after"); !seconds.is_null())
    config.replace_after = std::chrono::seconds{seconds.get<int>()};
  config.discover = false;
  config.bind = parse_endpoint(settings.at("bind").get<std::string>()).value();
  config.replication_port = settings.at("replication_port");
  for (const json& each : settings.at("seeds")) config.seeds.push_back(parse_endpoint(each.get<std::string>()).value());
  config.log = [](log_level level, std::string_view, std::string_view text) {
    if (level != log_level::debug) std::cerr << (level == log_level::error ? "error  " : "") + std::string{text} + '\n';
  };
  return config;
}

}  // namespace

int main(int argc, char** argv) try {
  const json settings = json::parse(argc >= 2 ? argv[1] : "");
  key_value_machine machine;
  asio::thread_pool pool{1};
  node here{pool.get_executor(), config_of(settings)};
  // These are small, so that little data needs snapshots.
  replicated_log log{here, machine, {.memory_bytes = 1 << 20, .kept_bytes = 2 << 20}};
  const auto exit_with = [](std::error_code error) {
    std::cerr << "ended: " + error.message() + '\n';
    std::_Exit(error ? 1 : 0);
  };
  here.async_run(exit_with);
  log.async_run(exit_with);

  const std::string path = settings.at("data_socket");
  std::filesystem::remove(path);
  asio::io_context blocking;
  unix_stream::acceptor clients{blocking, path};
  admin::server admin{here, {.socket = settings.at("socket")}};
  admin.async_run(asio::detached);
  while (true) std::thread{serve, clients.accept(), std::ref(log), std::ref(machine)}.detach();
} catch (const std::exception& error) {
  std::cerr << error.what() << "\nusage: embedded_node JSON_SETTINGS; see hosts.py\n";
  return 1;
}
