#include "artillery/discovery/periodic_provider.hpp"
#include "base/codec/cursor.hpp"
#include "discovery/record.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

namespace discovery = artillery::discovery;

/// A provider that was never started: its cluster has an empty name.
class stored_services final : public discovery::periodic_provider {
public:
  using periodic_provider::from_bytes;
  [[nodiscard]] std::string_view name() const noexcept override { return "stored"; }

private:
  std::vector<discovery::found> exchange(const std::vector<discovery::service>& /*own*/) override { return {}; }
};

void run_service_records(bytes_view data) {
  std::vector<discovery::found> all;
  stored_services{}.from_bytes(data, all);
  for (const discovery::found& each : all) check(each.what.validate().empty(), "a stored service is valid");
}

std::vector<input> lists_of_records() {
  discovery::record one;
  one.node = {3, 4};
  one.what.type = "printer";
  one.what.protocol = "ipp";
  one.what.name = "Printer";
  one.what.instance = {1, 2};
  one.what.endpoints = {artillery::endpoint::v4(192, 0, 2, 7, 631)};
  one.what.ttl = std::chrono::seconds{36};
  one.written = std::chrono::years{200};  // never outdated
  const input encoded = encode_record(one, "");
  input stored;
  for (int i = 0; i < 2; ++i)
    artillery::detail::writer{stored}.put(static_cast<std::uint16_t>(encoded.size())).put_raw(encoded);
  return {stored};
}

}  // namespace

const target service_records{"service_records", run_service_records, lists_of_records};

}  // namespace fuzz
