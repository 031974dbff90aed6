// Records the version and the settings of Asio that the library is built with. This file is in base since every program
// links base, also one that includes the headers of other modules without using them.
#define ARTILLERY_DEFINES_ASIO_SETTINGS
#include "artillery/detail/same_asio.hpp"
