#pragma once

#include <string>
#include <vector>

#include "faults.hpp"

namespace failover {

/// A network with a namespace for each replica and one for the clients. The clients' namespace holds the bridge that
/// connects all namespaces. The destructor removes everything.
///
/// Needs root, and the commands `ip` and `iptables`.
class network {
public:
  /// What this machine lacks for such a network; empty if nothing. Some requirements can only be checked by trying.
  [[nodiscard]] static std::string missing();

  /// `replicas` are the names of the replicas. Output of the commands goes to the file `remarks`. Throws tool::failure.
  network(std::vector<std::string> replicas, std::string remarks);
  ~network();
  network(const network&) = delete;
  network& operator=(const network&) = delete;

  /// From now on this thread, and threads that it starts, open their sockets in the clients' namespace.
  void enter_as_client() const;

  /// The address of a replica, and the first words of a command line that runs in the replica's namespace.
  [[nodiscard]] std::string address_of(const std::string& replica) const;
  [[nodiscard]] std::vector<std::string> prefix_of(const std::string& replica) const;

  /// Drops messages from other replicas to this one, from this one to them, or both. Clients can still reach it.
  void cut(const std::string& replica, fault_kind how) const;
  /// Drops this share of the messages from other replicas to this one, at random.
  void lose(const std::string& replica, int percent) const;
  /// Drops all messages between this replica and those in `from`.
  void part(const std::string& replica, const std::vector<std::string>& from) const;
  void heal(const std::string& replica) const;

private:
  void make(const std::string& replica) const;
  void ip(std::vector<std::string> words) const;
  void iptables(const std::string& replica, std::vector<std::string> words) const;
  [[nodiscard]] int run(const std::vector<std::string>& words) const;
  void require(const std::vector<std::string>& words) const;
  void remove() const noexcept;
  [[nodiscard]] std::string space_of(const std::string& name) const;

  std::string prefix_;
  std::vector<std::string> replicas_;
  std::string remarks_;
};

}  // namespace failover
