#include "server/worker/catalog_catch_up.h"

#include "server/clients/connection.h"

namespace orrery::server {

bool CatalogCatchUp::Admits(ClientConnection* client) {
  uint64_t& round = client->session().catalog_round;
  if (round == 0) {
    round = wanted_ = begun_ + 1;
    BeginRound();
  }
  return round <= ended_;
}

// A round that fails changes nothing: the command then gets that error from its own change, if it makes one.
void CatalogCatchUp::BeginRound() {
  if (begun_ == wanted_ || begun_ > ended_) return;
  ++begun_;
  node_.AwaitCatalog([this](const Status&) {
    ++ended_;
    clients_.ResumePostponed();
    BeginRound();
  });
}

}  // namespace orrery::server
