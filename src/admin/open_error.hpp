#pragma once

#include <stdexcept>
#include <string>
#include <system_error>

namespace artillery::admin {

/// A socket cannot be opened. The text names cause and remedy.
class open_error : public std::runtime_error {
public:
  open_error(std::error_code code, const std::string& text) : std::runtime_error{text}, code_{code} {}
  open_error(std::errc code, const std::string& text) : open_error{std::make_error_code(code), text} {}

  [[nodiscard]] std::error_code code() const noexcept { return code_; }

private:
  std::error_code code_;
};

}  // namespace artillery::admin
