#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/clients/connection.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// Selects clients for CLIENT LIST and CLIENT KILL. A client must match every field that is set. Each loop
/// gets a copy.
struct ClientFilter {
  std::set<uint64_t> ids;     ///< empty: any
  std::string address;        ///< empty: any
  std::string local_address;  ///< empty: any
  std::optional<ClientClass> type;
  std::optional<uint64_t> age_min_s;
  std::optional<uint64_t> idle_min_s;
  std::optional<uint8_t> db;
  std::optional<bool> takes_redirects;
  std::optional<std::string> ip, name, user, lib_name, lib_version;
  std::string flags;                   ///< the client must have each of these letters
  std::vector<ClientFilter> excluded;  ///< one for each NOT- option
  std::optional<uint64_t> spared_id;
  std::optional<Face> only_face;  ///< see FaceTraits::sees_all_clients
  bool nobody = false;            ///< no client can have the requested type or ids

  bool Matches(const ClientConnection& client) const;
};

/// Parse the options of CLIENT LIST and of the newer form of CLIENT KILL. Both return the error reply, or an
/// empty string on success.
std::string ParseListFilter(ServerCall& call, ClientFilter* filter);
std::string ParseKillFilter(ServerCall& call, ClientFilter* filter);

}  // namespace orrery::server
