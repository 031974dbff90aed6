#include "replication/interface/sizes.hpp"

#include "replication/model/request.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {

bytes plan_of_size(const chain_size& next) {
  return encode_plan(write_plan{next});
}

bytes size_to_bytes(const chain_size& size) {
  return encode_row(size);
}

std::optional<chain_size> size_from_bytes(bytes_view in) {
  return decode_chain_size(in);
}

}  // namespace artillery::replication
