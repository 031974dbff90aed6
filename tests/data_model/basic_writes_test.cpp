#include "artillery/chains.hpp"
#include "artillery/replication.hpp"
#include "data_model/data_nodes.hpp"

namespace data_model {
namespace {

template <class Objects, class... Options>
concept has_basic_writes = requires(Objects& at, pending<write_result> done, Options... options) {
  at.async_write(write::erase("k"), options..., done);
  at.async_put("k", "v", options..., done);
  at.async_put("k", "v", {}, done);
  at.async_put_if_absent("k", "v", options..., done);
  at.async_compare_and_swap("k", version{}, "v", options..., done);
  at.async_erase("k", options..., done);
};
template <class... Objects>
constexpr bool take_all_options = ((has_basic_writes<Objects> && has_basic_writes<Objects, call_options> &&
                                    has_basic_writes<Objects, write_options>) &&
                                   ...);
static_assert(take_all_options<node, replication::client, chains::client, object_handle>);

}  // namespace

TEST_CASE("a node and a handle apply the same conditions and options to their writes", "[writes]") {
  data_nodes chain{1};
  object_handle handle = chain.tail().at("k");
  object_operations& at = GENERATE(false, true) ? static_cast<object_operations&>(handle) : chain.tail();
  const write_options patient{20s};
  const version first = chain.run<write_result>([&](auto done) { at.async_write(write::put("k", "1"), done); }).version;
  CHECK_FALSE(chain.run<write_result>([&](auto done) { at.async_put_if_absent("k", "2", patient, done); }).applied);
  const auto swap = [&](auto done) { at.async_compare_and_swap("k", first, "3", patient, done); };
  CHECK(chain.run<write_result>(swap).applied);
  CHECK_FALSE(chain.run<write_result>(swap).applied);
  const auto erase_without_time = [&](auto done) { at.async_erase("k", call_options{0s}, done); };
  CHECK(chain.attempt<write_result>(erase_without_time).error == errc::invalid_argument);
  CHECK(chain.value_of("k") == "3");
}

}  // namespace data_model
