#include "storage/rocks/work_thread.h"

#include <utility>

namespace orrery::storage {

WorkThread::WorkThread(std::function<Status()> work) : work_(std::move(work)), thread_([this] { Run(); }) {}

WorkThread::~WorkThread() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void WorkThread::Request(std::function<void(Status)> done) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(done));
  }
  wake_.notify_one();
}

void WorkThread::Run() {
  for (Callbacks batch = WaitForRequests(); !batch.empty(); batch = WaitForRequests()) {
    const Status outcome = work_();
    for (const auto& done : batch) done(outcome);
  }
}

WorkThread::Callbacks WorkThread::WaitForRequests() {
  std::unique_lock lock(mutex_);
  wake_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
  if (stopping_) return {};
  return std::exchange(waiting_, {});
}

}  // namespace orrery::storage
