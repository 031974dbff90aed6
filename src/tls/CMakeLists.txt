# The only module that needs OpenSSL, and so it can be missing.
if(NOT artillery_has_OpenSSL)
  return()
endif()

artillery_library(tls
  SOURCES
    contact_datagram.cpp
    datagram_cipher.cpp
    datagram_guard.cpp
    forks.cpp
    group_guard.cpp
    group_senders.cpp
    incoming_sessions.cpp
    key_ring.cpp
    openssl_start.cpp
    outgoing_paths.cpp
    peer_guard.cpp
    purpose_keys.cpp
    secrets.cpp
    kept_keys.cpp
    key_file.cpp
    key_merge.cpp
    key_text.cpp
    stream_guard.cpp
    stream_keys.cpp
    certificates.cpp
    certified_keys.cpp
  LINKS base net)
target_link_libraries(artillery_tls PRIVATE OpenSSL::SSL OpenSSL::Crypto)
set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENT_tls_LINKS OpenSSL::SSL)
