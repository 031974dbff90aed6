#include "sim/runner/trace_text.hpp"

namespace artillery::sim::running {

std::string trace_text::line_of(const trace_event& what) {
  switch (what.what) {
    case kind::datagram:
    case kind::lost:
    case kind::frame: return message_text(what);
    case kind::link: return link_text(what);
    case kind::note: return "note: " + std::string{what.text} + " " + std::to_string(what.value);
    default: return fault_text(what);
  }
}

std::string trace_text::other_text(const trace_event& what) const {
  return what.other ? words_.name_of(*what.other) : to_string(what.on.peer);
}

std::string trace_text::message_text(const trace_event& what) {
  const bool lost = what.what == kind::lost;  // the event belongs to the sender
  const std::string from = lost ? words_.name_of(what.where) : other_text(what);
  const std::string to = lost ? other_text(what) : words_.name_of(what.where);
  const bool on_stream = what.what == kind::frame;
  const bool is_first = on_stream && heard_.emplace(what.where, what.on.number).second;
  const std::string text = words_.text_of(what, {from, to, is_first});
  return from + (on_stream ? " => " : " -> ") + to + "  " + text + (lost ? "   (lost)" : "");
}

std::string trace_text::link_text(const trace_event& what) {
  const std::string stream =
      words_.name_of(what.where) + ": stream " + (what.on.outgoing() ? "to " : "from ") + other_text(what);
  switch (what.state) {
    case link_state::up: return stream + " opens";
    case link_state::congested: return stream + " is congested";
    case link_state::writable: return stream + " is writable again";
    case link_state::down: break;
  }
  heard_.erase({what.where, what.on.number});
  return stream + " closes";
}

std::string trace_text::fault_text(const trace_event& what) const {
  const auto self = [&] { return words_.name_of(what.where) + ": "; };
  const auto way = [&] { return words_.name_of(what.where) + " -> " + other_text(what) + "  "; };
  switch (what.what) {
    case kind::start: return self() + "process starts";
    case kind::completed: return self() + "disk write completes";
    case kind::timer: return self() + "timer expires";
    case kind::call: return self() + "call by the user";
    case kind::crash: return self() + "process crashes";
    case kind::power_off: return self() + "machine loses power";
    case kind::pause: return self() + "process pauses";
    case kind::resume: return self() + "process resumes";
    case kind::suspend: return self() + "machine is suspended";
    case kind::wake: return self() + "machine wakes up";
    case kind::cut: return way() + "link is cut";
    case kind::uncut: return way() + "link is restored";
    case kind::hold: return way() + "link holds its messages back";
    case kind::release: return way() + "link delivers again";
    case kind::heal: return "all links are restored";
    case kind::partition: break;
    default: return {};
  }
  std::string text = "partition:";
  for (const host one : what.side) text += ' ' + words_.name_of(one);
  return text + " cut off from all other hosts" + (what.other ? " except " + words_.name_of(*what.other) : "");
}

}  // namespace artillery::sim::running
