#pragma once

#include "admin/text/notation.hpp"

namespace tool {

// The command reads and writes values as the server does.
using artillery::admin::is_spelling_of;
using artillery::admin::parse_amount;
using artillery::admin::parse_consistency;
using artillery::admin::parse_duration;
using artillery::admin::parse_key_id;
using artillery::admin::parse_lifetime;
using artillery::admin::parse_log_level;
using artillery::admin::parse_number;
using artillery::admin::parse_position;
using artillery::admin::parse_positions;
using artillery::admin::parse_route;
using artillery::admin::parse_size;
using artillery::admin::parse_tag;
using artillery::admin::parse_version;
using artillery::admin::positions_text;
using artillery::admin::time_text;
using artillery::admin::to_age_text;
using artillery::admin::to_milliseconds;
using artillery::admin::to_size_text;
using artillery::admin::to_text;

}  // namespace tool
