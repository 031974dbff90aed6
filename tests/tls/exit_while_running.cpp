// Exits while another thread makes encrypted connections. That must not crash, even if the program has used OpenSSL
// before artillery.
#include <openssl/rand.h>

#include <atomic>
#include <cstdlib>
#include <memory>
#include <thread>

#include "tls/ring_keys.hpp"
#include "tls/stream/stream_guard.hpp"

namespace {

using namespace artillery;

std::atomic<int> connected{0};

void wait_for_more() {
  const int before = connected;
  for (int now = before; now < before + 10; now = connected) connected.wait(now);
}

void send(net::stream_guard& from, net::stream_guard& to) {
  const bytes sent = bytes::copy(from.outgoing());
  from.sent(sent.size());
  if (to.receive(sent.view())) std::abort();
}

void connect_again_and_again() {
  for (;;) {
    const auto clients = tls::guard_streams(tls::ring_of(1), "test");
    const auto servers = tls::guard_streams(tls::ring_of(1), "test");
    const auto client = clients->connect(0);
    const auto server = servers->accept();
    while (!server->is_proven()) {
      send(*client, *server);
      send(*server, *client);
    }
    ++connected;
    connected.notify_all();
  }
}

}  // namespace

int main() {
  // The first function to be registered is the last one to be called: after the clean-up of all libraries.
  if (std::atexit(wait_for_more) != 0) return 1;
  unsigned char byte = 0;
  if (RAND_bytes(&byte, 1) != 1) return 1;
  std::thread{connect_again_and_again}.detach();
  wait_for_more();
  return 0;
}
