#pragma once

#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string_view>
#include <type_traits>
#include <vector>

#include "artillery/replication/store.hpp"
#include "sim/protocols/chain_store.hpp"

/// A user's store that throws when a test requests it.
class failing_store final : public artillery::replication::store {
public:
  /// Whether a call throws, and whether it does so before or after its work.
  enum class fault : std::uint8_t { none, before, after };

  explicit failing_store(std::size_t parts = 1) : held_{parts} {}

  /// Called with the name of each function before it runs. If empty, nothing throws.
  std::function<fault(std::string_view function)> on_call;

  /// The contents of the store, read without faults.
  [[nodiscard]] const artillery::sim::chain_store& held() const noexcept { return held_; }

  [[nodiscard]] artillery::replication::stored fetch(std::string_view key) const override {
    return run("fetch", [&] { return held_.fetch(key); });
  }
  using store::fetch;
  [[nodiscard]] artillery::replication::stored fetch_at(std::string_view key, std::uint64_t watermark) const override {
    return run("fetch_at", [&] { return held_.fetch_at(key, watermark); });
  }
  void apply(std::string_view key, const artillery::replication::stored& written) override {
    run("apply", [&] { held_.apply(key, written); });
  }
  void commit(std::string_view key, std::uint64_t seq) override {
    run("commit", [&] { held_.commit(key, seq); });
  }
  void apply_committed(std::string_view key, const artillery::replication::stored& written) override {
    run("apply_committed", [&] { held_.apply_committed(key, written); });
  }
  [[nodiscard]] std::size_t parts() const override {
    return run("parts", [&] { return held_.parts(); });
  }
  [[nodiscard]] bool has_small_parts() const override { return true; }
  [[nodiscard]] std::vector<artillery::replication::object> copy_part(std::size_t part,
                                                                      std::uint64_t watermark) const override {
    return run("copy_part", [&] { return held_.copy_part(part, watermark); });
  }
  void clear() override {
    run("clear", [&] { held_.clear(); });
  }
  [[nodiscard]] std::size_t size() const override {
    return run("size", [&] { return held_.size(); });
  }

private:
  template <class Function>
  auto run(std::string_view name, Function&& function) const -> std::invoke_result_t<Function> {
    const fault now = on_call ? on_call(name) : fault::none;
    if (now == fault::before) throw std::runtime_error{"no room"};
    if constexpr (std::is_void_v<std::invoke_result_t<Function>>) {
      function();
      if (now == fault::after) throw std::runtime_error{"no room, though it was done"};
    } else {
      if (now == fault::after) throw std::runtime_error{"no answer"};
      return function();
    }
  }

  artillery::sim::chain_store held_;
};
