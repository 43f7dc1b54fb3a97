#include "replication/catalog/catalog_format.h"

#include "orrery/base/hash.h"

namespace orrery::replication {
namespace {

constexpr std::string_view kCatalogKeyPrefix = "catalog/";
constexpr size_t kCatalogEntryBytesMin = 23;
// Peers may not send later times, so that counting on from any accepted time cannot overflow.
constexpr causality::HybridTime kCatalogTimeMax = uint64_t{1} << 63;

std::string CatalogKeyOf(const CatalogEntry& entry) {
  const char space = entry.kind == CatalogChange::Kind::kDeletePrefix ? 'p' : 'n';
  return std::string(kCatalogKeyPrefix) + space + entry.name;
}

std::string CatalogEntryBytes(const CatalogEntry& entry) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutU8(static_cast<uint8_t>(entry.kind));
  out.PutU64(entry.version.time);
  out.PutU64(entry.version.node.value);
  out.PutU32(entry.version.step);
  out.PutBytes(entry.name);
  out.PutBytes(entry.value);
  return bytes;
}

CatalogEntryPtr DecodeCatalogEntry(Decoder* in) {
  using Kind = CatalogChange::Kind;
  CatalogChange change;
  change.kind = static_cast<Kind>(in->GetU8());
  const CatalogVersion version{in->GetU64(), NodeId{in->GetU64()}, in->GetU32()};
  change.name = in->GetBytes();
  change.value = in->GetBytes();
  const bool is_deletion = change.kind == Kind::kDelete || change.kind == Kind::kDeletePrefix;
  if (is_deletion ? !change.value.empty() : change.kind != Kind::kPut) in->Fail();
  return MakeCatalogEntry(std::move(change), version);
}

}  // namespace

CatalogEntryPtr MakeCatalogEntry(CatalogChange change, CatalogVersion version) {
  CatalogEntry entry{std::move(change), version, 0};
  entry.hash = Hash64(CatalogEntryBytes(entry));
  return std::make_shared<const CatalogEntry>(std::move(entry));
}

void EncodeCatalogEntries(const CatalogEntries& entries, Encoder* out) {
  out->PutVarint(entries.size());
  for (const CatalogEntryPtr& entry : entries) out->PutRaw(CatalogEntryBytes(*entry));
}

CatalogEntries DecodeCatalogEntries(Decoder* in) {
  CatalogEntries entries;
  const uint64_t count = in->GetCount(kCatalogEntryBytesMin);
  for (uint64_t i = 0; i < count && in->ok(); ++i) {
    entries.push_back(DecodeCatalogEntry(in));
    if (entries.back()->version.time > kCatalogTimeMax) in->Fail();
  }
  return entries;
}

Result<CatalogPtr> LoadCatalog(const storage::RowStore& store) {
  CatalogEntries entries;
  const auto cursor = store.Scan(storage::Table::kNode, kCatalogKeyPrefix);
  for (; cursor->Valid(); cursor->Next()) {
    Decoder in(cursor->value());
    entries.push_back(DecodeCatalogEntry(&in));
    if (!in.done()) return Status::Corruption("a catalog entry does not decode");
  }
  if (Status s = cursor->status(); !s.ok()) return s;
  return Catalog().Merge(entries);
}

void SaveCatalogEdits(const std::vector<Catalog::Edit>& edits, storage::RowStore* store) {
  for (const auto& [entry, added] : edits) {
    if (added) {
      store->PutOwned(storage::Table::kNode, CatalogKeyOf(*entry), CatalogEntryBytes(*entry));
    } else {
      store->Delete(storage::Table::kNode, CatalogKeyOf(*entry));
    }
  }
}

}  // namespace orrery::replication
