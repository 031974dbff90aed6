#pragma once

/// Version of the library. A program written against a released version compiles and works with every later version.
/// This header alone defines the version; the build reads these three numbers.

/// @{
#define ARTILLERY_VERSION_MAJOR 0
#define ARTILLERY_VERSION_MINOR 6
#define ARTILLERY_VERSION_PATCH 0
/// @}

#include <string_view>

namespace artillery {

/// Version number of these headers.
struct version_number {
  int major_number;  ///< `ARTILLERY_VERSION_MAJOR`
  int minor_number;  ///< `ARTILLERY_VERSION_MINOR`
  int patch_number;  ///< `ARTILLERY_VERSION_PATCH`
};

/// The version of the headers that a program was compiled with.
inline constexpr version_number version{ARTILLERY_VERSION_MAJOR, ARTILLERY_VERSION_MINOR, ARTILLERY_VERSION_PATCH};

/// @{
/// Only for `version_text`: this header undefines it again.
#define ARTILLERY_VERSION_TEXT_OF(number) #number
#define ARTILLERY_VERSION_TEXT_FROM(major_part, minor_part, patch_part) \
  ARTILLERY_VERSION_TEXT_OF(major_part)                                 \
  "." ARTILLERY_VERSION_TEXT_OF(minor_part) "." ARTILLERY_VERSION_TEXT_OF(patch_part)
/// @}

/// The version as text: "major.minor.patch".
inline constexpr std::string_view version_text =
    ARTILLERY_VERSION_TEXT_FROM(ARTILLERY_VERSION_MAJOR, ARTILLERY_VERSION_MINOR, ARTILLERY_VERSION_PATCH);

#undef ARTILLERY_VERSION_TEXT_FROM
#undef ARTILLERY_VERSION_TEXT_OF

}  // namespace artillery
