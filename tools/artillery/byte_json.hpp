#pragma once

#include "admin/text/byte_json.hpp"

namespace tool {

// The command reads and writes values as the server does.
using artillery::admin::bytes_from_json;
using artillery::admin::bytes_to_json;
using artillery::admin::control_size;
using artillery::admin::from_base64;
using artillery::admin::is_utf8;
using artillery::admin::to_base64;
using artillery::admin::to_json_text;
using artillery::admin::to_line;

}  // namespace tool
