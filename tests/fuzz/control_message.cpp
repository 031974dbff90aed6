#include "admin/control/message.hpp"

#include <algorithm>
#include <optional>

#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

namespace control = artillery::admin::control;

struct received {
  std::vector<std::string> messages;
  bool is_malformed = false;

  friend bool operator==(const received&, const received&) = default;
};

/// Decodes input that arrives in pieces of this size, and encodes its messages again.
received receive(std::string_view text, std::size_t piece_size) {
  received all;
  control::decoder decoder{{.line_max = 1000, .body_max = 100}};
  try {
    for (; !text.empty(); text.remove_prefix(std::min(piece_size, text.size()))) {
      decoder.feed(text.substr(0, piece_size));
      while (const auto next = decoder.next()) all.messages.push_back(control::encode(next->head, next->body));
    }
  } catch (const control::malformed&) {
    all.is_malformed = true;
  }
  return all;
}

void run_control_message(bytes_view data) {
  const std::string_view text = artillery::as_text(data);
  check(receive(text, text.size()) == receive(text, 3), "the pieces in which input arrives have no effect");
}

std::vector<input> control_messages() {
  const std::string all = control::encode({{"do", "get"}, {"key", "a"}}) + control::encode({{"do", "put"}}, "value") +
                          control::encode({{"do", "put"}}, std::string(101, 'x')) + control::encode({{"n", -1.5}});
  return {copy_of(artillery::as_bytes(all))};
}

}  // namespace

const target control_message{"control_message", run_control_message, control_messages};

}  // namespace fuzz
