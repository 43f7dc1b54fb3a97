#include "replication/replica/row_listener.h"

#include <gtest/gtest.h>

#include <string>

namespace orrery::replication {
namespace {

template <int kNumber>
struct NotingListener final : RowListener {
  void OnRowChange(const storage::ObservedChange&) override { heard += "change "; }
  void OnElementsRemoved(SlotId, std::string_view) override { heard += "elements "; }
  void OnValueReplaced(SlotId, std::string_view) override { heard += "value "; }
  void OnFlush(SlotId) override { heard += "flush "; }

  std::string heard;
};

struct NotingTables final : storage::RowObserver {
  Status OnRowChange(const storage::ObservedChange&, storage::RowStore*) override {
    heard += "change ";
    return Status::Corruption("bad entry");
  }
  Result<std::optional<storage::RowTotals>> OnElementsRemoved(SlotId, std::string_view, storage::RowTag,
                                                              storage::RowStore*) override {
    heard += "elements ";
    return std::optional(storage::RowTotals{3, 4});
  }
  void OnValueReplaced(SlotId, std::string_view) override { heard += "value "; }
  void OnFlush(SlotId) override { heard += "flush "; }
  void BeginEvent() override { heard += "begin "; }
  void EndEvent(storage::RowStore*) override { heard += "end "; }
  void OnSlotErased(SlotId) override { heard += "erased "; }

  std::string heard;
};

TEST(RowBroadcastTest, EveryListenerAndTheTablesHearEveryChange) {
  NotingTables tables;
  NotingListener<1> first;
  NotingListener<2> second;
  RowBroadcast broadcast(&tables, &first, &second);
  const causality::Row row;
  broadcast.BeginEvent();
  EXPECT_FALSE(broadcast.OnRowChange({1, "row", row, row}, nullptr).ok());
  broadcast.EndEvent(nullptr);
  EXPECT_EQ(*broadcast.OnElementsRemoved(1, "key", storage::RowTag::kHash, nullptr),
            (storage::RowTotals{3, 4}));
  broadcast.OnValueReplaced(1, "row");
  broadcast.OnFlush(1);
  broadcast.OnSlotErased(1);
  EXPECT_EQ(first.heard, "change elements value flush ");
  EXPECT_EQ(second.heard, first.heard);
  EXPECT_EQ(tables.heard, "begin change end elements value flush erased ");
}

}  // namespace
}  // namespace orrery::replication
