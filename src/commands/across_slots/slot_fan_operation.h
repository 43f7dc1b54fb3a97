#pragma once

#include <memory>
#include <string>
#include <vector>

#include "commands/across_slots/fan_share.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"

namespace orrery::commands {

/// Visits a list of slots with bounded parallelism, to limit the load on routers and memory. After an error
/// it starts no more visits, waits for those in flight, and replies with the error of the lowest slot.
class SlotFanOperation : public Operation {
 public:
  using Operation::Operation;

 protected:
  void VisitAll(std::vector<SlotId> slots, size_t at_once = FanShare::kRequestsMax);
  /// Sends the slot's request. Calls SlotDone or SlotFailed once, later.
  virtual void Visit(SlotId slot) = 0;
  void SlotDone(SlotId slot);
  void SlotFailed(SlotId slot, std::string error);
  /// Records that a slot may have changed. Any error then means that the outcome is unknown.
  void NoteWrite() { has_written_ = true; }
  void SetAtOnce(size_t slots) { at_once_ = slots; }
  /// Starts no more visits.
  void SkipRest() { next_ = slots_.size(); }
  /// Called when all slots have succeeded. Must finish the operation.
  virtual void AllDone() = 0;

 private:
  void Continue();

  FanShare share_{&environment()};
  std::vector<SlotId> slots_;
  size_t next_ = 0;
  size_t at_once_ = 0;
  size_t in_flight_ = 0;
  bool has_written_ = false;
  uint32_t failed_slot_ = kSlotCount;
  std::string error_;
};

/// Scans its slots page by page, and replies with the keys (KEYS) or their number (DBSIZE). Most slots can
/// tell their number at once.
class WalkOperation final : public SlotFanOperation {
 public:
  enum class Answer : uint8_t { kKeys, kCount };

  using SlotFanOperation::SlotFanOperation;

  struct Plan {
    std::vector<SlotId> slots;
    ScanQuery query;
    Answer answer = Answer::kKeys;
    uint64_t counted_before = 0;            ///< added to the count
    uint64_t keys_max = uint64_t{1} << 62;  ///< applies to kKeys
  };
  void Start(Plan plan);

 protected:
  void Visit(SlotId slot) override { Ask(slot, 0); }
  void AllDone() override;

 private:
  void Ask(SlotId slot, uint64_t order);
  void OnPage(SlotId slot, const std::string& reply);
  void TakeKeys(const ScanPage& page);

  Plan plan_;
  std::string keys_;
  uint64_t key_count_ = 0;
};

/// FLUSHDB and FLUSHALL. The reply also waits for older flushes of the same database, on any node. The client
/// of such a flush may have given up, and must not lose what it writes after ours.
class FlushOperation final : public SlotFanOperation {
 public:
  using SlotFanOperation::SlotFanOperation;

  void Start(bool all_databases);

 protected:
  void Visit(SlotId slot) override;
  void AllDone() override;

 private:
  SurveyQuery Query();
  void NoteOlderFlush(const KeySurvey& survey);
  void AwaitSlices(SlotId slot, uint64_t begun_ms);
  void OnFlushed(SlotId slot, uint64_t begun_ms);

  std::shared_ptr<const RunningFlush> running_;
  causality::HybridTime begun_ = 0;
  size_t least_at_once_ = 0;
  size_t more_at_once_ = 0;
  bool has_older_flush_ = false;
  bool all_databases_ = false;
  bool awaits_slices_ = false;
};

/// The slots of a survey that may have keys, in order.
std::vector<SlotId> SlotsWithKeys(const KeySurvey& survey);

}  // namespace orrery::commands
