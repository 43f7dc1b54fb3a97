#include "orrery/runtime/side_thread.h"

#include <pthread.h>

#include <utility>

#include "orrery/base/check.h"

namespace orrery::runtime {
namespace {

// Waking up now and then, to see whether a wait has ended, takes less.
constexpr std::chrono::microseconds kLeastWork(500);

std::chrono::nanoseconds ReadClock(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

SideThread::~SideThread() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void SideThread::Attend(const std::function<void()>& step, uint64_t every_us,
                        const std::function<void(bool)>& meanwhile) {
  Step attended{&meanwhile, std::chrono::microseconds(every_us)};
  attended.due = Clock::now() + attended.interval;
  pthread_getcpuclockid(pthread_self(), &attended.processor_clock);
  attended.used = ReadClock(attended.processor_clock);
  std::unique_lock lock(mutex_);
  ORRERY_CHECK(step_.meanwhile == nullptr);
  step_ = attended;
  if (!thread_.joinable()) thread_ = std::thread([this] { Work(); });
  const bool would_be_late = attended.due < wakes_at_;
  lock.unlock();
  if (would_be_late) changed_.notify_one();
  step();
  lock.lock();
  step_.meanwhile = nullptr;
}

// It also waits for the time of a step that has ended. The steps that begin until then need not wake it.
void SideThread::Work() {
  std::unique_lock lock(mutex_);
  while (!stop_) {
    if (Clock::now() < step_.due) {
      changed_.wait_until(lock, wakes_at_ = step_.due);
    } else if (step_.meanwhile == nullptr) {
      wakes_at_ = Clock::time_point::max();
      changed_.wait(lock);
    } else {
      const auto before = std::exchange(step_.used, ReadClock(step_.processor_clock));
      (*step_.meanwhile)(step_.used - before >= kLeastWork);
      step_.due = Clock::now() + step_.interval;
    }
  }
}

}  // namespace orrery::runtime
