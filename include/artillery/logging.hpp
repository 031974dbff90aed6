#pragma once

#include <functional>
#include <string_view>

namespace artillery {

/// Importance of a log message, in ascending order.
enum class log_level {
  debug,    ///< details for finding a fault
  info,     ///< a normal change of state
  warning,  ///< a problem with which the object goes on
  error     ///< a failure that needs attention
};

/// Function that receives the log messages of an object. The library itself prints nothing. If an object has no log
/// sink, it does not format its messages at all. A node always does, since an `admin::server` can show them.
///
/// `component` is the name of the module, such as "membership". `message` is one line without a newline. `component`
/// and `message` are valid only during the call. The object calls the sink on its strand. The sink must return quickly
/// and must not call the object. The object ignores exceptions that the sink throws.
using log_sink = std::function<void(log_level level, std::string_view component, std::string_view message)>;

/// Returns the name of an enumerator.
[[nodiscard]] std::string_view to_string(log_level level) noexcept;

}  // namespace artillery
