#include "server/node/loop_mail.h"

#include <memory>
#include <utility>

#include "orrery/base/prefetch.h"
#include "server/node/node_loop.h"

namespace orrery::server {
namespace {

// The requests are still in the cache of another core.
template <typename Take>
void Unpack(std::vector<replication::PendingPtr>* all, const Take& take) {
  constexpr size_t kAhead = 4;
  for (size_t i = 0; i < all->size(); ++i) {
    if (i + kAhead < all->size())
      PrefetchBytes((*all)[i + kAhead].get(), sizeof(replication::PendingRequest));
    take(std::move((*all)[i]));
  }
}

}  // namespace

void LoopMail::Send() {
  if (parcel_.requests.empty() && parcel_.responses.empty()) return;
  if (!parcel_.responses.empty()) sender_.board().Publish();
  NodeLoop& receiver = *sender_.shared().loops[receiver_];
  receiver.loop().Post(
      [way_back = &receiver.mail_to(sender_.index()),
       parcel = std::make_shared<Parcel>(std::exchange(parcel_, {}))] { way_back->Receive(parcel.get()); });
}

void LoopMail::Receive(Parcel* parcel) {
  Unpack(&parcel->responses, [](replication::PendingPtr pending) { Deliver(std::move(pending)); });
  Unpack(&parcel->requests, [this](replication::PendingPtr pending) {
    pending->carrier = this;
    sender_.shard().router().Route(std::move(pending));
  });
}

}  // namespace orrery::server
