#include "worlds/objects/piece_checks.hpp"

#include <algorithm>
#include <map>

#include "replication/model/reserved.hpp"
#include "worlds/history/objects_model.hpp"

namespace artillery::sim {
namespace {

bool has_all_pieces(const replication::large_value& value, const std::map<std::string, std::string>& reserved) {
  for (std::uint64_t offset = 0; offset < value.size; offset += value.piece_size) {
    const auto piece =
        reserved.find(std::string{replication::piece_key(value.upload, offset / value.piece_size).text()});
    if (piece == reserved.end() || piece->second != simulated_piece(offset, value.piece_size, value.size)) return false;
  }
  return true;
}

}  // namespace

std::string simulated_piece(std::uint64_t offset, std::uint64_t piece_size, std::uint64_t whole_size) {
  std::string piece = std::to_string(offset);
  piece.resize(static_cast<std::size_t>(std::min(piece_size, whole_size - offset)), '.');
  return piece;
}

std::optional<std::string> check_pieces(const journal& committed) {
  std::map<std::string, std::string> reserved;
  std::map<std::string, replication::large_value> large;
  for (auto each = committed.begin(); each != committed.end(); ++each) {
    reserved.erase(each->key);
    large.erase(each->key);
    if (replication::is_reserved(each->key)) {
      if (!each->erased) reserved.emplace(each->key, each->value);
    } else if (const auto value = replication::decode_large_value(bytes{each->value}.view())) {
      large.emplace(each->key, *value);
    }
    if (each + 1 != committed.end() && (each + 1)->version == each->version) continue;
    for (const auto& [key, value] : large) {
      if (!has_all_pieces(value, reserved)) {
        return "the large value '" + key + "' lacks a piece at " + position_text(each->version);
      }
    }
  }
  return std::nullopt;
}

}  // namespace artillery::sim
