#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>

namespace tool {

/// Adds an argument or option that takes a topic.
CLI::Option* add_topic(CLI::App& app, std::string& topic, const std::string& name = "TOPIC",
                       const std::string& description = "Topic");
/// Adds the argument PAYLOAD.
CLI::Option* add_payload(CLI::App& app, std::optional<std::string>& payload);
/// Returns the bytes of such a payload. For `-`, reads them from standard input.
[[nodiscard]] std::string content_of(const std::optional<std::string>& payload);

}  // namespace tool
