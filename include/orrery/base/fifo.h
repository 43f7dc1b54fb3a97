#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "orrery/base/prefetch.h"

namespace orrery {

/// A queue in one contiguous piece of memory. It suits programs with many queues that are usually empty,
/// because an unused queue allocates nothing. All operations take amortised constant time. push_back may
/// move the elements.
template <typename T>
class Fifo {
 public:
  using const_iterator = typename std::vector<T>::const_iterator;

  bool empty() const { return head_ == items_.size(); }
  size_t size() const { return items_.size() - head_; }
  /// REQUIRES for front, back and pop_front: !empty().
  T& front() { return items_[head_]; }
  const T& front() const { return items_[head_]; }
  const T& back() const { return items_.back(); }

  void push_back(T item) { items_.push_back(std::move(item)); }
  void pop_front() {
    items_[head_++] = T();
    if (2 * head_ < items_.size()) return;
    // This moves at most as many elements as have been popped since the last time.
    items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(head_));
    head_ = 0;
  }
  /// Prefetches the memory that the next push_back writes to.
  void PrefetchEnd() const { PrefetchBytes(items_.data() + items_.size(), sizeof(T)); }
  void clear() {
    items_.clear();
    head_ = 0;
  }

  const_iterator begin() const { return items_.begin() + static_cast<std::ptrdiff_t>(head_); }
  const_iterator end() const { return items_.end(); }

 private:
  std::vector<T> items_;
  size_t head_ = 0;
};

}  // namespace orrery
