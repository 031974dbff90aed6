#include "library.hpp"

namespace peers {

std::string_view to_string(library of) noexcept {
  switch (of) {
    case library::ours: return "artillery";
    case library::memberlist: return "memberlist";
    case library::serf: return "serf";
    case library::memberlist_20ms: return "memberlist-20ms";
    case library::serf_20ms: return "serf-20ms";
  }
  return {};
}

std::string system_of(library of) {
  const library plain = with_defaults(of);
  const std::string name{plain == library::serf ? "Serf" : to_string(plain)};
  return of == plain ? name : name + ", 20 ms gossip";
}

std::string program_of(library of) {
  const std::string folder = PEER_PROGRAMS;
  return folder + '/' + std::string{to_string(with_defaults(of))} + "_peer";
}

std::vector<std::string> command_of(library of, const std::string& name, const std::string& place) {
  std::vector<std::string> words{program_of(of), name, place};
  if (of != with_defaults(of)) words.emplace_back("20ms");
  return words;
}

library with_defaults(library of) noexcept {
  if (of == library::memberlist_20ms) return library::memberlist;
  return of == library::serf_20ms ? library::serf : of;
}

std::string_view word_for_leaving(library of) noexcept {
  return with_defaults(of) == library::memberlist ? "failed" : "left";
}

}  // namespace peers
