#include <algorithm>
#include <utility>

#include "server/clients/connection.h"
#include "server/server_state.h"
#include "server/worker.h"

namespace orrery::server {
namespace {

/// A client with less output than this is never throttled. After producing this much new output, it yields to
/// the loop's other clients.
constexpr size_t kOutputStepBytes = size_t{1} << 20;
/// A client that accepts no output for this long counts as not reading.
constexpr uint64_t kPatienceUs = 50'000;
/// Smaller changes of a client's memory are reported once a second.
constexpr size_t kDeferredStepBytes = size_t{64} << 10;
/// The limit on unread output for an unauthenticated client.
constexpr size_t kUnauthenticatedOutputMax = size_t{64} << 10;
/// client-output-buffer-limit ignores this much output. It matches the fixed buffer of every Redis
/// connection.
constexpr size_t kUncountedOutputBytes = size_t{16} << 10;

}  // namespace

/// Waits for a client that is reading, to save memory. Never waits for a client that writes all its commands
/// before reading the first reply, because that would deadlock.
bool ClientConnection::MayOweMore() {
  if (output_bytes() < kOutputStepBytes) return true;
  tcp_->Flush();  // OnDrained() follows if the kernel does not accept everything now
  if (closing_) return false;
  NoteMemory();
  if (output_bytes() < kOutputStepBytes) return true;
  if (tcp_->sent_bytes() != sent_before_) leaves_unread_ = false;
  if (!leaves_unread_) return WatchReader(), false;
  if (!HasOutputRoom()) return false;
  if (output_bytes() < output_before_ + kOutputStepBytes) return true;
  if (!std::exchange(yields_, true)) worker_.CallLater(*this, 0, &ClientConnection::Continue);
  return false;
}

bool ClientConnection::HasOutputRoom() const {
  if (output_bytes() < kOutputStepBytes) return true;
  return leaves_unread_ && !yields_ && worker_.state().client_memory.has_room();
}

void ClientConnection::WatchReader() {
  if (std::exchange(is_watched_, true)) return;
  sent_before_ = tcp_->sent_bytes();
  worker_.CallLater(*this, kPatienceUs, &ClientConnection::OnWatched);
}

void ClientConnection::OnWatched() {
  is_watched_ = false;
  leaves_unread_ = tcp_->sent_bytes() == sent_before_;
  Process();
}

/// Resumes after yielding to the other clients.
void ClientConnection::Continue() {
  yields_ = false;
  Process();
}

/// False when the client was closed.
bool ClientConnection::CheckOutputLimit(uint64_t now_us) {
  const OutputLimit& limit = worker_.config().output_limit(session_.client_class());
  const size_t unread = output_bytes();
  const size_t bytes = unread > kUncountedOutputBytes ? unread : 0;
  bool beyond = limit.hard_bytes != 0 && bytes >= limit.hard_bytes;
  beyond = beyond || (!may_run_commands() && unread > kUnauthenticatedOutputMax);
  if (limit.soft_bytes == 0 || bytes < limit.soft_bytes) {
    soft_limit_since_us_ = 0;
  } else if (soft_limit_since_us_ == 0) {
    soft_limit_since_us_ = now_us;
  } else {
    beyond = beyond || now_us - soft_limit_since_us_ > uint64_t{limit.soft_seconds} * 1'000'000;
  }
  if (!beyond) return true;
  ++worker_.metrics().output_limit_closed;
  worker_.log().Warning("Client {} closed for overcoming of output buffer limits.", Describe());
  Close();
  return false;
}

/// Reports this client's memory usage if it has changed significantly or `exactly` is set.
void ClientConnection::NoteMemory(bool exactly) {
  const size_t now = closed_ ? 0 : memory_bytes();
  const size_t before = noted_bytes_;
  const size_t change = std::max(now, before) - std::min(now, before);
  if (change < (exactly ? 1 : kDeferredStepBytes)) return;
  noted_bytes_ = now;
  ClientMemory& memory = worker_.state().client_memory;
  memory.Change(before, now);
  if (now > before) memory.EvictBeyondLimit(worker_);
}

}  // namespace orrery::server
