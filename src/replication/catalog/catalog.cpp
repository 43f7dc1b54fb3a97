#include "orrery/replication/catalog.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <tuple>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "replication/catalog/catalog_format.h"

namespace orrery::replication {
namespace {

// Roughly the memory that an entry needs besides its name and value.
constexpr size_t kCatalogEntryOverhead = 160;

size_t ChargedBytes(const CatalogEntry& entry) {
  return entry.name.size() + entry.value.size() + kCatalogEntryOverhead;
}

bool NameIsBefore(const CatalogEntryPtr& entry, std::string_view name) {
  return entry->name < name;
}

std::span<const CatalogEntryPtr> EntriesUnder(const CatalogEntries* bucket, std::string_view prefix) {
  if (bucket == nullptr) return {};
  const auto first = std::lower_bound(bucket->begin(), bucket->end(), prefix, NameIsBefore);
  const auto matches = [prefix](const CatalogEntryPtr& entry) { return entry->name.starts_with(prefix); };
  return {first, std::partition_point(first, bucket->end(), matches)};
}

// A node that was restored from an old disk can use a version twice. The hash breaks that tie.
bool EntryIsNewer(const CatalogEntry& entry, const CatalogEntry& known) {
  if (ORRERY_MUTATION("catalog-last-arrival-wins")) return entry.hash != known.hash;
  return std::tie(entry.version, entry.hash) > std::tie(known.version, known.hash);
}

bool PrefixDeletes(const CatalogEntry& deletion, const CatalogEntry& entry) {
  return entry.name.starts_with(deletion.name) && entry.version < deletion.version;
}

}  // namespace

/// Changes a fresh copy of a catalog before any reader can see it.
class Catalog::Merger {
 public:
  explicit Merger(Catalog* catalog) : catalog_(*catalog) {}

  void Merge(const CatalogEntryPtr& entry) {
    if (IsDeleted(*entry) && !ORRERY_MUTATION("catalog-flush-spares-late-entries")) return;
    if (entry->kind != CatalogChange::Kind::kDeletePrefix) {
      Insert(entry, MutableBucket(Hash64(entry->name) % kBuckets));
    } else if (Insert(entry, &catalog_.prefix_deletions_)) {
      DropDeleted(*entry, &catalog_.prefix_deletions_);
      for (size_t i = 0; i < kBuckets; ++i) {
        if (!EntriesUnder(catalog_.buckets_[i].get(), entry->name).empty())
          DropDeleted(*entry, MutableBucket(i));
      }
    }
  }

  std::vector<Edit>& edits() { return edits_; }

 private:
  bool IsDeleted(const CatalogEntry& entry) const {
    return std::any_of(catalog_.prefix_deletions_.begin(), catalog_.prefix_deletions_.end(),
                       [&](const CatalogEntryPtr& deletion) { return PrefixDeletes(*deletion, entry); });
  }

  CatalogEntries* MutableBucket(size_t index) {
    if (copies_[index] == nullptr) {
      auto& bucket = catalog_.buckets_[index];
      auto copy = std::make_shared<CatalogEntries>(bucket ? *bucket : CatalogEntries());
      copies_[index] = copy.get();
      bucket = std::move(copy);
    }
    return copies_[index];
  }

  // Returns false if `sorted` already has this entry or a newer one.
  bool Insert(const CatalogEntryPtr& entry, CatalogEntries* sorted) {
    const auto at = std::lower_bound(sorted->begin(), sorted->end(), entry->name, NameIsBefore);
    if (at == sorted->end() || (*at)->name != entry->name) {
      sorted->insert(at, entry);
    } else if (EntryIsNewer(*entry, **at)) {
      NoteDropped(std::exchange(*at, entry));
    } else {
      return false;
    }
    catalog_.digest_ += entry->hash;
    catalog_.bytes_ += ChargedBytes(*entry);
    catalog_.latest_ = std::max(catalog_.latest_, entry->version.time);
    edits_.push_back({entry, true});
    return true;
  }

  void DropDeleted(const CatalogEntry& deletion, CatalogEntries* entries) {
    for (CatalogEntryPtr& entry : *entries) {
      if (PrefixDeletes(deletion, *entry)) NoteDropped(std::exchange(entry, nullptr));
    }
    std::erase(*entries, nullptr);
  }

  void NoteDropped(const CatalogEntryPtr& entry) {
    catalog_.digest_ -= entry->hash;
    catalog_.bytes_ -= ChargedBytes(*entry);
    edits_.push_back({entry, false});
  }

  Catalog& catalog_;
  std::array<CatalogEntries*, kBuckets> copies_{};
  std::vector<Edit> edits_;
};

CatalogEntryPtr Catalog::Find(std::string_view name) const {
  const auto& bucket = buckets_[Hash64(name) % kBuckets];
  if (!bucket) return nullptr;
  const auto at = std::lower_bound(bucket->begin(), bucket->end(), name, NameIsBefore);
  const bool found = at != bucket->end() && (*at)->name == name && (*at)->kind == CatalogChange::Kind::kPut;
  return found ? *at : nullptr;
}

CatalogEntries Catalog::List(std::string_view prefix) const {
  CatalogEntries entries;
  for (const auto& bucket : buckets_) {
    for (const CatalogEntryPtr& entry : EntriesUnder(bucket.get(), prefix)) {
      if (entry->kind == CatalogChange::Kind::kPut) entries.push_back(entry);
    }
  }
  std::sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) { return a->name < b->name; });
  return entries;
}

std::vector<Catalog::Edit> Catalog::EditsSince(const Catalog& before, std::string_view prefix) const {
  std::vector<Edit> edits;
  const auto note_extra = [&](const CatalogEntries* bucket, const CatalogEntries* other, bool added) {
    CatalogEntries extra;
    std::ranges::set_difference(
        EntriesUnder(bucket, prefix), EntriesUnder(other, prefix), std::back_inserter(extra),
        [](const auto& a, const auto& b) { return std::tie(a->name, a->hash) < std::tie(b->name, b->hash); });
    for (CatalogEntryPtr& entry : extra) {
      if (entry->kind == CatalogChange::Kind::kPut) edits.push_back({std::move(entry), added});
    }
  };
  for (size_t i = 0; i < kBuckets; ++i) {
    if (buckets_[i] == before.buckets_[i]) continue;
    note_extra(before.buckets_[i].get(), buckets_[i].get(), /*added=*/false);
    note_extra(buckets_[i].get(), before.buckets_[i].get(), /*added=*/true);
  }
  return edits;
}

CatalogEntries Catalog::AllEntries() const {
  CatalogEntries entries = prefix_deletions_;
  for (const auto& bucket : buckets_) {
    if (bucket) entries.insert(entries.end(), bucket->begin(), bucket->end());
  }
  return entries;
}

CatalogEntries Catalog::Stamp(std::vector<CatalogChange> changes, NodeId node, uint64_t wall_ms) const {
  causality::HybridTime time = wall_ms << causality::kLogicalBits;
  if (!ORRERY_MUTATION("catalog-trusts-the-wall-clock")) time = std::max(time, latest_);
  CatalogEntries entries;
  entries.reserve(changes.size());
  uint32_t step = 0;
  for (CatalogChange& change : changes)
    entries.push_back(MakeCatalogEntry(std::move(change), {time + 1, node, step++}));
  return entries;
}

CatalogPtr Catalog::Merge(const CatalogEntries& entries, std::vector<Edit>* edits) const {
  auto merged = std::make_shared<Catalog>(*this);
  Merger merger(merged.get());
  for (const CatalogEntryPtr& entry : entries) merger.Merge(entry);
  if (!merger.edits().empty()) ++merged->generation_;
  if (edits != nullptr) *edits = std::move(merger.edits());
  return merged;
}

}  // namespace orrery::replication
