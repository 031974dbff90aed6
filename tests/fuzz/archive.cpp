#include "base/codec/archive.hpp"

#include <cereal/types/map.hpp>
#include <cereal/types/string.hpp>
#include <cereal/types/vector.hpp>

#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

/// One field of each kind that messages contain.
struct archived {
  std::int32_t number = 0;
  bool flag = false;
  std::string text;
  std::vector<std::uint16_t> numbers;
  std::vector<std::vector<std::string>> lists;
  std::map<std::string, artillery::bytes> values;
  std::vector<artillery::endpoint> endpoints;
  artillery::node_id id;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(number, flag, text, numbers, lists, values, endpoints, id);
  }
  friend bool operator==(const archived&, const archived&) = default;
};

input encoded_archive(const archived& what) {
  input out;
  artillery::detail::encode(what, out);
  return out;
}

void run_archive(bytes_view data) {
  check_round_trip(data, artillery::detail::decode<archived>, encoded_archive);
}

std::vector<input> archives() {
  return {encoded_archive({}),
          encoded_archive({-5,
                           true,
                           "text",
                           {1, 2},
                           {{"a"}, {}, {"b", ""}},
                           {{"key", "value"}},
                           {artillery::endpoint::v4(192, 0, 2, 1, 7946), artillery::endpoint::v6({0x20, 1}, 1)},
                           {1, 2}})};
}

}  // namespace

const target archive{"archive", run_archive, archives};

}  // namespace fuzz
