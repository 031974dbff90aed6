#include "advice.hpp"

#include <algorithm>
#include <string_view>

namespace chaos {
namespace {

/// Returns the word at `place`, and moves `place` behind the character that ends it.
std::string take_word(const std::string& text, std::size_t& place) {
  const std::size_t end = std::min(text.find_first_of(" `'\"\\\n,;)", place), text.size());
  std::string word = text.substr(place, end - place);
  place = std::min(end + 1, text.size());
  if (word.ends_with('.')) word.pop_back();
  return word;
}

bool is_id(const std::string& word) {
  return word.size() >= 8 && word.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace

advice advice_in(const std::string& status) {
  constexpr std::string_view replace = "artillery chain replace ";
  constexpr std::string_view backup = "artillery backup FILE --dir ";
  advice found;
  for (std::size_t place = 0; (place = status.find(replace, place)) != std::string::npos;) {
    place += replace.size();
    const std::string gone = take_word(status, place);
    const std::string by = take_word(status, place);
    if (is_id(gone) && is_id(by)) found.replace = {gone, by};
  }
  for (std::size_t place = 0; (place = status.find(backup, place)) != std::string::npos;) {
    place += backup.size();
    const std::string folder = take_word(status, place);
    if (std::count(found.set_aside.begin(), found.set_aside.end(), folder) == 0) found.set_aside.push_back(folder);
  }
  return found;
}

}  // namespace chaos
