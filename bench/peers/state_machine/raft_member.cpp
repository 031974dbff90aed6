// A member of a cluster of libraft, with a machine that counts entries. README.md explains the settings.

#include <uv.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <utility>
#include <vector>

extern "C" {
#include <raft.h>
#include <raft/uv.h>
}

#include "../../random_values.hpp"
#include "member_load.hpp"

namespace {

/// The callbacks of C reach the only member of the process through this variable.
struct {
  raft_uv_transport transport{};
  decltype(raft_uv_transport::connect) connect = nullptr;
  raft_uv_connect_cb connected = nullptr;
  raft_io io{};
  raft_fsm machine{};
  raft server{};
  peers::member_load load;
  std::uint64_t count = 0;
  bool groups = false;
  bool has_terms = false;
  raft_index inherited = 0;  // the last entry of earlier leaders
  struct raft_transfer transfer{};
} self;

void check(const char* call, int status) {
  if (status != 0) peers::fail_member(call, std::string{raft_strerror(status)} + ' ' + raft_errmsg(&self.server));
}

template <class Request, class... Result>
void end_request(Request* request, int status, Result... /*unused*/) {
  delete request;
  check("a request", status);
}

void submit(std::uint64_t count) {
  std::vector<raft_buffer> entries(self.groups ? count : 1);
  for (; count > 0; count -= entries.size()) {
    for (raft_buffer& each : entries) {
      const std::string_view value = bench::random_value(self.load.size());
      each = {std::memcpy(raft_malloc(value.size()), value.data(), value.size()), value.size()};
    }
    check("raft_apply", raft_apply(&self.server, new (struct raft_apply){}, entries.data(),
                                   static_cast<unsigned>(entries.size()), end_request));
  }
}

/// Lets this member write while it leads. It hands over to the next member, after its open entries.
void update_role() {
  const bool leads = raft_state(&self.server) == RAFT_LEADER && self.server.transfer == nullptr;
  if (self.load.role() == peers::member_role::candidate && leads) {
    self.inherited = raft_last_index(&self.server);
    self.load.set_role(peers::member_role::writer);
  } else if (self.load.role() == peers::member_role::resigning && !self.load.has_open_writes()) {
    check("raft_transfer", raft_transfer(&self.server, &self.transfer, (self.server.id % 3) + 1, nullptr));
    self.load.set_role(peers::member_role::candidate);
  }
}

/// Runs before the event loop waits.
void start_calls(uv_prepare_t* /*handle*/) {
  if (self.has_terms) update_role();
  submit(self.load.begin_writes());
  const auto passed = [](struct raft_barrier* request, int status) {
    end_request(request, status);
    self.load.end_read(self.count);
  };
  for (auto left = self.load.begin_reads(); left > 0; --left)
    check("raft_barrier", raft_barrier(&self.server, new (struct raft_barrier){}, passed));
}

void obey(uv_poll_t* /*handle*/, int /*status*/, int /*events*/) {
  self.load.read_command();
  raft_set_snapshot_threshold(&self.server, static_cast<unsigned>((64U << 20U) / self.load.size()));
  raft_set_snapshot_trailing(&self.server, static_cast<unsigned>((8U << 20U) / self.load.size()));
  raft_id leader = 0;
  const char* address = nullptr;
  raft_leader(&self.server, &leader, &address);
  self.load.answer({{"ready", leader != 0},
                    {"epoch", self.server.current_term},
                    {"place", leader == self.server.id ? 0 : 1},
                    {"count", self.count}});
}

void make_machine() {
  self.machine.version = 1;
  // A write ends here, since the callback of a group reports only its first entry.
  self.machine.apply = [](raft_fsm*, const raft_buffer*, void** result) {
    ++self.count;
    if (raft_last_applied(&self.server) >= self.inherited) self.load.end_write();
    *result = nullptr;
    return 0;
  };
  self.machine.snapshot = [](raft_fsm*, raft_buffer** parts, unsigned* count) {
    *count = 1;
    *parts = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
    **parts = {std::memcpy(raft_malloc(sizeof self.count), &self.count, sizeof self.count), sizeof self.count};
    return 0;
  };
  self.machine.restore = [](raft_fsm*, raft_buffer* snapshot) {
    std::memcpy(&self.count, snapshot->base, sizeof self.count);
    raft_free(snapshot->base);
    return 0;
  };
}

/// libraft does not set TCP_NODELAY. It sends only on the connections that it opens.
int connect_without_delay(raft_uv_transport* transport, raft_uv_connect* request, raft_id id, const char* address,
                          raft_uv_connect_cb connected) {
  self.connected = connected;
  return self.connect(transport, request, id, address, [](raft_uv_connect* ended, uv_stream_t* stream, int status) {
    if (status == 0) uv_tcp_nodelay(reinterpret_cast<uv_tcp_t*>(stream), 1);
    self.connected(ended, stream, status);
  });
}

/// Later releases of libraft have this field, and require it.
void set_version(auto& transport) {
  if constexpr (requires { transport.version; }) transport.version = 1;
}

void start_server(const char* directory, const std::string& own, std::span<char*> all) {
  set_version(self.transport);
  check("raft_uv_tcp_init", raft_uv_tcp_init(&self.transport, uv_default_loop()));
  self.connect = std::exchange(self.transport.connect, connect_without_delay);
  check("raft_uv_init", raft_uv_init(&self.io, uv_default_loop(), directory, &self.transport));
  raft_uv_set_connect_retry_delay(&self.io, 50);
  const auto id = static_cast<raft_id>(std::find(all.begin(), all.end(), own) - all.begin()) + 1;
  check("raft_init", raft_init(&self.server, &self.io, &self.machine, id, own.c_str()));
  raft_configuration voters{};
  raft_configuration_init(&voters);
  for (const char* each : all)
    check("raft_configuration_add", raft_configuration_add(&voters, voters.n + 1, each, RAFT_VOTER));
  check("raft_bootstrap", raft_bootstrap(&self.server, &voters));
  raft_configuration_close(&voters);
  check("raft_start", raft_start(&self.server));
}

}  // namespace

int main(int count, char** words) {
  if (count < 5)
    peers::fail_member("the start", "expected single|grouped|terms DIRECTORY OWN_ADDRESS ALL_ADDRESSES...");
  std::signal(SIGPIPE, SIG_IGN);
  self.has_terms = std::string{words[1]} == "terms";
  if (self.has_terms) self.load.set_role(peers::member_role::candidate);
  self.groups = self.has_terms || std::string{words[1]} == "grouped";
  make_machine();
  start_server(words[2], words[3], {words + 4, words + count});

  uv_poll_t commands{};
  uv_poll_t pace{};
  uv_prepare_t each_pass{};
  if (uv_poll_init(uv_default_loop(), &commands, STDIN_FILENO) != 0)
    peers::fail_member("the start", "expected a pipe as the standard input");
  uv_poll_start(&commands, UV_READABLE, obey);
  uv_poll_init(uv_default_loop(), &pace, self.load.pace());
  uv_poll_start(&pace, UV_READABLE, [](uv_poll_t*, int, int) { submit(self.load.begin_paced_writes()); });
  uv_prepare_init(uv_default_loop(), &each_pass);
  uv_prepare_start(&each_pass, start_calls);
  return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
