#pragma once

#include "artillery/sim/parts.hpp"

namespace artillery::sim {

/// Moves the numbers of the streams that a part opens into its own range.
class part::renumbered final : public network_effects {
public:
  renumbered(const part& of, network_effects& out) : first_{of.first_stream_}, out_{out} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    connection way = to;
    if (to.is_stream) way.number = outer(to.number);
    out_.send(way, header, body);
  }
  void open(std::uint64_t number, const endpoint& to) override { out_.open(outer(number), to); }
  void close(std::uint64_t number) override { out_.close(outer(number)); }
  void persist(operation op, std::span<const bytes> slices) override { out_.persist(op, slices); }

private:
  [[nodiscard]] std::uint64_t outer(std::uint64_t number) const noexcept {
    return number % 2 == 1 ? first_ + number : number;
  }

  std::uint64_t first_;
  network_effects& out_;
};

}  // namespace artillery::sim
