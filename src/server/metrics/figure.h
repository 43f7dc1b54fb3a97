#pragma once

#include <fmt/format.h>

#include <atomic>
#include <cstdint>

namespace orrery::server {

/// A number that one thread writes and any thread reads. With a single writer, counting needs no atomic
/// addition, and costs as much as for a plain number.
template <typename T>
class Figure {
 public:
  Figure() = default;
  Figure(const Figure& other) : value_(other) {}
  Figure& operator=(const Figure& other) { return *this = static_cast<T>(other); }
  Figure& operator=(T value) {
    value_.store(value, std::memory_order_relaxed);
    return *this;
  }

  operator T() const { return value_.load(std::memory_order_relaxed); }
  Figure& operator+=(T more) { return *this = *this + more; }
  Figure& operator++() { return *this = *this + 1; }
  Figure& operator--() { return *this = *this - 1; }

 private:
  std::atomic<T> value_{};
};

using Counter = Figure<uint64_t>;

}  // namespace orrery::server

template <typename T>
struct fmt::formatter<orrery::server::Figure<T>> : fmt::formatter<T> {};
