// A replicated key-value server on RocksDB. README.md shows how to run it.
#include <artillery/admin.hpp>
#include <artillery/asio_endpoint.hpp>
#include <artillery/node/backup.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>
#include <cstdlib>
#include <iostream>
#include <thread>

#include "server.hpp"
#include "settings.hpp"

namespace example {
namespace {

/// The database and the log survive a crash at any time, so the program needs no orderly shutdown.
[[noreturn]] void exit_with(int code, const std::string& reason) {
  std::cerr << reason + '\n';
  std::_Exit(code);
}

void print_log(artillery::log_level level, std::string_view, std::string_view text) {
  if (level != artillery::log_level::debug) std::cerr << std::string{text} + '\n';
}

void campaign(writer& writes) try {
  while (true) writes.lead_one_term();
} catch (const std::system_error& error) {
  const bool has_ended = error.code() == artillery::errc::not_running || error.code() == asio::error::operation_aborted;
  if (!has_ended) exit_with(1, std::string{"this node cannot lead: "} + error.what());
}

[[noreturn]] void run(settings given, rocksdb_machine& machine) {
  asio::io_context blocking;
  asio::ip::tcp::acceptor clients{blocking, artillery::to_asio<asio::ip::tcp::endpoint>(given.listen)};
  given.node.tags[address_tag] = to_string(artillery::from_asio(clients.local_endpoint()));
  given.node.log = print_log;
  std::filesystem::create_directories(given.directory);

  asio::thread_pool pool{1};
  artillery::node node{pool.get_executor(), given.node};
  replication::replicated_log log{node, machine, given.log};
  artillery::admin::server admin{node, {.socket = given.socket}};
  if (!admin.problem().empty()) exit_with(1, admin.problem());
  admin.async_run(asio::detached);
  node.async_run([](std::error_code error) {
    exit_with(error ? 1 : 0, error ? "the node has ended: " + error.message() : "the node has left");
  });
  const auto exit_on_error = [&log](std::error_code error, auto...) {
    if (error && error != asio::error::operation_aborted) exit_with(1, error.message() + ": " + log.status().problem);
  };
  if (given.machine.adopts) log.async_adopt(exit_on_error);
  log.async_run(exit_on_error);

  writer writes{log, machine};
  server service{node, log, machine, writes};
  try {
    if (given.node.expect != 0) std::thread{campaign, std::ref(writes)}.detach();
    service.run(clients);
  } catch (const std::exception& error) {  // other threads still use these objects
    exit_with(1, std::string{"cannot serve clients: "} + error.what());
  }
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) try {
  const example::settings given = example::parse_settings({argv + 1, argv + argc});
  example::rocksdb_machine machine{given.database, given.machine};
  if (given.backup.empty()) example::run(given, machine);
  const artillery::directory_backup made = artillery::back_up_directory(given.node.directory, given.backup, machine);
  if (made.error) throw std::runtime_error{made.explanation};
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
