#pragma once

#include <utility>

#include "orrery/replication/pending_request.h"

namespace orrery::replication {

/// A queue that owns its requests and links them to each other, so it never allocates.
class PendingQueue {
 public:
  class Iterator {
   public:
    explicit Iterator(PendingRequest* at) : at_(at) {}
    PendingRequest& operator*() const { return *at_; }
    void operator++() { at_ = at_->next_; }
    bool operator==(const Iterator&) const = default;

   private:
    PendingRequest* at_;
  };

  PendingQueue() = default;
  PendingQueue(PendingQueue&& other) noexcept { Prepend(&other); }
  PendingQueue& operator=(PendingQueue&&) = delete;
  ~PendingQueue() {
    while (!empty()) pop_front();
  }

  bool empty() const { return first_ == nullptr; }
  /// REQUIRES for front and pop_front: !empty().
  PendingRequest& front() const { return *first_; }
  Iterator begin() const { return Iterator(first_); }
  static Iterator end() { return Iterator(nullptr); }

  void push_back(PendingPtr pending) {
    PendingRequest*& link = empty() ? first_ : last_->next_;
    link = last_ = pending.release();
  }
  void push_front(PendingPtr pending) {
    if (empty()) last_ = pending.get();
    pending->next_ = first_;
    first_ = pending.release();
  }
  PendingPtr pop_front() {
    PendingPtr pending(first_);
    first_ = std::exchange(pending->next_, nullptr);
    return pending;
  }
  /// Moves all requests of `earlier` to the front.
  void Prepend(PendingQueue* earlier) {
    if (earlier->empty()) return;
    if (empty()) last_ = earlier->last_;
    earlier->last_->next_ = first_;
    first_ = std::exchange(earlier->first_, nullptr);
  }
  /// Removes the requests for which the condition holds, and returns them in order.
  template <typename Condition>
  PendingQueue TakeIf(const Condition& condition) {
    PendingQueue taken;
    for (PendingQueue all = TakeAll(); !all.empty();) {
      PendingPtr pending = all.pop_front();
      PendingQueue& target = condition(*pending) ? taken : *this;
      target.push_back(std::move(pending));
    }
    return taken;
  }
  PendingQueue TakeAll() { return {std::move(*this)}; }

 private:
  PendingRequest* first_ = nullptr;
  PendingRequest* last_ = nullptr;  ///< valid unless the queue is empty
};

}  // namespace orrery::replication
