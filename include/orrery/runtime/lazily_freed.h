#pragma once

#include <cstddef>
#include <memory>
#include <utility>

namespace orrery::runtime {

/// Drops the pointer on a helper thread. Any thread may call this.
void FreeLazily(std::shared_ptr<const void> garbage);

/// A container that a helper thread frees if it is long, because a million elements would hold up a loop.
/// REQUIRES: destroying an element only frees memory, and is safe on any thread.
template <typename Container, size_t kFreedAtOnceMax = 16'384>
class LazilyFreed : public Container {
 public:
  using Container::Container;
  LazilyFreed() = default;
  LazilyFreed(Container&& elements) noexcept : Container(std::move(elements)) {}
  LazilyFreed(const LazilyFreed&) = default;
  LazilyFreed(LazilyFreed&&) noexcept = default;
  LazilyFreed& operator=(LazilyFreed other) noexcept {
    Container::swap(other);
    return *this;
  }
  ~LazilyFreed() {
    if (Container::size() <= kFreedAtOnceMax) return;
    auto garbage = std::make_shared<Container>();
    garbage->swap(*this);
    FreeLazily(std::move(garbage));
  }
};

}  // namespace orrery::runtime
