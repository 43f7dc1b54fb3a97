#include "replication/catalog/catalog_replica.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/catalog/catalog_format.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kCatalogAckTimeoutUs = 1'000'000;
constexpr uint64_t kCatalogFetchTimeoutUs = 3'000'000;

bool OnlyDeletes(const CatalogEntries& entries) {
  return std::none_of(entries.begin(), entries.end(),
                      [](const CatalogEntryPtr& entry) { return entry->kind == CatalogChange::Kind::kPut; });
}

// Scripts that have filled the catalog must not keep an operator from taking rights away, or from changing a
// setting.
size_t LimitFor(const CatalogEntries& entries, size_t bytes_max) {
  const auto is_code = [](const CatalogEntryPtr& entry) {
    return entry->name.starts_with(kScriptPrefix) || entry->name.starts_with(kLibraryPrefix);
  };
  return std::ranges::any_of(entries, is_code) ? bytes_max : bytes_max + bytes_max / 4;
}

}  // namespace

CatalogReplica::CatalogReplica(NodeId self, CatalogPtr stored, size_t bytes_max, storage::RowStore* store,
                               runtime::Clock* clock, Hooks hooks)
    : self_(self),
      bytes_max_(bytes_max),
      store_(*store),
      clock_(*clock),
      hooks_(std::move(hooks)),
      catalog_(std::move(stored)) {}

std::string CatalogReplica::Message(Kind kind, std::optional<uint64_t> number) {
  std::string bytes(1, static_cast<char>(kind));
  if (number) Encoder(&bytes).PutU64(*number);
  return bytes;
}

void CatalogReplica::SetPeers(std::set<NodeId> peers) {
  if (peers == peers_) return;
  const std::set<NodeId> before = std::exchange(peers_, std::move(peers));
  for (NodeId peer : peers_) {
    if (!before.contains(peer)) Announce(peer);
  }
  if (!peers_.contains(source_)) source_ = {};
  FetchNext();
  for (auto& [id, change] : pending_) {
    std::erase_if(change.unconfirmed, [this](NodeId peer) { return !peers_.contains(peer); });
  }
}

void CatalogReplica::Tick() {
  if (source_ && clock_.MonotonicUs() >= fetch_deadline_us_) {
    announced_.erase(std::exchange(source_, {}));
    FetchNext();
  }
  FinishChanges();
}

void CatalogReplica::OnMessage(NodeId from, std::string_view bytes) {
  Decoder in(bytes);
  switch (static_cast<Kind>(in.GetU8())) {
    case Kind::kDigest:
      return OnDigest(from, &in);
    case Kind::kFetch:
      return OnFetch(from, &in);
    case Kind::kEntries:
      return OnEntries(from, &in);
    case Kind::kPush:
      return OnPush(from, &in);
    case Kind::kAck:
      return OnAck(from, &in);
  }
}

// ---- changes ----

void CatalogReplica::Change(std::vector<CatalogChange> changes, Done done) {
  if (changes.empty()) return CatchUp(std::move(done));
  const CatalogEntries entries = catalog_->Stamp(std::move(changes), self_, clock_.WallMs());
  std::vector<Catalog::Edit> edits;
  CatalogPtr merged = catalog_->Merge(entries, &edits);
  const size_t limit = LimitFor(entries, bytes_max_);
  if (merged->bytes() > std::max(limit, catalog_->bytes()) && !OnlyDeletes(entries)) {
    return done(Status::Full("the catalog of scripts and functions would exceed its limit of " +
                             std::to_string(limit) + " bytes"));
  }
  const uint64_t id = Push(entries, std::move(done));
  Install(std::move(merged), edits, [this, id](const Status& status) {
    pending_.at(id).local = status;
    FinishIfDone(id);
  });
}

// A peer answers an empty push with its digest, and then acknowledges it. By then we have the peer's earlier
// pushes, and know whether to fetch more.
void CatalogReplica::CatchUp(Done done) {
  const uint64_t id = Push({}, [this, done = std::move(done)](const Status& status) {
    ORRERY_MUTATION("catalog-caught-up-before-visible") ? done(status) : hooks_.publish(catalog_, done);
  });
  pending_.at(id).local = Status::Ok();
  pending_.at(id).awaits_fetches = !ORRERY_MUTATION("catalog-caught-up-before-fetching");
  FinishIfDone(id);
}

uint64_t CatalogReplica::Push(const CatalogEntries& entries, Done done) {
  const uint64_t id = last_push_id_ = std::max(last_push_id_ + 1, clock_.WallMs() << causality::kLogicalBits);
  pending_[id] = {std::move(done), peers_, clock_.MonotonicUs() + kCatalogAckTimeoutUs, std::nullopt};
  std::string push = Message(Kind::kPush, id);
  Encoder out(&push);
  EncodeCatalogEntries(entries, &out);
  for (NodeId peer : peers_) hooks_.send(peer, push);
  return id;
}

void CatalogReplica::OnPush(NodeId from, Decoder* in) {
  const uint64_t id = in->GetU64();
  const CatalogEntries entries = DecodeCatalogEntries(in);
  if (!in->done()) return;
  if (!hooks_.is_member(from)) {
    // The sender may have just joined. If so, we fetch the change as soon as we learn that.
    announced_[from] = std::nullopt;
    return;
  }
  if (entries.empty()) {
    Announce(from);
    return hooks_.send(from, Message(Kind::kAck, id));
  }
  if (ORRERY_MUTATION("catalog-acknowledged-before-visible")) hooks_.send(from, Message(Kind::kAck, id));
  Accept(entries, [this, from, id](const Status& status) {
    if (status.ok()) hooks_.send(from, Message(Kind::kAck, id));
  });
}

void CatalogReplica::OnAck(NodeId from, Decoder* in) {
  const auto change = pending_.find(in->GetU64());
  if (!in->done() || change == pending_.end()) return;
  change->second.unconfirmed.erase(from);
  FinishIfDone(change->first);
}

// The size limit does not apply here: replicas that refused entries would never converge.
void CatalogReplica::Accept(const CatalogEntries& entries, Done published) {
  std::vector<Catalog::Edit> edits;
  CatalogPtr merged = catalog_->Merge(entries, &edits);
  Install(std::move(merged), edits, std::move(published));
}

// Publishes even without edits, because the same entries may still be on their way to the loops.
void CatalogReplica::Install(CatalogPtr merged, const std::vector<Catalog::Edit>& edits, Done published) {
  if (!edits.empty()) {
    catalog_ = std::move(merged);
    SaveCatalogEdits(edits, &store_);
    if (!ORRERY_MUTATION("catalog-not-synced")) hooks_.sync_turn();
  }
  hooks_.publish(catalog_, std::move(published));
}

void CatalogReplica::FinishIfDone(uint64_t id) {
  const auto at = pending_.find(id);
  if (at == pending_.end()) return;
  PendingChange& change = at->second;
  if (!change.local) return;
  const Status status = *change.local;
  const bool awaits_peers = !change.unconfirmed.empty() || (change.awaits_fetches && is_fetching());
  if (status.ok() && awaits_peers && clock_.MonotonicUs() < change.deadline_us) return;
  const Done done = std::move(change.done);
  pending_.erase(at);
  done(status);
}

void CatalogReplica::FinishChanges() {
  std::vector<uint64_t> ids;
  ids.reserve(pending_.size());
  for (const auto& [id, change] : pending_) ids.push_back(id);
  for (uint64_t id : ids) FinishIfDone(id);
}

// ---- anti-entropy ----

void CatalogReplica::Announce(NodeId to) {
  if (catalog_->bytes() > 0) hooks_.send(to, Message(Kind::kDigest, catalog_->digest()));
}

void CatalogReplica::OnDigest(NodeId from, Decoder* in) {
  const uint64_t digest = in->GetU64();
  if (!in->done()) return;
  announced_[from] = digest;
  FetchNext();
}

// Asks one peer at a time, so that a new node does not get the whole catalog from every member.
void CatalogReplica::FetchNext() {
  if (source_) return;
  std::erase_if(announced_, [this](const auto& node) { return node.second == catalog_->digest(); });
  const auto next = std::find_if(announced_.begin(), announced_.end(),
                                 [this](const auto& node) { return peers_.contains(node.first); });
  if (next == announced_.end()) return;
  source_ = next->first;
  fetch_deadline_us_ = clock_.MonotonicUs() + kCatalogFetchTimeoutUs;
  const CatalogEntries entries = catalog_->AllEntries();
  std::string fetch = Message(Kind::kFetch);
  Encoder out(&fetch);
  out.PutVarint(entries.size());
  for (const CatalogEntryPtr& entry : entries) out.PutU64(entry->hash);
  hooks_.send(source_, fetch);
}

// A stranger gets an empty answer. If it becomes a member, we announce our digest again.
void CatalogReplica::OnFetch(NodeId from, Decoder* in) {
  std::vector<uint64_t> known(in->GetCount(sizeof(uint64_t)));
  for (uint64_t& hash : known) hash = in->GetU64();
  if (!in->done()) return;
  std::sort(known.begin(), known.end());
  CatalogEntries missing = hooks_.is_member(from) ? catalog_->AllEntries() : CatalogEntries();
  std::erase_if(missing, [&](const CatalogEntryPtr& entry) {
    return std::binary_search(known.begin(), known.end(), entry->hash);
  });
  std::string answer = Message(Kind::kEntries);
  Encoder out(&answer);
  EncodeCatalogEntries(missing, &out);
  hooks_.send(from, answer);
}

void CatalogReplica::OnEntries(NodeId from, Decoder* in) {
  const CatalogEntries entries = DecodeCatalogEntries(in);
  if (!in->done() || !hooks_.is_member(from)) return;
  if (!entries.empty()) Accept(entries, [](const Status&) {});
  // Messages arrive in order, so this answer covers all that the peer has announced so far.
  announced_.erase(from);
  if (from == source_) source_ = {};
  FetchNext();
  FinishChanges();
}

}  // namespace orrery::replication
