#pragma once

#include <functional>
#include <thread>

namespace artillery::detail {

/// Runs `function` while this thread blocks all asynchronous signals. Threads that it starts inherit that, so signals
/// reach only the program's own threads. Use it for calls of other libraries that start threads.
void with_blocked_signals(const std::function<void()>& function);

/// Starts a thread that blocks these signals. `name` has at most 15 bytes. Throws `std::system_error`.
[[nodiscard]] std::thread start_thread(const char* name, std::function<void()> work);

}  // namespace artillery::detail
