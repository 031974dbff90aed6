#include "agent/tag_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "byte_json.hpp"
#include "net/file/durable_file.hpp"
#include "support/file_descriptor.hpp"

namespace tool::agent {

namespace {

constexpr int tag_file_format = 1;
/// More than two sets of the largest tags in JSON.
constexpr std::size_t tag_file_size_max = std::size_t{16} << 10U;

/// Returns a list of pairs, since a key need not be UTF-8.
nlohmann::json tags_to_pairs(const artillery::membership::tag_map& tags) {
  auto pairs = nlohmann::json::array();
  for (const auto& [key, value] : tags)
    pairs.push_back(nlohmann::json::array({bytes_to_json(key), bytes_to_json(value)}));
  return pairs;
}

artillery::membership::tag_map tags_from_pairs(const nlohmann::json& pairs) {
  artillery::membership::tag_map tags;
  for (const nlohmann::json& pair : pairs) {
    const auto key = bytes_from_json(pair.at(0));
    const auto value = bytes_from_json(pair.at(1));
    if (!key || !value) throw std::runtime_error{"it is damaged"};
    tags[*key] = *value;
  }
  return tags;
}

}  // namespace

std::optional<tag_record> read_tag_file(const std::string& directory) {
  const support::file_descriptor file{::open((directory + "/tags").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!file && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  if (!file) throw std::system_error{errno, std::generic_category()};
  std::string text(tag_file_size_max, '\0');
  const ssize_t size = ::read(file.number(), text.data(), text.size());
  if (size < 0) throw std::system_error{errno, std::generic_category()};
  text.resize(static_cast<std::size_t>(size));
  try {
    const auto stored = nlohmann::json::parse(text);
    if (stored.at("format") != tag_file_format) throw std::runtime_error{"it is from a newer release"};
    return tag_record{tags_from_pairs(stored.at("configured")), tags_from_pairs(stored.at("current"))};
  } catch (const nlohmann::json::exception&) {
    throw std::runtime_error{"it is damaged"};
  }
}

std::error_code write_tag_file(const std::string& directory, const tag_record& record) {
  if (record.current == record.configured) return artillery::net::remove_file(directory + "/tags");
  const std::string text = to_line({{"format", tag_file_format},
                                    {"configured", tags_to_pairs(record.configured)},
                                    {"current", tags_to_pairs(record.current)}}) +
                           '\n';
  return artillery::net::replace_file(directory + "/tags", text);
}

}  // namespace tool::agent
