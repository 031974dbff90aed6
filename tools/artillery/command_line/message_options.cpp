#include "command_line/message_options.hpp"

#include "artillery/node/types.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/protocol.hpp"
#include "system/file_content.hpp"

namespace tool {

CLI::Option* add_topic(CLI::App& app, std::string& topic, const std::string& name, const std::string& description) {
  constexpr std::size_t most = artillery::membership::topic_size_max;
  return add_parsed_option(app, name, topic, text_up_to(most), "1 to " + std::to_string(most) + " bytes", description)
      ->type_name("TEXT");
}

CLI::Option* add_payload(CLI::App& app, std::optional<std::string>& payload) {
  return add_optional_text(app, "PAYLOAD", payload,
                           "Payload, any bytes; - reads it from standard input; the default is none")
      ->type_name("TEXT|-");
}

std::string content_of(const std::optional<std::string>& payload) {
  return payload == "-" ? read_content("-", control::body_max) : payload.value_or("");
}

}  // namespace tool
