#include "discovery_dht/io/goodbyes.hpp"

namespace artillery::discovery::dht {

goodbyes::~goodbyes() {
  for (const auto& socket : sockets_)
    if (socket != nullptr) socket->close();
}

void goodbyes::send(slot at) {
  const std::string question = table_.begin_goodbye(at);
  for (const endpoint& node : table_.nodes())
    if (net::datagram_socket* socket = socket_for(node)) socket->send(node, as_bytes(question));
}

net::datagram_socket* goodbyes::socket_for(const endpoint& node) {
  std::shared_ptr<net::datagram_socket>& socket = sockets_[node.is_v6() ? 1 : 0];
  if (socket != nullptr) return socket.get();
  net::datagram_options options;
  if (node.is_v6()) options.bind = endpoint::v6({}, 0);
  if (node.is_v6() == listen_.is_v6()) options.bind = listen_.with_port(0);
  std::error_code error;
  socket = net::datagram_socket::open(executor_, options, error);
  if (error) socket.reset();
  if (socket == nullptr) return nullptr;
  socket->receive([this, by = socket.get()](const bytes& answer, const net::received_datagram& details) {
    const std::string goodbye = table_.finish_goodbye(details.from, answer);
    if (!goodbye.empty()) by->send(details.from, as_bytes(goodbye));
  });
  return socket.get();
}

}  // namespace artillery::discovery::dht
