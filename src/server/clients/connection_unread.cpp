#include <algorithm>

#include "server/clients/client_list.h"
#include "server/clients/connection.h"

namespace orrery::server {
namespace {

/// Smaller changes of a client's memory are reported once a second.
constexpr size_t kDeferredStepBytes = size_t{64} << 10;
/// The limit on unread output for an unauthenticated client.
constexpr size_t kUnauthenticatedOutputMax = size_t{64} << 10;

}  // namespace

bool ClientConnection::MayOweMore() {
  if (output_bytes() < OutputThrottle::kStepBytes) return true;
  stream_->Flush();  // OnDrained() follows if the kernel does not accept everything now
  if (closing_) return false;
  NoteMemory();
  if (output_bytes() < OutputThrottle::kStepBytes) return true;
  using enum OutputThrottle::Advice;
  const auto advice = throttle_.Advise(output_bytes(), stream_->sent_bytes(), list_.all().memory.has_room());
  if (advice == kWatchReader)
    list_.CallLater(*this, OutputThrottle::kPatienceUs, &ClientConnection::OnWatched);
  if (advice == kYield) list_.CallLater(*this, 0, &ClientConnection::OnYielded);
  return advice == kGoOn;
}

bool ClientConnection::HasOutputRoom() const {
  return output_bytes() < OutputThrottle::kStepBytes || throttle_.AllowsMore(list_.all().memory.has_room());
}

void ClientConnection::OnWatched() {
  throttle_.OnWatched(stream_->sent_bytes());
  Process();
}

void ClientConnection::OnYielded() {
  throttle_.OnYielded();
  Process();
}

/// False when the client was closed.
bool ClientConnection::CheckOutputLimit(uint64_t now_us) {
  const size_t unread = output_bytes();
  if (!output_limit_.IsExceeded(context_.config().output_limit(session_.client_class()), unread, now_us) &&
      (may_run_commands() || unread <= kUnauthenticatedOutputMax))
    return true;
  ++context_.metrics().output_limit_closed;
  context_.log().Warning("Client {} closed for overcoming of output buffer limits.", Describe());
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
  list_.all().memory.Change(before, now);
  if (now > before) list_.EvictBeyondLimit();
}

}  // namespace orrery::server
