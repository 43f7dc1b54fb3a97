#include "orrery/replication/catalog.h"

#include <gtest/gtest.h>

#include <set>

#include "orrery/runtime/random.h"
#include "replication/catalog/catalog_format.h"
#include "storage/memory_database.h"

namespace orrery::replication {
namespace {

CatalogPtr Changed(const Catalog& catalog, std::vector<CatalogChange> changes) {
  return catalog.Merge(catalog.Stamp(std::move(changes), NodeId{1}, 1000));
}

std::string Listing(const Catalog& catalog, std::string_view prefix = "") {
  std::string text;
  for (const auto& entry : catalog.List(prefix)) text += entry->name + "=" + entry->value + " ";
  return text;
}

TEST(CatalogTest, AppliesStepsInOrderAndLeavesOldSnapshotsAlone) {
  const auto before = Changed({}, {CatalogChange::Put("f/b", "1"), CatalogChange::Put("f/a", "2"),
                                   CatalogChange::Put("g", "3"), CatalogChange::Put("f", "4")});
  const auto after = Changed(*before, {CatalogChange::Put("f/c", "5"), CatalogChange::DeletePrefix("f/"),
                                       CatalogChange::Put("f/", "6"), CatalogChange::Delete("g")});
  EXPECT_EQ(Listing(*before, "f/"), "f/a=2 f/b=1 ");
  EXPECT_EQ(Listing(*after), "f=4 f/=6 ");
  EXPECT_NE(before->Find("g"), nullptr);
  EXPECT_EQ(after->Find("g"), nullptr);
  EXPECT_GT(after->generation(), before->generation());
  EXPECT_EQ(after->Merge(before->AllEntries())->generation(), after->generation());
}

TEST(CatalogTest, EditsSinceAnotherCatalogAreThoseOfItsList) {
  const auto before = Changed({}, {CatalogChange::Put("f/same", "1"), CatalogChange::Put("f/changed", "2"),
                                   CatalogChange::Put("f/deleted", "3")});
  const auto after =
      Changed(*before, {CatalogChange::Put("f/changed", "4"), CatalogChange::Delete("f/deleted"),
                        CatalogChange::Put("f/new", "5"), CatalogChange::Put("g", "6")});
  std::multiset<std::string> edits;
  for (const auto& [entry, added] : after->EditsSince(*before, "f/"))
    edits.insert((added ? "+" : "-") + entry->value);
  EXPECT_EQ(edits, (std::multiset<std::string>{"-2", "+4", "-3", "+5"}));
  EXPECT_TRUE(Catalog().Merge(after->AllEntries())->EditsSince(*after, "").empty());
}

// Few names and versions, so that prefixes nest and versions tie.
CatalogEntryPtr RandomCatalogEntry(runtime::Random* random) {
  CatalogChange change;
  change.kind = static_cast<CatalogChange::Kind>(1 + random->Below(3));
  for (uint64_t n = random->Below(4); n > 0; --n) change.name += "ab"[random->Below(2)];
  if (change.kind == CatalogChange::Kind::kPut) change.value = std::to_string(random->Below(9));
  return MakeCatalogEntry(change, {random->Below(5), NodeId{1 + random->Below(2)}});
}

TEST(CatalogTest, AnyOrderGivesTheSameCatalogInMemoryAndOnDisk) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    runtime::SeededRandom random(seed);
    CatalogEntries entries(20);
    for (auto& entry : entries) entry = RandomCatalogEntry(&random);
    std::vector<Catalog::Edit> edits;
    const CatalogPtr expected = Catalog().Merge(entries, &edits);
    storage::MemoryDatabase database;
    const auto store = database.OpenShard();
    SaveCatalogEdits(edits, store.get());
    for (size_t i = 1; i < entries.size(); ++i) std::swap(entries[i], entries[random.Below(i + 1)]);
    for (const CatalogPtr& other :
         {Catalog().Merge(entries), expected->Merge(entries), *LoadCatalog(*store)}) {
      ASSERT_EQ(Listing(*other), Listing(*expected));
      ASSERT_EQ(other->digest(), expected->digest());
      ASSERT_EQ(other->bytes(), expected->bytes());
    }
  }
}

TEST(CatalogTest, ReportsADamagedEntryOnDisk) {
  storage::MemoryDatabase database;
  const auto store = database.OpenShard();
  store->Put(storage::Table::kNode, "catalog/nx", "\x01short");
  EXPECT_EQ(LoadCatalog(*store).status().code(), StatusCode::kCorruption);
}

}  // namespace
}  // namespace orrery::replication
