#include "orrery/commands/rights.h"

#include <algorithm>
#include <unordered_map>

#include "commands/table/command_flags.h"
#include "commands/table/sort_arguments.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {
namespace {

/// What Redis and Valkey have and we lack. Rules that were written for them may name it.
constexpr std::string_view kAbsentNames =
    "failover pfselftest sflush swapdb trimslots "
    "module|load module|loadex module|unload cluster|addslots cluster|addslotsrange cluster|bumpepoch "
    "cluster|count-failure-reports cluster|delslots cluster|delslotsrange cluster|failover "
    "cluster|flushslots cluster|replicas cluster|replicate cluster|saveconfig cluster|set-config-epoch "
    "cluster|setslot cluster|slaves @array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk";

acl::KeyAccess AccessOfFlags(std::string_view flags) {
  const auto has = [&](std::string_view flag) { return flags.contains(flag); };
  const bool writes = has("insert") || has("update") || has("delete");
  return static_cast<acl::KeyAccess>((has("access") ? acl::kRead : 0) | (writes ? acl::kWrite : 0));
}

/// What checks need to know about each command, worked out once.
class RightsIndex {
 public:
  struct Entry {
    acl::CommandId id = 0;
    bool uses_database = false;
    acl::KeyAccess first_key = 0;
    acl::KeyAccess later_keys = 0;
  };

  static const RightsIndex& Get() {
    static const RightsIndex index;
    return index;
  }
  const acl::Vocabulary& vocabulary() const { return vocabulary_; }
  const Entry& Of(const CommandSpec& spec) const { return entries_.at(&spec); }

 private:
  RightsIndex() {
    for (const CommandSpec* spec : CommandTable::Get().commands()) {
      Add(*spec, nullptr);
      for (const CommandSpec& subcommand : spec->subcommands) Add(subcommand, spec);
    }
    for (const std::string_view name : Words(kAbsentNames)) vocabulary_.AddAbsent(name);
  }

  void Add(const CommandSpec& spec, const CommandSpec* parent) {
    const bool has_keys = !spec.key_flags.empty() && spec.key_flags != "not_key";
    Entry& entry = entries_[&spec];
    entry.id = vocabulary_.Add(FullName(spec, parent), CategoriesOf(spec));
    entry.uses_database = has_keys || spec.routing != RoutingPolicy::kServer;
    if (const std::vector<KeySpec> keys = KeySpecsOf(spec); !keys.empty()) {
      entry.first_key = AccessOfFlags(keys.front().flags);
      entry.later_keys = AccessOfFlags(keys.back().flags);
    }
  }

  acl::Vocabulary vocabulary_;
  std::unordered_map<const CommandSpec*, Entry> entries_;
};

/// As in Redis, a lack of rights comes before a fault in the options, for which CallKeyWalk finds no keys.
void AddStreamsOfFaultyCall(const CommandSpec& spec, Args args, acl::Call* call) {
  for (auto i = static_cast<size_t>(KeySpecsOf(spec).front().first); i < args.size(); ++i) {
    if (!EqualsIgnoringCase(args[i], "streams")) continue;
    for (const std::string_view key : args.subspan(i + 1, (args.size() - i - 1) / 2))
      call->keys.push_back({key, AccessOfFlags(spec.key_flags)});
    return;
  }
}

void AddKeysOfCall(const CommandSpec& spec, const RightsIndex::Entry& entry, Args args, acl::Call* call) {
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next())
    call->keys.push_back({args[walk.position()], call->keys.empty() ? entry.first_key : entry.later_keys});
  if (spec.key_flags_of_call != nullptr) {
    for (acl::Call::Key& key : call->keys) key.access = AccessOfFlags(spec.key_flags_of_call(args));
  }
  if (spec.routing == RoutingPolicy::kStreams && call->keys.empty()) AddStreamsOfFaultyCall(spec, args, call);
  if (spec.store_option_arg == 0 || spec.routing == RoutingPolicy::kPatterns) return;
  // Only the handler can tell the option from a key that is called STORE, so each candidate counts.
  for (size_t i = spec.store_option_arg + size_t{1}; i < args.size(); ++i) {
    if (EqualsIgnoringCase(args[i - 1], "store") || EqualsIgnoringCase(args[i - 1], "storedist"))
      call->keys.push_back({args[i], acl::kWrite});
  }
}

// The command itself refuses what is no number of a database.
void AddDatabase(std::string_view text, acl::Call* call) {
  const auto db = ParseInteger(text);
  if (db && *db >= 0 && *db <= INT32_MAX) call->databases.push_back(static_cast<uint32_t>(*db));
}

/// SELECT db, MOVE key db, and COPY source destination DB db.
void AddNamedDatabases(const CommandSpec& spec, Args args, acl::Call* call) {
  if (spec.arity > 0) return AddDatabase(args.back(), call);
  for (auto i = static_cast<size_t>(-spec.arity); i + 1 < args.size(); ++i) {
    if (EqualsIgnoringCase(args[i], "db")) AddDatabase(args[i + 1], call);
  }
}

/// The option with which a SORT reads other keys, if any.
std::string_view SortOptionWithKeys(Args args) {
  const SortArguments sort = ParseSort(args, /*may_store=*/true);
  if (NamesKeys(sort.by)) return "BY";
  return sort.gets.empty() ? "" : "GET";
}

acl::Call CallOf(const CommandSpec& spec, Args args, uint8_t db) {
  const RightsIndex::Entry& entry = RightsIndex::Get().Of(spec);
  acl::Call call;
  call.command = entry.id;
  if (args.size() > 1) call.first_argument = args[1];
  if (entry.uses_database) {
    call.databases.push_back(db);
    AddKeysOfCall(spec, entry, args, &call);
  }
  if (spec.names_database || spec.role == Role::kSelect) AddNamedDatabases(spec, args, &call);
  if (spec.reach == Reach::kFirstChannel) call.channels = args.subspan(1, 1);
  if (spec.reach == Reach::kChannels || spec.reach == Reach::kChannelPatterns)
    call.channels = args.subspan(1);
  call.channels_are_patterns = spec.reach == Reach::kChannelPatterns;
  call.uses_all_databases = spec.reach == Reach::kAllDatabases || spec.reach == Reach::kAllData;
  call.reads_unnamed_keys = spec.reach == Reach::kAllData ||
                            (spec.routing == RoutingPolicy::kPatterns && !SortOptionWithKeys(args).empty());
  return call;
}

}  // namespace

const acl::Vocabulary& AclVocabulary() {
  return RightsIndex::Get().vocabulary();
}

std::optional<Refusal> CheckRights(const acl::Rights& rights, const CommandSpec& spec, Args args,
                                   uint8_t db) {
  using enum Refusal::Reason;
  if ((spec.flags & kNoAuth) != 0) return std::nullopt;
  const acl::Call call = CallOf(spec, args, db);
  const std::optional<acl::Denial> denial = rights.Check(call);
  if (!denial) return std::nullopt;
  switch (denial->reason) {
    case kKey:
      return Refusal{kKey, std::string(call.keys[denial->index].name)};
    case kChannel:
      return Refusal{kChannel, std::string(call.channels[denial->index])};
    case kUnnamedKeys:
      if (spec.reach == Reach::kAllData) return Refusal{kKey, "*"};
      return Refusal{kUnnamedKeys, std::string(SortOptionWithKeys(args))};
    case kDatabase:
    case kCommand:
      break;
  }
  return Refusal{denial->reason, AclVocabulary().names()[call.command]};
}

}  // namespace orrery::commands
