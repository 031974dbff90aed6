#pragma once

#include "net/file/file_descriptor.hpp"

namespace support {

using artillery::net::file_descriptor;

}  // namespace support
