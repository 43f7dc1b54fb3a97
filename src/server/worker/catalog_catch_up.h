#pragma once

#include <cstdint>
#include <set>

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
  void EndRound();

  NodeAccess& node_;
  ClientList& clients_;
  std::set<uint64_t> in_round_, in_next_round_;  ///< ids of clients
  bool has_round_ = false;
};

}  // namespace orrery::server
