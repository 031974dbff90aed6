#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "artillery/error.hpp"
#include "base/failure.hpp"

namespace artillery::replication {

/// A call of the user's store that failed.
class store_failure final : public detail::failure {
public:
  enum class kind : std::uint8_t {
    refused,  ///< the store threw an exception
    behind,   ///< the store fails, and no more may be kept for it
    copying,  ///< likewise, because the store is being copied
    full      ///< the store is sound, but has reached its limit
  };

  store_failure(kind why, std::string text) : failure{errc::store_failed}, why_{why}, text_{std::move(text)} {}
  [[nodiscard]] kind why() const noexcept { return why_; }
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }

private:
  kind why_;
  std::string text_;
};

}  // namespace artillery::replication
