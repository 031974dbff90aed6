#include "base/codec/crc32c.hpp"
#include "fuzz/register_examples.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

void run_register_message(bytes_view data) {
  const input datagram = with_valid_start(data, artillery::detail::module::replication);
  std::error_code error;
  check_round_trip(
      datagram, [&](bytes_view in) { return replication::decode_register_request(in, cluster, error); },
      [](const auto& message) { return encoded_message(cluster, message); });
  check_round_trip(
      datagram, [&](bytes_view in) { return replication::decode_register_reply(in, cluster, error); },
      [](const auto& message) { return encoded_message(cluster, message); });
}

/// Corrects the length and the checksum of a voter's file.
input valid_voter_file(bytes_view data) {
  constexpr std::size_t length_at = 18;
  constexpr std::size_t header_size = length_at + 4;
  constexpr std::size_t checksum_size = 4;
  input valid = copy_of(data);
  if (valid.size() < header_size + checksum_size) return valid;
  artillery::detail::writer out{valid};
  out.patch_u32(length_at, static_cast<std::uint32_t>(valid.size() - header_size - checksum_size));
  const std::size_t covered = valid.size() - checksum_size;
  out.patch_u32(covered, artillery::detail::crc32c(bytes_view{valid}.first(covered)));
  return valid;
}

void run_voter_file(bytes_view data) {
  check_round_trip(
      valid_voter_file(data),
      [](bytes_view file) {
        const replication::decoded_voter decoded = replication::decode_voter(file);
        return decoded.fault == replication::voter_fault::none ? std::optional{decoded.state} : std::nullopt;
      },
      replication::encode_voter);
}

std::vector<input> voter_files() {
  replication::voter_state fresh;
  fresh.chain = 7;
  fresh.self = register_voter(0);
  replication::voter_state in_later_term = founded_voter();
  in_later_term.term = 1;
  in_later_term.basis = register_view();
  return {encode_voter(fresh), encode_voter(founded_voter()), encode_voter(in_later_term)};
}

}  // namespace

const target register_message{"register_message", run_register_message, [] { return register_messages(cluster); }};
const target voter_file{"voter_file", run_voter_file, voter_files};

}  // namespace fuzz
