#pragma once

#include <asio/recycling_allocator.hpp>
#include <memory>
#include <utility>

namespace artillery::net {

/// A FIFO queue of move-only functions. It reuses the memory that Asio caches for each thread. Not thread-safe.
class handler_queue {
public:
  handler_queue() = default;
  /// Makes a queue with one function.
  template <class Function>
  explicit handler_queue(Function function) : first_{item_of<Function>::make(function)}, last_{first_} {}
  handler_queue(const handler_queue&) = delete;
  handler_queue& operator=(const handler_queue&) = delete;
  ~handler_queue() {
    while (!empty()) pop().finish(false);
  }

  [[nodiscard]] bool empty() const noexcept { return first_ == nullptr; }

  /// Moves all functions of `other` to the end of this queue.
  void splice(handler_queue& other) noexcept {
    if (other.empty()) return;
    item*& end = empty() ? first_ : last_->next;
    end = std::exchange(other.first_, nullptr);
    last_ = other.last_;
  }

  /// Calls and removes all functions. If one throws, the later ones stay.
  void run() {
    while (!empty()) pop().finish(true);
  }

private:
  struct item {
    /// Frees this item, and then calls its function if `runs` is set.
    virtual void finish(bool runs) = 0;

    item* next = nullptr;

  protected:
    ~item() = default;
  };

  template <class Function>
  struct item_of final : item {
    explicit item_of(Function&& given) : function{std::move(given)} {}

    static item* make(Function& given) {
      asio::recycling_allocator<item_of> memory;
      item_of* const place = memory.allocate(1);
      try {
        return std::construct_at(place, std::move(given));
      } catch (...) {
        memory.deallocate(place, 1);
        throw;
      }
    }

    void finish(bool runs) override {
      Function taken{std::move(function)};
      this->~item_of();
      asio::recycling_allocator<item_of>{}.deallocate(this, 1);
      if (runs) taken();
    }

    Function function;
  };

  item& pop() noexcept { return *std::exchange(first_, first_->next); }

  item* first_ = nullptr;
  item* last_ = nullptr;  // valid unless the queue is empty
};

}  // namespace artillery::net
