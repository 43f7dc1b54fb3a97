#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/fan_share.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"
#include "commands/handlers/keys/scan_cursor.h"

namespace orrery::commands {

/// One call of SCAN. Visits slots in order from the cursor, several at a time, until it has examined about
/// COUNT keys. If keys are sparse, a survey finds the slots that have any, so an almost empty keyspace takes
/// one call.
///
/// A key that exists throughout the iteration is returned at least once, because pages follow the key order
/// and the cursor leaves a slot only after its last page. A key may be returned twice. A key that is added or
/// removed during the iteration may or may not be returned.
class ScanOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start(ScanPosition position, ScanQuery query, std::optional<SlotId> only_slot = {});

 private:
  /// The most slots to visit in one call, when it is unknown which are empty.
  static constexpr size_t kVisitedMax = 4096;
  /// This database may have much larger slots than the one that was scanned last.
  static constexpr size_t kFirstRoundMax = 32;
  /// The number of slots to visit before a survey. Fewer may be empty by chance.
  static constexpr size_t kVisitedBeforeSurvey = 12;
  /// A survey costs about as much as visiting this many slots.
  static constexpr size_t kWorthASurvey = 1024;

  void NextRound();
  bool EnoughDone() const;
  bool CursorAdvanced() const;
  size_t SlotsOfFirstRound();
  size_t SlotsExpected() const;
  std::vector<SlotId> SlotsOfRound() const;
  void AskSlot(size_t index);
  void OnPage(size_t index, std::string reply);
  void OnRoundDone();
  /// False if the operation has ended with an error.
  bool TakePage(const std::string& reply, SlotId slot);
  void FinishScan();

  FanShare share_{&environment()};
  ScanPosition start_;
  ScanPosition position_;
  std::optional<SlotId> only_slot_;
  ScanQuery query_;
  SurveyQuery survey_query_;
  std::optional<KeySurvey> survey_;
  std::vector<SlotId> round_;
  std::vector<std::string> replies_;  ///< for the current round
  size_t first_round_ = 0;            ///< its number of slots
  size_t missing_ = 0;
  size_t visited_ = 0;
  uint64_t examined_ = 0;
  std::string keys_;  ///< found so far, as bulk strings
  uint64_t key_count_ = 0;
};

}  // namespace orrery::commands
