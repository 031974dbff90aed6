#include "replication/reads/later_epochs.hpp"

#include "catch.hpp"

TEST_CASE("only the answer to a later request shows that an epoch is foreign", "[replication][branches]") {
  artillery::replication::later_epochs named;
  CHECK(named.note(9, 5));
  named.none_chosen(4);
  CHECK(!named.note(9, 6));
  CHECK(!named.is_foreign(9));
  named.none_chosen(5);
  CHECK(named.is_foreign(9));
  CHECK(named.note(8, 6));
  CHECK(!named.is_foreign(8));
}
