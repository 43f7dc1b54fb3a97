#include "server/pushes/tracking_table.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "server/pushes/invalidation.h"

namespace orrery::server {
namespace {

// Beyond this, naming every cached key would take too much time and memory.
constexpr size_t kNamedItemsMax = 1'000'000;
constexpr size_t kKeysPerStep = 4096;
// Each keeps its request in memory. Further ones are entered at once, which slows their senders down.
constexpr size_t kWideReadsMax = 8;

// Like std::erase_if, which takes only standard containers.
template <typename Ids, typename Predicate>
size_t EraseClientsIf(Ids* ids, const Predicate& predicate) {
  const size_t erased = std::ranges::remove_if(*ids, predicate).size();
  ids->resize(ids->size() - erased);
  return erased;
}

bool MayFillCache(const CommandEntry& entry) {
  return (entry.spec->flags & commands::kReadonly) != 0 || entry.script != ScriptKind::kNone;
}

// For a key that the client may never have named.
bool MayHear(const Session& session, const messaging::KeyChange& change) {
  if (change.writer == session.client_id && session.tracking.no_loop) return false;
  return session.restriction() == nullptr || session.restriction()->rights.AllowsKey(change.key, acl::kRead);
}

}  // namespace

void TrackingTable::BeforeCommand(const ClientCommand& command) {
  Session& session = command.client.session();
  TrackingState& tracking = session.tracking;
  session.tracker.caches = tracking.caches_command = false;
  if (tracking.broadcast || command.entry.Has(commands::kKeepsCachingChoice)) return;
  tracking.caches_command = std::exchange(tracking.has_opted, false) == tracking.opt_in;
  if (tracking.caches_command) AddKeys(command);
}

void TrackingTable::BeforeStatement(const ClientCommand& command) {
  TrackingState& tracking = command.client.session().tracking;
  if (tracking.opt_in && command.entry.Is(commands::Role::kClientCaching)) tracking.caches_command = true;
  if (tracking.caches_command) AddKeys(command);
}

void TrackingTable::AfterRejection(Session* session, const CommandEntry* entry) {
  const bool keeps_choice = entry != nullptr && entry->Has(commands::kKeepsCachingChoice);
  if (!keeps_choice && !session->multi.is_open) session->tracking.has_opted = false;
}

void TrackingTable::AddKeys(const ClientCommand& command) {
  if (!MayFillCache(command.entry)) return;
  Session& session = command.client.session();
  session.tracker.caches = session.tracking.may_have_cache = true;
  commands::CallKeyWalk walk(*command.entry.spec, command.args);
  do {
    AddSome(session.client_id, command.args, &walk);
  } while (walk.valid() && (command.shared_args == nullptr || wide_reads_.size() == kWideReadsMax));
  if (!walk.valid()) return;
  wide_reads_.push_back({session.client_id, command.shared_args, walk});
  ScheduleStep();
}

void TrackingTable::AddSome(uint64_t client, commands::Args args, commands::CallKeyWalk* walk) {
  for (size_t left = kKeysPerStep; left > 0 && walk->valid(); --left, walk->Next())
    Add(args[walk->position()], client);
}

void TrackingTable::ScheduleStep() {
  if (next_step_ == runtime::kNoTimer) next_step_ = context_.loop().After(0, [this] { Step(); });
}

void TrackingTable::Step() {
  next_step_ = runtime::kNoTimer;
  if (!wide_reads_.empty()) {
    WideRead& read = wide_reads_.front();
    AddSome(read.client, read.args->strings, &read.rest);
    if (!read.rest.valid() || clients_.Find(read.client) == nullptr) wide_reads_.pop_front();
  }
  Trim();
  if (!wide_reads_.empty()) ScheduleStep();
}

void TrackingTable::Add(std::string_view key, uint64_t client) {
  auto entry = readers_.lower_bound(key);
  if (entry == readers_.end() || entry->first != key) {
    entry = readers_.try_emplace(entry, std::string(key));
    ++all_.keys;
  }
  ClientIds& ids = entry->second;
  if (std::ranges::binary_search(ids, client)) return;
  // A key that never changes must not collect the ids of all clients that have come and gone.
  if (ids.size() == ids.capacity())
    items_ -= EraseClientsIf(&ids, [this](uint64_t id) { return clients_.Find(id) == nullptr; });
  ids.insert(std::ranges::lower_bound(ids, client), client);
  ++items_;
}

bool TrackingTable::NodeHasPrefixes() const {
  return context_.bus().interests().CountTopics(TopicKind::kKeyPrefix, messaging::Scope::kNode) > 0;
}

// The reads of any connection count, because one that listens to a prefix may keep the cache for all.
void TrackingTable::NoteReadSlots(ClientConnection& client, const CommandEntry& entry, commands::Args args) {
  if (!NodeHasPrefixes()) return;
  const auto note = [&slots = all_.read_slots](const CommandEntry& read, commands::Args words) {
    if (!MayFillCache(read)) return;
    for (commands::CallKeyWalk walk(*read.spec, words); walk.valid(); walk.Next())
      slots.Add(SlotOf(words[walk.position()]));
  };
  if (!entry.Is(commands::Role::kExec)) return note(entry, args);
  CommandQueue& queue = client.session().multi.queue;
  for (size_t i = 0; i < queue.size(); ++i) note(queue.entry(i), queue.Arguments(i));
}

void TrackingTable::OnKeyChanges(std::span<const messaging::KeyChange> changes) {
  for (const messaging::KeyChange& change : changes) {
    const auto entry = change.by_prefix ? readers_.end() : readers_.find(change.key);
    if (entry != readers_.end()) InvalidateReaders(entry, change.writer);
    if (!change.by_prefix) InvalidateWideReads(change);
  }
  InvalidatePrefixes(changes);
}

void TrackingTable::InvalidateWideReads(const messaging::KeyChange& change) {
  for (const WideRead& read : wide_reads_) {
    ClientConnection* client = clients_.Find(read.client);
    if (client != nullptr && client->session().tracking.is_on && MayHear(client->session(), change))
      SendInvalidation(*client, {&change.key, 1});
  }
}

void TrackingTable::InvalidateReaders(Readers::iterator entry, uint64_t writer) {
  const std::string_view key = entry->first;
  items_ -= EraseClientsIf(&entry->second, [&](uint64_t id) {
    ClientConnection* client = clients_.Find(id);
    if (client == nullptr) return true;
    const TrackingState& tracking = client->session().tracking;
    // The writer stays in the table, because it may have read the key again by now.
    if (tracking.no_loop && id == writer) return false;
    if (tracking.is_on && !tracking.broadcast) SendInvalidation(*client, {&key, 1});
    return true;
  });
  if (!entry->second.empty()) return;
  readers_.erase(entry);
  --all_.keys;
}

bool TrackingTable::Hears(const Session& session, const messaging::KeyChange& change) const {
  if (!MayHear(session, change)) return false;
  if (!change.by_peer || session.face != Face::kCluster) return true;
  return all_.read_slots.Contains(SlotOf(change.key));
}

void TrackingTable::InvalidatePrefixes(std::span<const messaging::KeyChange> changes) {
  std::vector<const messaging::KeyChange*> matches;
  std::vector<std::string_view> keys;
  for (const auto& [prefix, clients] : subscribers_.topics(TopicKind::kKeyPrefix)) {
    matches.clear();
    for (const messaging::KeyChange& change : changes) {
      if (change.by_prefix && change.key.starts_with(prefix)) matches.push_back(&change);
    }
    if (matches.empty()) continue;
    for (const auto& [id, client] : clients) {
      keys.clear();
      for (const messaging::KeyChange* change : matches) {
        if (Hears(client->session(), *change)) keys.push_back(change->key);
      }
      if (!keys.empty()) SendInvalidation(*client, keys);
    }
  }
}

void TrackingTable::Clear() {
  all_.keys -= readers_.size();
  readers_ = Readers();
  items_ = 0;
}

// After a failure, we name the keys where we can. node-redis 5 does not apply the null invalidation to its
// reads in flight, and would keep their values for good.
void TrackingTable::DropCaches(messaging::DropCause cause) {
  const bool names_keys =
      cause == messaging::DropCause::kFailure && items_ <= kNamedItemsMax && wide_reads_.empty();
  std::unordered_map<uint64_t, std::vector<std::string_view>> keys_by_client;
  if (names_keys) {
    for (const auto& [key, ids] : readers_) {
      for (const uint64_t id : ids) keys_by_client[id].push_back(key);
    }
  }
  for (const auto& [id, client] : subscribers_.Find(TopicKind::kCaches, {})) {
    TrackingState& tracking = client->session().tracking;
    if (names_keys && !tracking.broadcast && tracking.redirect == 0) {
      if (keys_by_client.contains(id)) SendInvalidation(*client, keys_by_client[id]);
      continue;
    }
    // In broadcast mode, other connections may fill the cache.
    if (std::exchange(tracking.may_have_cache, tracking.broadcast)) SendInvalidation(*client, {});
  }
  Clear();
}

// CLIENT TRACKING replies when all loops know the prefix. So no read that follows it is forgotten here.
void TrackingTable::Tick() {
  Trim();
  if (!NodeHasPrefixes()) all_.read_slots.Clear();
}

void TrackingTable::Trim() {
  if (subscribers_.topics(TopicKind::kCaches).empty()) return Clear();
  const uint64_t limit = context_.config().tracking_table_max_keys;
  const uint64_t share = limit / clients_.all().lists.size();
  for (size_t victims = 0; limit != 0 && readers_.size() > share && all_.keys > limit; ++victims) {
    if (victims == kKeysPerStep) return ScheduleStep();
    auto victim = readers_.upper_bound(last_victim_);
    if (victim == readers_.end()) victim = readers_.begin();
    last_victim_ = victim->first;
    InvalidateReaders(victim, 0);
  }
}

}  // namespace orrery::server
