#include "node/io/clone_guard.hpp"

#include <string>
#include <utility>

#include "net/datagram/datagram_socket.hpp"
#include "net/driver.hpp"
#include "node/procedures/original_probe.hpp"

namespace artillery::detail {

namespace {

/// Its run ends with `errc::node_id_in_use` if the original runs. Its component and purpose are those of
/// membership, since the keys are derived from them.
class original_probe_driver final : public net::driver<original_probe, original_probe::verdict> {
public:
  original_probe_driver(const asio::any_io_executor& user, const node_config& node, const endpoint& former)
      : driver{user,
               {.component = "membership", .keys = node.keys, .purpose = "membership/" + node.cluster},
               original_probe{node, former}},
        bind_{node.bind.with_port(0)} {}

private:
  std::error_code on_start() override {
    net::datagram_options options;
    options.bind = bind_;
    if (const auto error = open_datagrams(0, options)) return error;
    call([](original_probe& probe, time_point now, auto& out) { probe.start(now, out); });
    return {};
  }
  void on_stop(std::error_code /*why*/) override {}
  void on_event(original_probe::verdict found) override {
    stop(found.original_runs ? make_error_code(errc::node_id_in_use) : std::error_code{});
  }

  endpoint bind_;
};

/// Whether the address belongs to this host, and no process uses it. So an ordinary restart need not wait for a probe.
bool is_vacant_here(const net::strand& strand, const endpoint& at) {
  net::datagram_options options;
  options.bind = at;
  std::error_code error;
  static_cast<void>(net::datagram_socket::open(strand, options, error));
  return !error;
}

std::string explain_clone(const node_config& node, const endpoint& original) {
  return "the directory " + node.directory + " is a copy of that of the node " + to_string(node.id) +
         ", which has gone on at " + to_string(original) +
         "; this process does not start. To add a node, use an empty directory. To move the node, stop it first, and "
         "then copy its directory again. If the original is lost for good, `artillery backup FILE --dir DIR` reads "
         "this older copy";
}

std::string explain_repeated_displacement(const node_config& node) {
  return "another process with the id " + to_string(node.id) +
         " has twice taken this node's place, so one of them runs on a copy of the other's directory; this process "
         "does not start. To add a node, use an empty directory. To go on with this one, stop the other process, and "
         "remove the file " +
         node.directory + "/address";
}

}  // namespace

void clone_guard::check(const node_modules& modules, const std::function<void(std::error_code)>& done) {
  if (!modules.config.directory.empty()) stored_ = modules.directory->last_address();
  if (!may_start_with(stored_.mark)) {
    modules.log(log_level::error, stored_.mark == directory_mark::clone
                                      ? explain_clone(modules.config, stored_.at)
                                      : explain_repeated_displacement(modules.config));
    return done(errc::node_id_in_use);
  }
  if (stored_.at.is_none() || is_vacant_here(on_strand_.strand(), stored_.at)) return done({});
  probe_ = std::make_shared<original_probe_driver>(modules.executor, modules.config, stored_.at);
  const auto ended = [this, &modules, done](std::error_code error) {
    probe_.reset();
    if (error == errc::node_id_in_use) {
      modules.log(log_level::error, explain_clone(modules.config, stored_.at));
      stored_.mark = directory_mark::clone;  // a supervisor would otherwise retry until the original restarts
      write(modules);
    }
    done(error);
  };
  probe_->run({on_strand_(ended), modules.executor});
}

void clone_guard::store_address(const node_modules& modules, const endpoint& at) {
  if (!at.is_none() && !at.is_any() && std::exchange(stored_.at, at) != at) write(modules);
}

void clone_guard::store_displacement(const node_modules& modules) {
  stored_.mark = after_displacement(stored_.mark);
  write(modules);
}

void clone_guard::forget_displacement(const node_modules& modules) {
  if (std::exchange(stored_.mark, directory_mark::none) != directory_mark::none) write(modules);
}

void clone_guard::write(const node_modules& modules) {
  if (modules.config.directory.empty()) return;
  file_.run(modules.directory->address_writer(stored_), on_strand_([&modules](std::error_code error) {
              if (!error) return;
              modules.log(log_level::warning,
                          "directory " + modules.config.directory +
                              ": the file 'address' cannot be written: " + explain_disk_error(error) +
                              ". Until the next start, a copy of this directory is not recognised");
            }));
}

void clone_guard::stop() {
  if (probe_ != nullptr) std::exchange(probe_, nullptr)->shut_down();
  static_cast<void>(file_.wait());
}

}  // namespace artillery::detail
