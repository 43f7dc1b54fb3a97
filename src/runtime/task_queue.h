#pragma once

#include <atomic>
#include <functional>
#include <utility>

namespace orrery::runtime {

/// A queue of tasks from any number of threads to one consumer, without locks. Producers push tasks onto a
/// stack. The consumer takes the whole stack at once and reverses it (R. K. Treiber, 1986). Tasks from the
/// same producer keep their order.
class TaskQueue {
 public:
  struct Task {
    std::function<void()> run;
    Task* next = nullptr;
  };

  TaskQueue() = default;
  TaskQueue(const TaskQueue&) = delete;
  TaskQueue& operator=(const TaskQueue&) = delete;
  /// Deletes the remaining tasks without running them.
  ~TaskQueue() {
    for (Task* task = TakeAll(); task != nullptr;) delete std::exchange(task, task->next);
  }

  /// Returns true if the queue was empty. The caller must then wake the consumer; no other producer has to do
  /// so before the next TakeAll().
  bool Push(std::function<void()> run) {
    Task* head = head_.load(std::memory_order_relaxed);
    Task* task = new Task{std::move(run), head};
    while (!head_.compare_exchange_weak(head, task, std::memory_order_seq_cst, std::memory_order_relaxed)) {
      task->next = head;
    }
    return head == nullptr;
  }

  /// Like Push, this is sequentially consistent, so a flag can tell producers not to wake the consumer.
  bool empty() const { return head_.load() == nullptr; }

  /// For the consumer. Returns all tasks, oldest first, as a list linked by `next`. The caller
  /// must delete them.
  Task* TakeAll() {
    Task* reversed = head_.exchange(nullptr, std::memory_order_acquire);
    Task* first = nullptr;
    while (reversed != nullptr) {
      Task* next = reversed->next;
      reversed->next = first;
      first = std::exchange(reversed, next);
    }
    return first;
  }

 private:
  std::atomic<Task*> head_{nullptr};
};

}  // namespace orrery::runtime
