#pragma once

#include <system_error>

[[gnu::visibility("default")]] std::error_code start_engine();
