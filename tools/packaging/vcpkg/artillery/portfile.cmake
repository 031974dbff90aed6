vcpkg_check_linkage(ONLY_STATIC_LIBRARY)

# Builds the clone that this file is in. For a registry, replace this line by a call of vcpkg_from_git.
get_filename_component(SOURCE_PATH "${CMAKE_CURRENT_LIST_DIR}/../../../.." ABSOLUTE)

# Each feature is a component.
set(components ${FEATURES})
list(TRANSFORM components REPLACE "^core$" net)
list(TRANSFORM components REPLACE "-" "_")
vcpkg_check_features(OUT_FEATURE_OPTIONS feature_options
  FEATURES admin ARTILLERY_ADMIN c ARTILLERY_C discovery-dht ARTILLERY_DHT etcd ARTILLERY_ETCD
    rocksdb-store ARTILLERY_ROCKSDB tls ARTILLERY_TLS)

vcpkg_cmake_configure(SOURCE_PATH "${SOURCE_PATH}"
  OPTIONS
    ${feature_options}
    "-DARTILLERY_COMPONENTS=${components}"
    "-DAsio_INCLUDE_DIR=${CURRENT_INSTALLED_DIR}/include"
    -DARTILLERY_BENCH=OFF
    -DARTILLERY_EXAMPLES=OFF
    -DARTILLERY_TESTS=OFF
    -DARTILLERY_TOOLS=OFF
    -DARTILLERY_UNITY=ON)
vcpkg_cmake_install()
vcpkg_cmake_config_fixup(CONFIG_PATH lib/cmake/artillery)
vcpkg_fixup_pkgconfig()
file(REMOVE_RECURSE "${CURRENT_PACKAGES_DIR}/debug/include" "${CURRENT_PACKAGES_DIR}/debug/share"
  "${CURRENT_PACKAGES_DIR}/share/doc")

file(INSTALL "${CMAKE_CURRENT_LIST_DIR}/usage" DESTINATION "${CURRENT_PACKAGES_DIR}/share/${PORT}")
vcpkg_install_copyright(FILE_LIST "${SOURCE_PATH}/LICENSE" "${SOURCE_PATH}/LICENSE-MIT" "${SOURCE_PATH}/LICENSE-APACHE"
  "${SOURCE_PATH}/THIRD-PARTY-NOTICES")
