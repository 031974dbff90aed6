#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/replication/view.hpp"

namespace artillery::replication {

/// Identifies a `client_session`. Any client of the chain may use the id.
enum class session_id : std::uint64_t {
  none = 0  ///< no session
};

/// Maximum length in bytes of the key of an object that expires, ends with a session, or has a large value.
inline constexpr std::size_t expiring_key_size_max = 1000;

/// Says when the chain erases an object by itself. By default, it never does.
///
/// An object with a lifetime has an entry in an index in each replica's memory, and counts twice in the metric
/// `replication.objects`. The default store normally keeps a deadline with the object. In these cases, the lifetime is
/// a second, reserved object, which about doubles the cost of a write:
/// - The object ends with a session, or has a large value.
/// - This replica, or an earlier one in the chain, has an engine or a custom store.
/// - One of these replicas has loaded the object from disk, or received it while joining. This lasts until the
///   object is erased or loses its lifetime.
class lifetime {
public:
  /// The rules by which an object ends.
  enum class kind : std::uint8_t {
    endless = 0,           ///< it stays until it is erased
    unchanged = 1,         ///< it keeps the lifetime that it has
    expires = 2,           ///< see `expires_after`
    ends_with_session = 3  ///< see `ends_with`
  };
  /// Maximum time until an object expires: about 100 years.
  static constexpr duration time_max = std::chrono::hours{24 * 365 * 100};

  constexpr lifetime() noexcept = default;
  /// Keeps the lifetime that the object has. A new object is endless.
  [[nodiscard]] static constexpr lifetime unchanged() noexcept { return {kind::unchanged, {}, {}}; }

  /// Returns the rule by which the object ends.
  [[nodiscard]] constexpr kind what() const noexcept { return kind_; }
  /// Returns the argument of `expires_after`; 0 for the other kinds.
  [[nodiscard]] constexpr duration time() const noexcept { return time_; }
  /// Returns the argument of `ends_with`; none for the other kinds.
  [[nodiscard]] constexpr session_id session() const noexcept { return session_; }

  friend constexpr lifetime expires_after(duration time) noexcept;
  friend constexpr lifetime ends_with(session_id session) noexcept;
  friend constexpr bool operator==(const lifetime&, const lifetime&) noexcept = default;

private:
  constexpr lifetime(kind what, duration time, session_id session) noexcept
      : kind_{what}, time_{time}, session_{session} {}

  kind kind_ = kind::endless;
  duration time_{};
  session_id session_ = session_id::none;
};

/// The head erases the object when `time` has passed since the write: never earlier, and at most a second later while
/// the chain accepts writes. The object can be read until then. `time` must be above 0, and at most
/// `lifetime::time_max`.
///
/// The time runs on the head's monotonic clock, so setting the wall clock has no effect. Expiry usually takes 4 ms. A
/// change of the head delays it by up to 0.2 s. If 100,000 objects expire at once, expect a fraction of a second,
/// during which other writes are slower. The head logs its clock once per second, and a restart of all replicas resumes
/// from there. Objects therefore never expire in a chain that restarts every second.
[[nodiscard]] constexpr lifetime expires_after(duration time) noexcept {
  return {lifetime::kind::expires, time, session_id::none};
}
/// The head erases the object when the session ends. A write for a session that has ended fails with
/// `errc::session_ended`.
[[nodiscard]] constexpr lifetime ends_with(session_id session) noexcept {
  return {lifetime::kind::ends_with_session, {}, session};
}

/// Changes several objects together: all or nothing, exactly once. If all conditions hold, the operations before
/// `otherwise()` are applied. If not, those after it are applied.
///
///     transaction{}.if_version("stock", seen).if_absent("order/7")
///         .add("stock", -1).put("order/7", "open")
///         .otherwise().add("conflicts", 1)
///
/// Each of the two lists may name a key only once. All changed objects get the same version.
/// "Number" in the comment of an operation is its entry in `transaction_result::numbers`.
class transaction {
public:
  static constexpr std::size_t conditions_max = 10'000;  ///< most conditions of one transaction
  /// Maximum number of operations in each of the two lists.
  static constexpr std::size_t operations_max = 10'000;
  /// Maximum size of all keys and values together. docs/releases has the limits while older releases are
  /// replicas.
  static constexpr std::size_t bytes_max = std::size_t{16} << 20U;
  /// If that is more, they may exceed the chain's `value_size_max` by this many bytes.
  static constexpr std::size_t extra_bytes_max = std::size_t{32} << 10U;

  /// A condition, as `conditions` returns it.
  struct test {
    /// What a condition requires.
    enum class kind : std::uint8_t {
      absent = 0,   ///< the object does not exist
      present = 1,  ///< it exists, with any version
      version = 2   ///< its version is `expected`
    };
    kind what = kind::absent;         ///< what is required of the object
    bytes key;                        ///< of the object
    replication::version expected{};  ///< only for `kind::version`
  };
  /// A change of one object. The functions `put`, `erase` and so on make one, and describe it.
  struct operation {
    /// Which function made the operation.
    enum class kind : std::uint8_t {
      put = 0,          ///< `transaction::put`
      erase = 1,        ///< `transaction::erase`
      add = 2,          ///< `transaction::add`
      append = 3,       ///< `transaction::append`
      set_lifetime = 4  ///< `transaction::set_lifetime`
    };
    kind what = kind::put;             ///< selects the members that count
    bytes key;                         ///< of the object
    bytes value{};                     ///< for `put` and `append`
    std::int64_t amount = 0;           ///< for `add`
    replication::lifetime lifetime{};  ///< for `put` and `set_lifetime`
  };

  /// An empty transaction, to which the functions below add.
  transaction() noexcept {}

  /// Requires that `expected` is the object's version. If `expected` is none, requires that the object is absent.
  transaction& if_version(bytes key, const version& expected) {
    tests_.push_back({expected.is_none() ? test::kind::absent : test::kind::version, std::move(key), expected});
    return *this;
  }
  /// Requires that the object does not exist.
  transaction& if_absent(bytes key) { return if_version(std::move(key), {}); }
  /// Requires that the object exists, with any version.
  transaction& if_present(bytes key) {
    tests_.push_back({test::kind::present, std::move(key)});
    return *this;
  }

  /// Writes an object. Number: 0.
  transaction& put(bytes key, bytes value, const lifetime& lasts = {}) {
    return with({operation::kind::put, std::move(key), std::move(value), 0, lasts});
  }
  /// Erases an object. Number: 1 if the object existed, else 0.
  transaction& erase(bytes key) { return with({operation::kind::erase, std::move(key)}); }
  /// Adds to a counter, whose value is a signed 64-bit number in decimal digits. An absent object counts as 0. The
  /// object keeps its lifetime. Number: the sum. Errors: `errc::not_a_number`, `errc::number_overflow`.
  /// The digits have no `+` and no leading zeroes.
  transaction& add(bytes key, std::int64_t amount) { return with({operation::kind::add, std::move(key), {}, amount}); }
  /// Appends to a value. An absent object counts as empty. The object keeps its lifetime. Number: the new size.
  /// Only the added bytes are replicated and logged. Watches and joining replicas still get the whole value.
  /// A replica also logs the whole value if it has an engine, or is writing a full copy of its data.
  transaction& append(bytes key, bytes value) {
    return with({operation::kind::append, std::move(key), std::move(value)});
  }
  /// Gives an object another lifetime, and a new version. Number: 1 if the object was changed. It is 0 if the object is
  /// absent, or was endless and stays so.
  transaction& set_lifetime(bytes key, const lifetime& lasts) {
    return with({operation::kind::set_lifetime, std::move(key), {}, 0, lasts});
  }
  /// The following operations are applied if a condition does not hold.
  transaction& otherwise() noexcept {
    is_otherwise_ = true;
    return *this;
  }
  /// Adds an operation of any kind.
  transaction& with(operation next) {
    constexpr std::size_t usual_size = 4;
    std::vector<operation>& list = is_otherwise_ ? on_failure_ : on_success_;
    if (list.empty()) list.reserve(usual_size);
    list.push_back(std::move(next));
    return *this;
  }

  /// Returns the conditions in the order in which they were added.
  [[nodiscard]] const std::vector<test>& conditions() const noexcept { return tests_; }
  /// Returns the operations before `otherwise()`.
  [[nodiscard]] const std::vector<operation>& on_success() const noexcept { return on_success_; }
  /// Returns the operations after `otherwise()`.
  [[nodiscard]] const std::vector<operation>& on_failure() const noexcept { return on_failure_; }

private:
  std::vector<test> tests_;
  std::vector<operation> on_success_;
  std::vector<operation> on_failure_;
  bool is_otherwise_ = false;
};

/// Result of `object_operations::async_transact`, and of the calls that are transactions of one operation.
struct transaction_result {
  bool succeeded = false;  ///< all conditions held
  /// Position of the transaction in the chain's log, and the version of each object that it wrote.
  replication::version version{};
  /// One number for each operation of the list that was applied.
  std::vector<std::int64_t> numbers{};
  /// With an error: the cause in words, with the key or the limit. Empty if the error code says all.
  std::string problem{};
};

/// Result of `async_erase_range`.
struct erase_result {
  std::uint64_t erased = 0;        ///< number of objects; also set with an error, since earlier batches stay erased
  replication::version version{};  ///< position of the last batch in the chain's log
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(
    detail::enumerator_of<lifetime::kind, transaction::test::kind, transaction::operation::kind> value) noexcept {
  return value.name;
}

/// Returns the number of a session in decimal digits.
template <class = void>
[[nodiscard]] std::string to_string(detail::number_of<session_id> id) {
  return std::to_string(id.number);
}

}  // namespace artillery::replication
