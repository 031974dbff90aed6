# What cereal 1.3.0 installs: a target without a namespace, and no version file.
find_path(CEREAL_HEADERS cereal/cereal.hpp REQUIRED)
add_library(cereal INTERFACE IMPORTED)
set_target_properties(cereal PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${CEREAL_HEADERS}")
