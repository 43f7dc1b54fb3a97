#include "types/values/streams/pending_index.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/base/marks.h"
#include "orrery/storage/slot_row_key.h"
#include "orrery/types/counted_index.h"
#include "types/derived/counted_index_writer.h"
#include "types/derived/open_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {
namespace {

using causality::Row;

// ---- stored entries ----

struct Owner {
  uint64_t count = 0;
  // False while the consumer has had pending entries ever since version 0.2, which only counted them.
  bool has_ids = true;
};

constexpr std::string_view kHasIds = "\x01";

Owner DecodeOwner(std::string_view bytes) {
  Decoder in(bytes);
  const uint64_t count = in.GetVarint();
  return {count, bytes.substr(bytes.size() - in.remaining()) == kHasIds};
}

// Returns whether the index has the consumer's IDs.
Result<bool> CountForOwner(std::string_view key, bool is_added, OpenIndex* index) {
  const auto entry = index->ChangeBytes(key);
  if (!entry.ok()) return entry.status();
  std::string& bytes = **entry;
  const Owner owner = bytes.empty() ? Owner() : DecodeOwner(bytes);
  bytes.clear();
  if (is_added || owner.count > 1) {
    Encoder(&bytes).PutVarint(is_added ? owner.count + 1 : owner.count - 1);
    if (owner.has_ids) bytes += kHasIds;
  }
  return owner.has_ids;
}

Status IndexForOwner(const ElementChange& change, std::string_view prefix, std::string_view consumer,
                     bool is_added) {
  const storage::ObservedChange& row = change.row;
  const auto has_ids =
      CountForOwner(storage::SlotRowKey(row.slot, prefix, consumer).view(), is_added, change.index);
  if (!has_ids.ok() || !*has_ids) return has_ids.status();
  const std::string ids_prefix = OwnedIdsPrefix(prefix, consumer);
  CountedIndexWriter ids(change.index, {row.slot, ids_prefix});
  const std::string_view id = row.row_key.substr(prefix.size());
  return is_added ? ids.Insert(id) : ids.Erase(id);
}

// ---- counts ----

using StoredOwners = std::vector<std::pair<std::string, Owner>>;

// As they were before this command. from: a consumer.
StoredOwners ReadOwners(storage::Transaction* transaction, std::string_view pending_prefix,
                        std::string_view from, size_t count) {
  StoredOwners owners;
  // A scope with an end removes all of the group's pending entries.
  const bool is_range_removed = transaction->RowsRemovedUnder(pending_prefix) > 0;
  if (is_range_removed && !ORRERY_MUTATION("removed-range-stays-pending")) return owners;
  if (transaction->IsRemoved(pending_prefix)) return owners;
  const auto cursor = ScanIndexBytes(transaction, pending_prefix, std::string(pending_prefix).append(from));
  for (; cursor->Valid(); cursor->Next()) {
    owners.emplace_back(cursor->key().substr(storage::kSlotPrefixBytes + pending_prefix.size()),
                        DecodeOwner(cursor->value()));
    if (owners.size() == count) break;
  }
  if (!cursor->status().ok()) transaction->Fail(cursor->status());
  return owners;
}

// Visits each pending entry that this command has changed: as it is now, and as it was.
void VisitOwnChanges(storage::Transaction* transaction, std::string_view pending_prefix,
                     const std::function<void(const PendingEntry& pending, bool is_added)>& visit) {
  transaction->VisitOwn(pending_prefix, [&](std::string_view key, bool stood, const Row& now) {
    if (const auto pending = PendingOfRow(key, now)) visit(*pending, true);
    if (!stood) return;
    if (const auto pending = PendingOfRow(key, transaction->GetBefore(key))) visit(*pending, false);
  });
}

}  // namespace

std::string OwnedIdsPrefix(std::string_view pending_prefix, std::string_view consumer) {
  std::string prefix;
  prefix.reserve(pending_prefix.size() + kVarintBytesMax + consumer.size());
  prefix.append(pending_prefix)[storage::KeyPrefixSize(pending_prefix) + 1] =
      static_cast<char>(StreamPart::kOwnedIds);
  Encoder(&prefix).PutBytes(consumer);
  return prefix;
}

Status IndexPendingRow(const ElementChange& change, std::string_view pending_prefix) {
  const auto before = PendingOfRow(change.row.row_key, change.row.before);
  const auto after = PendingOfRow(change.row.row_key, change.row.after);
  if (before && after &&
      (before->consumer == after->consumer || ORRERY_MUTATION("claimed-entries-are-not-indexed")))
    return Status::Ok();
  if (before) {
    if (Status s = IndexForOwner(change, pending_prefix, before->consumer, /*is_added=*/false); !s.ok())
      return s;
  }
  return after ? IndexForOwner(change, pending_prefix, after->consumer, /*is_added=*/true) : Status::Ok();
}

// Reads some consumers at a time, because a cursor prevents breaks.
void VisitPendingCounts(storage::Transaction* transaction, std::string_view pending_prefix,
                        const ConsumerGroup::CountVisitor& visit) {
  constexpr size_t kOwnersAtOnce = 256;
  std::map<std::string, uint64_t> counts;  // wrap around until the stored ones are added
  VisitOwnChanges(transaction, pending_prefix, [&](const PendingEntry& pending, bool is_added) {
    is_added ? ++counts[pending.consumer] : --counts[pending.consumer];
  });
  for (std::optional<std::string> from = ""; from;) {
    const StoredOwners stored = ReadOwners(transaction, pending_prefix, *from, kOwnersAtOnce);
    if (!transaction->status().ok()) return;  // the own changes alone are no counts
    for (const auto& [consumer, owner] : stored) counts[consumer] += owner.count;
    from = stored.size() < kOwnersAtOnce ? std::nullopt : std::optional(stored.back().first + '\0');
    for (auto it = counts.begin(); it != counts.end() && (!from || it->first < *from);
         it = counts.erase(it)) {
      if (it->second > 0) visit(it->first, it->second);
      transaction->MayTakeBreak();
    }
  }
}

// ---- the entries of one consumer ----

OwnedPending::OwnedPending(storage::Transaction* transaction, std::string_view pending_prefix,
                           std::string_view consumer)
    : transaction_(*transaction), consumer_(consumer) {
  const StoredOwners stored = ReadOwners(transaction, pending_prefix, consumer, 1);
  if (!stored.empty() && stored[0].first == consumer) {
    count_ = stored[0].second.count;
    has_ids_ = stored[0].second.has_ids;
    ids_prefix_ = OwnedIdsPrefix(pending_prefix, consumer);
    // A lost root would look like an empty tree.
    if (has_ids_ && CountedIndexReader(transaction, ids_prefix_).Count() < count_)
      transaction->Fail(DamagedNode());
  }
  VisitOwnChanges(transaction, pending_prefix, [&](const PendingEntry& pending, bool is_added) {
    if (pending.consumer != consumer) return;
    is_added ? ++count_ : --count_;
    if (is_added) gained_.insert(pending.id);
  });
}

std::optional<StreamId> OwnedPending::NextFrom(StreamId from) const {
  if (!has_ids_) return from;
  const std::optional<StreamId> stored = NextStoredFrom(from);
  const auto gained = gained_.lower_bound(from);
  return gained == gained_.end() ? stored : std::min(stored.value_or(*gained), *gained);
}

std::optional<StreamId> OwnedPending::NextStoredFrom(StreamId from) const {
  if (ids_prefix_.empty()) return std::nullopt;
  CountedIndexReader ids(&transaction_, ids_prefix_);
  return ids.At(ids.CountBefore({from.ToBytes().data(), StreamId::kBytes})).transform(StreamId::FromBytes);
}

}  // namespace orrery::types
