#include "run_trace.hpp"

#include <chrono>
#include <ostream>

#include "output/table.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

/// Longest line. Values may be long, and corrupted messages may contain anything.
constexpr std::size_t columns_max = 400;

sim::running::trace_text::words words_of_trace(const room_words& words) {
  const auto text_of = [words](const sim::trace_event& what, const sim::running::trace_text::envelope& around) {
    artillery::scenarios::utterance said;
    said.from = around.from;
    said.to = around.to;
    said.message = artillery::bytes{artillery::as_text(what.message)};
    said.on_stream = what.what == sim::trace_event::kind::frame;
    said.first = around.is_first;
    said.opened_here = said.on_stream && !what.on.outgoing();
    return words.text_of(said);
  };
  return {words.name_of, text_of};
}

}  // namespace

run_trace::run_trace(const room_words& words, std::ostream& out) : text_{words_of_trace(words)}, out_{out} {}

void run_trace::show(const sim::trace_event& what) {
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(what.at.time_since_epoch()).count();
  out_ << us << " us  " << tool::output::printable(text_.line_of(what), columns_max) << "\n";
}

}  // namespace simulator
