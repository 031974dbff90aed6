artillery_library(net
  SOURCES
    datagram_gate.cpp
    datagram_socket.cpp
    detached_calls.cpp
    dns_answer.cpp
    driver.cpp
    driver_metrics.cpp
    first_bytes.cpp
    frame_decoder.cpp
    framed_stream.cpp
    framed_stream_guard.cpp
    handshake_gate.cpp
    host_lookup.cpp
    interfaces.cpp
    lane.cpp
    link_scopes.cpp
    linux_durable_file.cpp
    linux_interface_watch.cpp
    linux_interfaces.cpp
    linux_locked_directory.cpp
    linux_log_files.cpp
    linux_neighbours.cpp
    linux_port_holders.cpp
    linux_socket_calls.cpp
    mailbox.cpp
    piped_stream.cpp
    shortage.cpp
    socket_address.cpp
    stream_hub.cpp
    stream_hub_pipes.cpp
    task.cpp
    write_queue.cpp
  LINKS base asio::asio)

# The system's resolver is part of the C library since glibc 2.34, and in musl.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles("
  #include <netinet/in.h>
  #include <arpa/nameser.h>
  #include <resolv.h>
  int main(int, char** text) {
    unsigned char answer[512];
    return res_search(text[0], 1, 1, answer, 512);
  }" ARTILLERY_RESOLVER_IN_LIBC)
if(NOT ARTILLERY_RESOLVER_IN_LIBC)
  target_link_libraries(artillery_net PUBLIC resolv)
endif()
# It includes headers that define many macros.
set_source_files_properties(host_lookup.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
