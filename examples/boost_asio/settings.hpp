#pragma once

#include <functional>
#include <memory>
#include <string>
#include <system_error>

/// The program's replicated settings. This header includes no Asio, so files with either kind can include it.
class settings {
public:
  /// Called on artillery's thread.
  using handler = std::function<void(std::error_code error, std::string value)>;

  settings();
  ~settings();

  void put(const std::string& key, const std::string& value, handler done);
  void read(const std::string& key, handler done);

private:
  struct state;
  std::unique_ptr<state> state_;
};
