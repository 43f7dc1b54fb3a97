#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/feature_level.h"
#include "orrery/base/inlined_vector.h"
#include "orrery/commands/keyspace_counts.h"
#include "orrery/replication/internal_request.h"
#include "orrery/replication/request.h"
#include "orrery/resp/reply_writer.h"
#include "orrery/storage/transaction.h"

namespace orrery::commands {

using replication::InternalRequest;
using replication::SessionOptions;
using storage::KeyEventClass;

/// A command's arguments as the client sent them, starting with its name.
using Args = std::span<const std::string_view>;

using ArgViews = absl::InlinedVector<std::string_view, 8>;
template <typename Words>
ArgViews ViewsOf(const Words& args) {
  ArgViews views(args.size());
  for (size_t i = 0; i < views.size(); ++i) views[i] = args[i];
  return views;
}

/// Args for the arguments of a request. It copies no table that these have borrowed.
class ViewsOfArguments : public Args {
 public:
  explicit ViewsOfArguments(const replication::Arguments& args)
      : own_(args.shared() == nullptr ? ViewsOf<replication::Arguments>(args) : ArgViews()) {
    Args::operator=(args.shared() == nullptr ? Args(own_) : Args(args.shared()->strings));
  }
  ViewsOfArguments(const ViewsOfArguments&) = delete;
  ViewsOfArguments& operator=(const ViewsOfArguments&) = delete;

 private:
  ArgViews own_;
};
inline ViewsOfArguments ViewsOf(const replication::Arguments& args) {
  return ViewsOfArguments(args);
}

class KeyUsage;
struct ScriptHost;

/// The inputs and outputs of a handler at the slot's coordinator. Valid for one call.
struct CommandContext {
  const replication::Request& request;
  storage::Transaction& transaction;
  resp::ReplyWriter& reply;
  /// The hit and miss counters, or nullptr if this command's lookups do not count.
  KeyspaceCounts* lookups = nullptr;
  /// The setting `databases` that applies to the client.
  uint32_t databases = 0;
  /// For a request that carries commands: what runs them, and what runs its scripts.
  replication::CommandExecutor* executor = nullptr;
  const ScriptHost* scripts = nullptr;
  /// nullptr unless a policy evicts.
  KeyUsage* usage = nullptr;
  /// The command's destination is in another slot. It stores nothing, and replies with the rows of its source
  /// that it needs there (FetchSources).
  bool gives_sources = false;

  void CountLookup(bool found) {
    if (lookups != nullptr) ++(found ? lookups->hits : lookups->misses);
  }
  /// Reports a keyspace notification. event: a static string.
  void Notify(KeyEventClass kind, std::string_view event, std::string_view key) {
    transaction.NoteKeyEvent(kind, event, db(), key);
  }
  /// Whether all members have this feature level.
  bool Supports(uint32_t level) const { return transaction.context().feature_level >= level; }
  std::string_view arg(size_t i) const { return request.args[i]; }
  size_t argc() const { return request.args.size(); }
  uint8_t db() const { return request.db; }
};

/// Executes a command in one slot and writes exactly one reply. Depends only on the context.
using Handler = void (*)(CommandContext& context);

/// Starts a RoutingPolicy::kCluster command at the entry node.
struct ClusterCall;
using ClusterHandler = void (*)(ClusterCall& call);

/// Adjusts a command's traits to the arguments of one call.
using TraitsOfCall = replication::Traits (*)(const replication::Traits& traits,
                                             const replication::Arguments& args);
/// Returns the feature level that one call needs. REQUIRES: the number of arguments fits the arity.
using LevelOfCall = uint32_t (*)(Args args);
/// Returns whether one call replies +OK whatever its key holds. REQUIRES: the arguments fit the arity, and
/// are small.
using RepliesOkOfCall = bool (*)(Args args);
/// Returns the key flags for one call, as a static string.
using KeyFlagsOfCall = std::string_view (*)(Args args);

/// How the entry node runs a command, especially when its keys are in several slots.
enum class RoutingPolicy : uint8_t {
  kServer,     ///< has no keys; the server module answers it
  kOneKey,     ///< runs at the slot of its first key
  kSum,        ///< splits by slot and adds up the integer replies (DEL, EXISTS)
  kEach,       ///< splits by slot and merges the array replies in key order (MGET)
  kAllOk,      ///< splits by slot; every part must reply OK (MSET)
  kAllOrNone,  ///< like kAllOk, after checking a condition on all keys (MSETNX, MSETEX)
  kGather,     ///< runs at its home key's slot, with the other keys' rows attached (BITOP, RENAME)
  kPatterns,   ///< like kGather, and also fetches the keys that its patterns refer to (SORT)
  kFirstOf,    ///< tries the keys in order until one is not empty (ZMPOP)
  kBlocking,   ///< like kFirstOf, but waits if all keys are empty (BLPOP)
  kStreams,    ///< reads the streams after STREAMS, and may wait if none has news (XREAD)
  kCluster,    ///< queries many slots or nodes through its cluster_handler (SCAN, FLUSHALL)
};

/// What a successful command removes from its first key.
enum class MoveKind : uint8_t {
  kNone,
  kKey,        ///< the whole key (RENAME)
  kSetMember,  ///< the member in argument 3 (SMOVE)
  kListEnd,    ///< the first or last element, as argument 3 says: LEFT or RIGHT (LMOVE)
  kListTail,   ///< the last element (RPOPLPUSH)
};

/// How a command chooses from the members of its sources. kScoredIntersection adds up their scores.
enum class Combination : uint8_t { kNone, kIntersection, kScoredIntersection, kDifference, kRange, kArea };

/// Redis's flags, as COMMAND INFO prints them (https://redis.io/commands/command/).
enum CommandFlag : uint32_t {
  kWrite = 1 << 0,
  kReadonly = 1 << 1,
  kDenyOom = 1 << 2,
  kAdmin = 1 << 3,
  kPubsub = 1 << 4,
  kNoscript = 1 << 5,
  kBlocking = 1 << 6,
  kLoading = 1 << 7,
  kStale = 1 << 8,
  kFast = 1 << 9,
  kNoAuth = 1 << 10,
  kMovableKeys = 1 << 11,
  kNoMulti = 1 << 12,
  kNoAsyncLoading = 1 << 13,
  kAllowBusy = 1 << 14,
  kAsking = 1 << 15,
  kMayReplicate = 1 << 16,  ///< not printed; CLIENT PAUSE WRITE also holds this command back
  kSkipMonitor = 1 << 17,
  kSkipSlowlog = 1 << 18,
  kNoMandatoryKeys = 1 << 19,
};

/// How the entry node treats a command before and after it runs. A subcommand also has those of its
/// container.
enum HandlingFlag : uint16_t {
  kNeedsCatalog = 1 << 0,         ///< waits until a starting node has the cluster's scripts and functions
  kNeedsBus = 1 << 1,             ///< waits until a starting node can exchange messages
  kNeedsClusterSupport = 1 << 2,  ///< refused with `cluster-enabled no`, unless it is kAdmin
  kNeverQueued = 1 << 3,          ///< runs at once, even after MULTI
  kChangesSubscriptions = 1 << 4,
  kAllowedForSubscribers = 1 << 5,  ///< in RESP2
  kMonitoredAtItsEnd = 1 << 6,      ///< monitors see EXEC after its commands, and never their own RESET
  kKeepsCachingChoice = 1 << 7,     ///< CLIENT CACHING applies to the command after this one
  kDropsClientCaches = 1 << 8,
  kPlansFromCatalog = 1 << 9,  ///< what it changes depends on the catalog, so the node catches up first
};

/// Marks the few commands that other code must recognize, mostly inside a MULTI or a script.
enum class Role : uint8_t {
  kNone,
  kMulti,
  kExec,
  kWatch,
  kSelect,
  kHello,
  kTime,
  kDebug,
  kClientCaching,
  kClientKill,
  kScriptLoad,
  kLibraryChange,
  kMigrate,
};

/// What a call needs rights to, besides the command, its keys and their database.
enum class Reach : uint8_t {
  kNothingElse,
  kFirstChannel,  ///< the channel in its first argument
  kChannels,      ///< all arguments
  kChannelPatterns,
  kAllDatabases,
  kAllData,  ///< reads every key of every database
};

/// Positions of keys, as in COMMAND INFO: last may be negative (from the end), step 0 means no keys.
struct KeyRange {
  int first = 0;
  int last = 0;
  int step = 0;
};

/// The elements of a collection that a command reads, so that they can be loaded from the disk beforehand.
struct ElementRange {
  bool is_whole_key = false;
  uint8_t first = 0;  ///< the position of the first field or member; 0: the arguments name none
  uint8_t step = 0;
};

/// The complete description of a command or subcommand. Static data, built with table/spec_builder.h.
struct CommandSpec {
  std::string_view name;  ///< lowercase; for a subcommand, without its parent
  int arity = 0;          ///< the number of arguments, including the name; -n means at least n
  uint32_t flags = 0;
  std::span<const CommandSpec> subcommands = {};
  uint16_t handling = 0;  ///< HandlingFlags
  Role role = Role::kNone;
  Reach reach = Reach::kNothingElse;

  // ---- keys ----

  KeyRange keys;
  /// The position of numkeys, or 0. The keys that follow it are in addition to `keys` (ZUNIONSTORE).
  uint8_t key_count_arg = 0;
  uint8_t counted_key_step = 1;  ///< the distance between the keys that follow numkeys
  /// The first position where a STORE or STOREDIST option may add a key, or 0. The last such option wins.
  uint8_t store_option_arg = 0;
  ElementRange elements;

  // ---- routing ----

  RoutingPolicy routing = RoutingPolicy::kServer;
  uint8_t home_key = 0;  ///< index of the key whose slot runs a gathered command
  MoveKind moves = MoveKind::kNone;
  Combination combination = Combination::kNone;
  uint8_t timeout_arg = 0;        ///< for kBlocking: position of the timeout; 0 means last
  std::string_view awaited_type;  ///< for kBlocking: "list" or "zset"

  // ---- execution ----

  replication::Traits traits;
  uint8_t quorum_options_arg = 0;      ///< where the R, W and TIMEOUT options start, or 0
  bool takes_encoding_limits = false;  ///< the entry node appends its EncodingLimits to the arguments
  bool names_database = false;         ///< an argument may be the number of a database
  bool is_help = false;                ///< a subcommand that lists the others
  /// Whether lookups count as keyspace hits and misses. As in Redis, some writes count too (GETDEL).
  bool counts_lookups = false;
  /// Whether a call counts as a use of its keys, for eviction. If not, the handler may still note one.
  bool uses_keys = true;
  /// For a kFast command: the number of arguments from which a call may touch any number of rows. 0: never.
  uint8_t long_call_argc = 0;
  TraitsOfCall traits_of_call = nullptr;     ///< set if the traits depend on the arguments
  LevelOfCall level_of_call = nullptr;       ///< set if earlier releases do not know all options
  RepliesOkOfCall replies_ok = nullptr;      ///< set if a script need not wait for some calls
  Handler handler = nullptr;                 ///< nullptr for kServer and kCluster
  ClusterHandler cluster_handler = nullptr;  ///< set for kCluster

  // ---- documentation, for COMMAND and HELP ----

  /// How the command uses its keys, such as "RO access". Flags after a '/' apply to all keys but the first.
  std::string_view key_flags;
  KeyFlagsOfCall key_flags_of_call = nullptr;  ///< set if key_flags ends in "variable_flags"
  std::string_view syntax;                     ///< in the notation of table/argument_syntax.h
  /// Space-separated ACL categories besides those implied by the flags. Defaults to the group's; "-" is none.
  std::string_view categories;
  std::string_view tips;   ///< space-separated (https://redis.io/docs/reference/command-tips/)
  std::string_view group;  ///< such as "string", "generic" or "server"
  std::string_view since;
  std::string_view complexity;
  std::string_view summary;
  std::string_view deprecated_since;  ///< empty unless deprecated
  std::string_view replaced_by;
  bool is_system = false;  ///< meant for servers and developers, not for applications

  /// Whether Redis may replicate it, as it does PUBLISH and PFCOUNT. CLIENT PAUSE WRITE holds such a command
  /// back, and a read-only script must not call it.
  bool counts_as_write() const { return (flags & (kWrite | kMayReplicate)) != 0; }
  /// Whether its handler knows CommandContext::gives_sources.
  bool gives_sources() const {
    return combination == Combination::kRange || combination == Combination::kArea;
  }
};

/// The error for a call with an option that some member does not know. The entry node and the coordinator
/// both check, because the other one may be that member.
inline constexpr std::string_view kTooNewError =
    "ERR This command or option is not available until all nodes are upgraded";

/// Whether the call needs more than this feature level. args: Args or replication::Arguments.
template <typename Words>
bool NeedsHigherLevel(const CommandSpec& spec, const Words& args, uint32_t level) {
  if (level >= kCurrentFeatureLevel || spec.level_of_call == nullptr) return false;
  return spec.level_of_call(ViewsOf(args)) > level;
}

/// The command's traits for a call with these arguments.
inline replication::Traits TraitsOf(const CommandSpec& spec, const replication::Arguments& args) {
  return spec.traits_of_call == nullptr ? spec.traits : spec.traits_of_call(spec.traits, args);
}

}  // namespace orrery::commands
