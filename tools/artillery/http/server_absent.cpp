#include "exit_code.hpp"
#include "http/server.hpp"

// Takes the place of the server in a build without cpp-httplib.

namespace tool::http {

server::server(const artillery::endpoint&, artillery::duration, artillery::node&, agent::agent_log&) {
  throw failure{exit_code::wrong_use,
                "--http: this command was built without cpp-httplib. Install it (Debian: apt-get install "
                "libcpp-httplib-dev), and build the command again"};
}

server::~server() = default;

artillery::endpoint server::bound() const {
  return {};
}

void server::note(const agent::report&) {}

void server::note_leaving() {}

}  // namespace tool::http
