# The only module that needs OpenSSL, and so it can be missing.
if(NOT artillery_has_OpenSSL)
  return()
endif()

artillery_library(tls
  SOURCES
    openssl_start.cpp secrets.cpp
    datagram/contact_datagram.cpp datagram/datagram_cipher.cpp datagram/datagram_guard.cpp datagram/forks.cpp
    datagram/group_guard.cpp datagram/group_senders.cpp datagram/incoming_sessions.cpp datagram/outgoing_paths.cpp
    datagram/peer_guard.cpp
    keys/certificates.cpp keys/certified_keys.cpp keys/kept_keys.cpp keys/key_file.cpp keys/key_merge.cpp
    keys/key_ring.cpp keys/key_text.cpp keys/purpose_keys.cpp
    stream/stream_guard.cpp stream/stream_keys.cpp
  LINKS base net)
target_link_libraries(artillery_tls PRIVATE OpenSSL::SSL OpenSSL::Crypto)
set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENT_tls_LINKS OpenSSL::SSL)
