#pragma once

#include <functional>
#include <thread>

namespace artillery::c_api {

/// Starts a thread that blocks all asynchronous signals, so that they reach the program's own threads. Threads that it
/// starts inherit this. `name` has at most 15 bytes.
[[nodiscard]] std::thread start_thread(const char* name, std::function<void()> work);

}  // namespace artillery::c_api
