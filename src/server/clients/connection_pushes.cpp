// Messages that the client has not asked for: published ones, invalidations and the lines of MONITOR.

#include <utility>

#include "server/clients/client_list.h"
#include "server/clients/connection.h"

namespace orrery::server {
namespace {

/// A blocking command holds messages back this long, in case they result from its own end.
constexpr uint64_t kBlockedPushDelayUs = 20'000;
/// Below this much output, no limit needs to be checked.
constexpr size_t kUncheckedPushBytes = size_t{16} << 10;
/// When clients use too much memory, those with this much output are closed. Messages cannot be throttled.
constexpr size_t kSlowListenerBytes = size_t{1} << 20;

}  // namespace

void ClientConnection::Push(std::string_view bytes) {
  if (closing_ || lost_ || bytes.empty()) return;
  if (replies_.empty()) {
    context_.metrics().net_output_bytes += bytes.size();
    stream_->WriteCopy(bytes);
  } else {
    std::string& held = replies_.Back().pushes;
    if (blocked_ != nullptr && held.empty())
      list_.CallLater(*this, kBlockedPushDelayUs, &ClientConnection::SendPushesIfBlocked);
    held.append(bytes);
    held_bytes_ += bytes.size();
  }
  if (output_bytes() < kUncheckedPushBytes || !CheckOutputLimit(context_.loop().MonotonicUs())) return;
  NoteMemory();
  if (output_bytes() >= kSlowListenerBytes && !list_.all().memory.has_room()) list_.Evict(id());
}

void ClientConnection::SendPushes(ReplyQueue::Place& place) {
  held_bytes_ -= place.pushes.size();
  Send(std::exchange(place.pushes, {}));
}

void ClientConnection::SendPushesIfBlocked() {
  if (blocked_ == nullptr || replies_.Back().pushes.empty()) return;
  if (is_waiting()) return SendPushes(replies_.Back());
  list_.CallLater(*this, kBlockedPushDelayUs, &ClientConnection::SendPushesIfBlocked);
}

}  // namespace orrery::server
