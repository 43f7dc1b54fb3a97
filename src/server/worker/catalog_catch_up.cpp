#include "server/worker/catalog_catch_up.h"

#include <utility>

#include "server/clients/connection.h"

namespace orrery::server {

bool CatalogCatchUp::Admits(ClientConnection* client) {
  CatalogWait& wait = client->session().catalog_wait;
  if (wait != CatalogWait::kNone) return wait == CatalogWait::kOver;
  wait = CatalogWait::kRunning;
  in_round_.erase(client->id());  // left by a command that was refused while it waited
  in_next_round_.insert(client->id());
  BeginRound();
  return false;
}

// A round that fails changes nothing: the command then gets that error from its own change, if it makes one.
void CatalogCatchUp::BeginRound() {
  if (in_next_round_.empty() || std::exchange(has_round_, true)) return;
  in_round_.swap(in_next_round_);
  node_.AwaitCatalog([this](const Status&) { EndRound(); });
}

void CatalogCatchUp::EndRound() {
  for (const uint64_t id : std::exchange(in_round_, {})) {
    ClientConnection* client = clients_.Find(id);
    if (client == nullptr || client->session().catalog_wait != CatalogWait::kRunning) continue;
    client->session().catalog_wait = CatalogWait::kOver;
    client->ResumePostponed();
  }
  has_round_ = false;
  BeginRound();
}

}  // namespace orrery::server
