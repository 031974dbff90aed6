#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/state_machine.hpp"

namespace artillery::replication::machines {

/// The place after an entry. Two copies with the same position hold the same entries.
struct position {
  std::uint64_t log = 0;    ///< drawn at the first append; 0: not known
  std::uint64_t epoch = 0;  ///< of the view in which the entry was appended; 0: not known
  std::uint64_t index = 0;

  friend bool operator==(const position&, const position&) noexcept = default;
};

/// Names one append, so that its node recognises its own entries.
struct batch_origin {
  std::uint64_t submitter = 0;
  std::uint64_t number = 0;

  friend bool operator==(const batch_origin&, const batch_origin&) noexcept = default;
};

inline constexpr std::size_t batch_entries_max = 16'384;

/// The entries of one append, at least one. The chain, the files and the network all hold `encoded`.
struct batch {
  position previous;
  position last;
  batch_origin origin;
  bytes encoded;

  [[nodiscard]] std::uint64_t first() const noexcept { return previous.index + 1; }
  [[nodiscard]] bool holds(std::uint64_t index) const noexcept { return previous.index < index && index <= last.index; }
  /// Its bytes, and the overhead of keeping them in memory.
  [[nodiscard]] std::size_t weight() const noexcept { return encoded.size() + 128; }
  /// Whether it has the entry after `end`, in the same log. It may also have earlier ones.
  [[nodiscard]] bool continues(const position& end) const noexcept;
  /// Returns its entries from this index on. They share the memory of `encoded`.
  [[nodiscard]] std::vector<committed_entry> entries_from(std::uint64_t index) const;
};

/// Returns the entries in the form that `make_batch` takes.
[[nodiscard]] bytes pack_entries(std::span<const bytes> entries);
/// Returns nothing if `packed` is malformed or empty.
[[nodiscard]] std::optional<batch> make_batch(const position& previous, std::uint64_t epoch, const batch_origin& origin,
                                              bytes_view packed);
/// Checks the form and the checksum.
[[nodiscard]] std::optional<batch> decode_batch(bytes encoded);
/// Checks only the form, for bytes that another checksum covers.
[[nodiscard]] std::optional<batch> parse_batch(bytes encoded);

}  // namespace artillery::replication::machines
