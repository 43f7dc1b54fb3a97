#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "orrery/base/slot.h"
#include "orrery/commands/command.h"
#include "orrery/resp/reply_writer.h"
#include "server/config/config.h"
#include "server/ports/command_runner.h"
#include "server/session/listening.h"
#include "server/session/multi_state.h"
#include "server/session/running_commands.h"
#include "server/session/slot_order.h"
#include "server/session/written_slots.h"
#include "server/users/account.h"

namespace orrery::server {

class BatchPipeline;

/// What REPLCONF has asked for.
struct SyncOptions {
  bool takes_end_mark = false;  ///< needs no length before the file
  bool wants_only_file = false;
  bool wants_keys = true;
  bool wants_functions = true;
  bool has_synced = false;
};

/// The state of a client's connection. RESET restores most of these defaults.
struct Session {
  uint64_t client_id = 0;  ///< 0 for a script
  std::string name;
  std::string lib_name;
  std::string lib_version;
  uint8_t db = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
  uint8_t read_quorum = 0;   ///< CLIENT QUORUM; 0: the cluster's
  uint8_t write_quorum = 0;  ///< likewise
  /// "default" until the client logs in. Null in the sessions of scripts and of a followed server.
  AccountPtr account;
  /// The client has logged in, or no password was required when it connected.
  bool authenticated = false;
  bool is_changing_users = false;  ///< waits for the reply to ACL SETUSER or the like
  bool replies_off = false;        ///< CLIENT REPLY OFF
  bool skip_next = false;          ///< CLIENT REPLY SKIP
  bool no_evict = false;
  bool no_touch = false;
  bool readonly = false;
  bool takes_redirects = false;  ///< CLIENT CAPA redirect; only client filters look at it
  /// The client understands MOVED: it has asked for the slot map or sent another cluster-only command.
  bool is_cluster_client = false;
  Face face = Face::kShared;
  bool uses_tls = false;
  /// Redirector::lost_members() when the client connected or last got MOVED.
  uint32_t known_lost_members = 0;
  uint64_t catalog_round = 0;  ///< the round of the CatalogCatchUp that the next command awaits, or 0
  WrittenSlots written;
  std::unique_ptr<CountedSlots> counted;  ///< null until the first WAIT
  RunningCommands running;                ///< kept only for `ordered-pipelines`
  std::unique_ptr<SlotOrder>
      slot_order;  ///< made for a pipeline with transactions, if that setting is `none`
  std::shared_ptr<BatchPipeline> batches;  ///< made for the first script or EXEC
  SyncOptions sync;
  MultiState multi;
  TrackingState tracking;
  messaging::Tracker tracker;  ///< travels with the current command
  Subscriptions subscriptions;

  /// Null if the client may do everything.
  const std::shared_ptr<const commands::Restriction>& restriction() const { return account->restriction; }
  std::optional<commands::Refusal> CheckRights(const commands::CommandSpec& spec, commands::Args args,
                                               uint8_t in_db) const {
    if (restriction() == nullptr) return std::nullopt;
    return commands::CheckRights(restriction()->rights, spec, args, in_db);
  }
  /// Makes the script run with the client's rights.
  void PassRightsTo(commands::Statement* script) const { script->script->RunFor(client_id, restriction()); }
  /// Ends MULTI and all watches. Dropping the result frees their memory.
  MultiState TakeMulti() { return std::exchange(multi, {}); }
  /// In RESP2, a subscriber can tell messages from replies only as long as it keeps to a few commands.
  bool is_restricted() const { return protocol == resp::Protocol::kResp2 && subscriptions.is_subscriber(); }
  ClientClass client_class() const {
    return subscriptions.is_subscriber() ? ClientClass::kPubsub : ClientClass::kNormal;
  }
  Caller caller() const {
    return {options(), is_cluster_client || face == Face::kCluster, face, uses_tls, client_id};
  }
  commands::SessionOptions options() const {
    return {.db = db,
            .resp = static_cast<uint8_t>(protocol),
            .read_quorum = read_quorum,
            .write_quorum = write_quorum,
            .tracker = tracker,
            .own_slots_only = face == Face::kCluster,
            .no_touch = no_touch};
  }
};

}  // namespace orrery::server
