#include "orrery/runtime/uv/loop.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/runtime/uv/termination.h"
#include "runtime/uv/loop_impl.h"

namespace orrery::runtime {
namespace {

UvLoop::Impl& ImplOf(void* data) {
  return *static_cast<UvLoop::Impl*>(data);
}

/// If flushing causes new activity, the end of a turn is repeated, up to this many passes.
constexpr int kEndPassesMax = 4;

/// The loop whose Run() this thread is in, if any.
thread_local const UvLoop* running_loop = nullptr;

template <typename Handle>
uv_handle_t* AsHandle(Handle* handle) {
  return reinterpret_cast<uv_handle_t*>(handle);
}

}  // namespace

UvLoop::Impl::Impl(UvLoop& loop) : owner(loop), wake_fd(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  std::signal(SIGPIPE, SIG_IGN);
  ORRERY_CHECK(uv_loop_init(&uv) == 0);
  ORRERY_CHECK(wake_fd >= 0 && uv_poll_init(&uv, &wake, wake_fd) == 0);
  const auto on_wake = [](uv_poll_t* handle, int /*status*/, int /*events*/) {
    eventfd_t count = 0;
    eventfd_read(ImplOf(handle->data).wake_fd, &count);
    ImplOf(handle->data).RunTasks();
  };
  ORRERY_CHECK(uv_poll_start(&wake, UV_READABLE, on_wake) == 0);
  ORRERY_CHECK(uv_timer_init(&uv, &timer) == 0);
  ORRERY_CHECK(uv_prepare_init(&uv, &before_poll) == 0);
  ORRERY_CHECK(uv_idle_init(&uv, &look_again) == 0);
  ORRERY_CHECK(uv_idle_init(&uv, &own_wake) == 0);
  wake.data = own_wake.data = timer.data = before_poll.data = this;
  // A turn ends just before the loop sleeps, so that it includes the timers.
  const auto end_turn = [](uv_prepare_t* handle) {
    Impl& impl = ImplOf(handle->data);
    impl.EndTurn();
    if (impl.door.ExpectsVisitors()) impl.SleepWithOpenDoor();
  };
  ORRERY_CHECK(uv_prepare_start(&before_poll, end_turn) == 0);
}

UvLoop::Impl::~Impl() {
  DropWaiting();
  uv_close(AsHandle(&wake), nullptr);
  uv_close(AsHandle(&timer), nullptr);
  uv_close(AsHandle(&before_poll), nullptr);
  uv_close(AsHandle(&look_again), nullptr);
  uv_close(AsHandle(&own_wake), nullptr);
  if (terminate) uv_close(AsHandle(&*terminate), nullptr);
  // Waits until closed connections and pending name lookups are finished. If a connection were still open,
  // this would never return.
  uv_run(&uv, UV_RUN_DEFAULT);
  ORRERY_CHECK(uv_loop_close(&uv) == 0);
  close(wake_fd);
}

void UvLoop::Impl::DropWaiting() {
  // Waiting tasks and callbacks may own connections, which need the loop in order to close.
  for (TaskQueue::Task* task = tasks.TakeAll(); task != nullptr;) delete std::exchange(task, task->next);
  timers = TimerHeap();
  turn_ends.clear();
  on_terminate = nullptr;
}

void UvLoop::Impl::FlushLater(Flushable& target) {
  active = true;
  if (target.flush_index_ != Flushable::kNotListed) return;
  target.flush_index_ = to_flush.size();
  target.turns_waited_ = 0;
  to_flush.push_back(&target);
}

void UvLoop::Impl::ForgetFlush(Flushable& target) {
  if (target.flush_index_ == Flushable::kNotListed) return;
  to_flush[std::exchange(target.flush_index_, Flushable::kNotListed)] = nullptr;
}

// libuv's uv_async_t is not used. Before version 1.45, the loop spins until the sender has returned from
// uv_async_send. That takes long if the loop has displaced the sender from its core.
void UvLoop::Impl::Interrupt() const {
  eventfd_write(wake_fd, 1);
}

void UvLoop::Impl::Wake() {
  if (running_loop == &owner) {
    has_own_tasks = true;
  } else {
    Interrupt();
  }
}

// libuv has no hook between its sleep and the first callback. So the loop sleeps here, which costs one more
// system call, and libuv then finds its events at once.
void UvLoop::Impl::SleepWithOpenDoor() {
  const int timeout_ms = uv_backend_timeout(&uv);
  if (timeout_ms == 0) {
    // libuv has work, or must first tell the kernel what to watch. It must not fall asleep after that.
    has_own_tasks = true;
    return ScheduleOwnTasks();
  }
  pollfd events{.fd = uv_backend_fd(&uv), .events = POLLIN, .revents = 0};
  door.OpenDuring([&] { poll(&events, 1, timeout_ms); });
  uv_update_time(&uv);
}

void UvLoop::Impl::ScheduleOwnTasks() {
  if (!std::exchange(has_own_tasks, false)) return;
  const auto run_once = [](uv_idle_t* handle) {
    uv_idle_stop(handle);
    ImplOf(handle->data).RunTasks();
  };
  ORRERY_CHECK(uv_idle_start(&own_wake, run_once) == 0);
}

void UvLoop::Impl::RunTasks() {
  if (stop.load(std::memory_order_acquire)) uv_stop(&uv);
  TaskQueue::Task* task = tasks.TakeAll();
  while (task != nullptr) {
    NoteActivity();
    task->run();
    delete std::exchange(task, task->next);
  }
}

void UvLoop::Impl::RunDueTimers() {
  armed_ms = 0;
  const uint64_t now = owner.MonotonicUs();
  const uint64_t added_before = timers.added();
  while (auto callback = timers.PopDue(now, added_before)) {
    NoteActivity();
    callback();
  }
}

void UvLoop::Impl::EndTurn() {
  read_bytes = 0;
  if (!active) FlushAll(false);  // the loop has no more work, so waiting output must be sent
  for (int pass = 0; pass < kEndPassesMax && active; ++pass) {
    RunTurnEndCallbacks();
    // This also flushes what the callbacks have written. Another pass is needed only if flushing has called
    // an owner, for example because a connection broke.
    active = false;
    FlushAll(true);
  }
  if (active) Interrupt();
  ScheduleOwnTasks();
  LookAgainIfWaiting();
  ArmTimer();
}

void UvLoop::Impl::EndLongTurn() {
  if (read_bytes >= turn_bytes_max) EndTurn();
}

void UvLoop::Impl::RunTurnEndCallbacks() {
  // A callback may add callbacks and remove any of them, even itself. The loop therefore uses an index, and
  // keeps a reference to the current entry.
  for (size_t i = 0; i < turn_ends.size(); ++i) {
    const std::shared_ptr<TurnEnd> entry = turn_ends[i];
    recent_us = 0;
    if (!entry->removed) entry->callback();
  }
  std::erase_if(turn_ends, [](const auto& entry) { return entry->removed; });
}

void UvLoop::Impl::FlushAll(bool may_wait) {
  size_t waiting = 0;
  // Flushing may append targets to the list, and clear entries.
  for (size_t i = 0; i < to_flush.size(); ++i) {
    Flushable* target = std::exchange(to_flush[i], nullptr);
    if (target == nullptr) continue;
    if (may_wait && target->turns_waited_++ < target->TurnsToWait()) {
      target->flush_index_ = waiting;
      to_flush[waiting++] = target;
      continue;
    }
    target->flush_index_ = Flushable::kNotListed;
    target->Flush();
  }
  to_flush.resize(waiting);
}

// The loop must not sleep while output waits. With look_again active, it only checks for more work, and
// flushes the output if there is none.
void UvLoop::Impl::LookAgainIfWaiting() {
  const bool is_looking = uv_is_active(AsHandle(&look_again)) != 0;
  if (to_flush.empty()) {
    if (is_looking) uv_idle_stop(&look_again);
    return;
  }
  if (!is_looking) ORRERY_CHECK(uv_idle_start(&look_again, [](uv_idle_t* /*handle*/) {}) == 0);
}

void UvLoop::Impl::ArmTimer() {
  const std::optional<uint64_t> deadline = timers.NextDeadline();
  if (!deadline) {
    if (std::exchange(armed_ms, 0) != 0) uv_timer_stop(&timer);
    return;
  }
  const uint64_t due_ms = std::max<uint64_t>(1, (*deadline + 999) / 1000);
  // libuv computes how long to sleep from its cached time, which is too old after a long turn.
  uv_update_time(&uv);
  if (due_ms == armed_ms) return;
  armed_ms = due_ms;
  const uint64_t now_ms = uv_now(&uv);
  const auto fire = [](uv_timer_t* handle) { ImplOf(handle->data).RunDueTimers(); };
  ORRERY_CHECK(uv_timer_start(&timer, fire, due_ms > now_ms ? due_ms - now_ms : 0, 0) == 0);
}

UvLoop::UvLoop() : impl_(std::make_unique<Impl>(*this)) {}
UvLoop::~UvLoop() = default;

uint64_t UvLoop::WallMs() const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

uint64_t UvLoop::UnixTimeUs() const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

uint64_t UvLoop::MonotonicUs() const {
  return uv_hrtime() / 1000;
}

uint64_t UvLoop::RecentUs() {
  if (impl_->recent_us == 0) impl_->recent_us = MonotonicUs();
  return impl_->recent_us;
}

TimerId UvLoop::After(uint64_t delay_us, std::function<void()> callback) {
  return impl_->timers.Add(MonotonicUs() + delay_us, std::move(callback));
}

void UvLoop::Cancel(TimerId id) {
  impl_->timers.Cancel(id);
}

void UvLoop::Post(std::function<void()> task) {
  if (impl_->tasks.Push(std::move(task))) impl_->Wake();
}

void UvLoop::TryVisit(absl::FunctionRef<void()> visit) {
  impl_->door.TryVisit(visit);
}

TurnEndId UvLoop::OnTurnEnd(std::function<void()> callback) {
  impl_->turn_ends.push_back(std::make_shared<Impl::TurnEnd>(++impl_->last_turn_end, std::move(callback)));
  return impl_->last_turn_end;
}

void UvLoop::RemoveTurnEnd(TurnEndId id) {
  for (auto& entry : impl_->turn_ends) {
    if (entry->id == id) entry->removed = true;
  }
}

void UvLoop::LimitTurn(size_t bytes) {
  impl_->turn_bytes_max = bytes;
}

void UvLoop::AddToTurn(size_t bytes) {
  impl_->read_bytes += bytes;
}

void UvLoop::OnTerminate(std::function<void()> callback) {
  impl_->on_terminate = std::move(callback);
  if (impl_->terminate) return;
  uv_poll_t& handle = impl_->terminate.emplace();
  ORRERY_CHECK(uv_poll_init(&impl_->uv, &handle, CatchTermination()) == 0);
  handle.data = impl_.get();
  const auto deliver = [](uv_poll_t* h, int /*status*/, int /*events*/) {
    uv_poll_stop(h);
    ImplOf(h->data).NoteActivity();
    ImplOf(h->data).on_terminate();
  };
  ORRERY_CHECK(uv_poll_start(&handle, UV_READABLE, deliver) == 0);
}

void UvLoop::Run() {
  running_loop = this;
  uv_run(&impl_->uv, UV_RUN_DEFAULT);
  running_loop = nullptr;
  impl_->EndTurn();
  impl_->FlushAll(false);
  impl_->stop.store(false, std::memory_order_release);
}

void UvLoop::RunTurn() {
  // Before version 1.45, libuv would run a due timer first, and then sleep. EndTurn sets the timer again.
  uv_timer_stop(&impl_->timer);
  impl_->armed_ms = 0;
  uv_run(&impl_->uv, UV_RUN_ONCE);
  impl_->EndTurn();
}

void UvLoop::Stop() {
  impl_->stop.store(true, std::memory_order_release);
  impl_->Interrupt();
}

}  // namespace orrery::runtime
