#include "tls/keys/key_text.hpp"

#include <optional>
#include <string>

#include "artillery/keys.hpp"
#include "fuzz/targets.hpp"
#include "tls/ring_keys.hpp"

namespace fuzz {
namespace {

namespace tls = artillery::tls;

std::optional<tls::key_list> read_key_text(bytes_view text) {
  const std::string name = "the key file of a test";
  try {
    return tls::parse_keys(artillery::as_text(text), name);
  } catch (const artillery::key_error& refused) {
    check(std::string_view{refused.what()}.find(name) != std::string_view::npos, "an error names the file");
    return std::nullopt;
  }
}

void run_key_text(bytes_view data) {
  check_round_trip(data, read_key_text, [](const tls::key_list& keys) {
    check(!keys.keys.empty() && keys.keys.size() <= artillery::cluster_keys::keys_max, "the number of keys is allowed");
    return copy_of(artillery::as_bytes(tls::to_text(keys)));
  });
}

std::vector<input> key_texts() {
  using namespace std::string_literals;
  const tls::key_list keys{{tls::key_of(1), tls::key_of(2)}, 3};
  const std::string written = to_text(keys);
  std::string wide = "\xff\xfe";
  for (const char each : written) wide.append(1, each).append(1, '\0');
  const std::string digits = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
  std::vector<input> all;
  for (const std::string& each : {written, wide, "\xef\xbb\xbf" + digits + "\r\n", digits + " 4 # in use\r" + digits,
                                  "__________________________________________8\n"s, "AAECAwQFBgcICQoLDA0ODw=="s})
    all.push_back(copy_of(artillery::as_bytes(each)));
  return all;
}

}  // namespace

const target key_text{"key_text", run_key_text, key_texts};

}  // namespace fuzz
