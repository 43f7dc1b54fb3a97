#pragma once

#include <cstdint>

#include "server/clients/client_list.h"
#include "server/ports/node_access.h"

namespace orrery::server {

/// Holds back the commands that plan a change from the catalog, until the node has what the other members
/// have. The commands that arrive during one round share the next. One per loop.
class CatalogCatchUp {
 public:
  CatalogCatchUp(NodeAccess* node, ClientList* clients) : node_(*node), clients_(*clients) {}

  /// Whether the client's next command may run. If not, it is resumed after a round that begins later.
  bool Admits(ClientConnection* client);

 private:
  void BeginRound();

  NodeAccess& node_;
  ClientList& clients_;
  // Rounds count from 1. Only one runs at a time.
  uint64_t wanted_ = 0;
  uint64_t begun_ = 0;
  uint64_t ended_ = 0;
};

}  // namespace orrery::server
