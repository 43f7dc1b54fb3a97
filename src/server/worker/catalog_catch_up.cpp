#include "server/worker/catalog_catch_up.h"

#include <utility>

#include "server/clients/connection.h"

namespace orrery::server {

bool CatalogCatchUp::Admits(uint64_t client_id) {
  if (std::exchange(resumed_, 0) == client_id) return true;
  if (!in_round_.contains(client_id)) in_next_round_.insert(client_id);
  BeginRound();
  return false;
}

// A round that fails changes nothing: the command then gets that error from its own change, if it makes one.
void CatalogCatchUp::BeginRound() {
  if (!in_round_.empty() || in_next_round_.empty()) return;
  in_round_.swap(in_next_round_);
  node_.AwaitCatalog([this](const Status&) { EndRound(); });
}

void CatalogCatchUp::EndRound() {
  for (const uint64_t id : std::exchange(in_round_, {})) {
    resumed_ = id;
    if (ClientConnection* client = clients_.Find(id)) client->ResumePostponed();
  }
  resumed_ = 0;
  BeginRound();
}

}  // namespace orrery::server
