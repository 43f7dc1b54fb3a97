#include "types/test_slot.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/check.h"
#include "orrery/storage/row_key.h"
#include "storage/take_event.h"

namespace orrery::types {

using causality::Event;
using causality::Row;
using storage::Table;

// Forwards to the test's observer, if there is one.
class TestSlot::Observer final : public storage::RowObserver {
 public:
  Status OnRowChange(const storage::ObservedChange& change, storage::RowStore* store) override {
    return to == nullptr ? Status::Ok() : to->OnRowChange(change, store);
  }
  void BeginEvent() override {
    if (to != nullptr) to->BeginEvent();
  }
  void EndEvent(storage::RowStore* store) override {
    if (to != nullptr) to->EndEvent(store);
  }
  Result<std::optional<storage::RowTotals>> OnElementsRemoved(SlotId slot, std::string_view key_prefix,
                                                              storage::RowTag tag,
                                                              storage::RowStore* store) override {
    if (to == nullptr) return std::optional<storage::RowTotals>();
    return to->OnElementsRemoved(slot, key_prefix, tag, store);
  }
  storage::DeferredEntries* deferred() override { return to == nullptr ? nullptr : to->deferred(); }
  void OnSlotErased(SlotId slot) override {
    if (to != nullptr) to->OnSlotErased(slot);
  }
  bool IsKnownAbsent(SlotId slot, std::string_view row_key, const storage::RowStore& store) const override {
    return to != nullptr && to->IsKnownAbsent(slot, row_key, store);
  }
  bool IsSlowUntilIndexed(std::string_view row_key) const override {
    return to != nullptr && to->IsSlowUntilIndexed(row_key);
  }
  std::optional<uint64_t> CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store) const override {
    return to == nullptr ? std::nullopt : to->CountKeys(slot, db, store);
  }
  Result<std::optional<storage::ExpectedRows>> RowsOfWalk(SlotId slot, std::string_view prefix,
                                                          std::string_view from,
                                                          const storage::RowStore& store) const override {
    if (to == nullptr) return std::optional<storage::ExpectedRows>();
    return to->RowsOfWalk(slot, prefix, from, store);
  }

  storage::RowObserver* to = nullptr;
};

TestSlot::TestSlot(uint64_t node, SlotId slot)
    : slot_(slot),
      actor_{NodeId{node}, 100 + node},
      store_(database_.OpenShard()),
      observer_(std::make_unique<Observer>()),
      replica_(std::make_unique<replication::SlotReplica>(slot, store_.get(), observer_.get())) {}

TestSlot::~TestSlot() = default;

void TestSlot::set_observer(storage::RowObserver* observer) {
  observer_->to = observer;
}

std::optional<Event> TestSlot::Run(const Command& command) {
  hlc_ = std::max(hlc_ + 1, now_ms_ << causality::kLogicalBits);
  const causality::Dot dot{actor_, clock().Get(actor_) + 1};
  storage::Transaction transaction(*store_, {.slot = slot_,
                                             .clock = &clock(),
                                             .dot = dot,
                                             .hlc = hlc_,
                                             .now_ms = now_ms_,
                                             .birth_floor = birth_floor_,
                                             .slot_has_collections = replica_->collection_rows() > 0,
                                             .folding = folding_,
                                             .observer = observer_.get(),
                                             .wanted_key_events = wanted_key_events_,
                                             .feature_level = feature_level_,
                                             .is_only_copy = is_only_copy_,
                                             .unshelved_rows = unshelved_rows_,
                                             .chunk_sizes = &chunk_sizes_,
                                             .command_bytes_max = command_bytes_max_,
                                             .kept_bytes_max = unshelved_rows_ == 0 ? 0 : SIZE_MAX});
  command(transaction);
  if (!Accept(transaction.status())) return std::nullopt;
  std::optional<Event> event;
  if (transaction.changed()) event = storage::TakeEvent(&transaction);
  key_events_ = std::move(transaction.key_events());
  if (event) Apply(*event);
  return event;
}

void TestSlot::Apply(const Event& event) {
  if (clock().Covers(event.dot)) return;
  hlc_ = std::max(hlc_, event.hlc);
  ORRERY_CHECK(replica_->Classify(event.dot) == replication::SlotReplica::Fit::kNext);
  Accept(replica_->Apply(event, causality::MakeEventPtr(event)));
}

// Only a disk that the test has damaged, or a limit that it has set, may cause an error.
bool TestSlot::Accept(const Status& status) {
  if (status.ok()) return true;
  if (status.code() == StatusCode::kRefused && command_bytes_max_ != SIZE_MAX) return false;
  ORRERY_CHECK(database_.was_damaged() && status.code() == StatusCode::kCorruption);
  has_found_damage_ = true;
  return false;
}

causality::Row TestSlot::Row(std::string_view row_key) const {
  const auto bytes = store_->Get(Table::kRows, storage::WithSlot(slot_, row_key));
  ORRERY_CHECK(bytes.ok());
  causality::Row row;
  if (*bytes) ORRERY_CHECK(causality::DecodeRow(**bytes, &row));
  return row;
}

std::string TestSlot::Dump(Table table) const {
  std::string dump;
  Encoder out(&dump);
  for (auto cursor = store_->Scan(table, ""); cursor->Valid(); cursor->Next()) {
    out.PutBytes(cursor->key());
    out.PutBytes(cursor->value());
  }
  return dump;
}

}  // namespace orrery::types
