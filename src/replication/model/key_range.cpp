#include "artillery/replication/key_range.hpp"

#include <string>

namespace artillery::replication {

key_range key_range::prefix(bytes start) {
  std::string end{start.text()};
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {std::move(start), end};
}

key_range key_range::only(bytes key) {
  const std::string end = std::string{key.text()} + '\0';
  return {std::move(key), end};
}

}  // namespace artillery::replication
