#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/fetching_operation.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/source_plan.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kGather command across slots:
/// 1. Fetch the rows that it needs from other slots. An intersection or a difference first counts the
///    elements of its sources, and then follows a SourcePlan. A count with a LIMIT first tries samples.
/// 2. Run the command in its home slot, with those rows attached.
/// 3. If the command moved a key or element, remove exactly the fetched versions of it from the source.
///
/// Outside a transaction, concurrent writes to the source survive, and between steps 2 and 3 the data is
/// visible under both keys. A transaction of this command alone takes these steps at once, and aborts if
/// nothing has moved.
class GatherOperation final : public FetchingOperation {
 public:
  using FetchingOperation::FetchingOperation;

  /// A blocking move that has not waited yet passes its `place`, so that it skips keys reserved for others.
  void Start(const CommandSpec& spec, Args args, std::vector<SlotPart> parts, const std::string& place = {});

 private:
  using Requests = std::vector<replication::Request>;

  std::string_view KeyAt(size_t key) const { return home_request_.args[positions_[key]]; }
  std::string_view SourceAt(size_t source) const { return KeyAt(first_source_ + source); }
  SlotId home() const { return home_request_.slot; }

  replication::Request FetchOfMove(const CommandSpec& spec, Args args, const std::string& place);
  Requests FetchesOfWholeKeys() const;
  /// Fills fetched_ and calls `next`, or finishes with an error.
  void FetchEach(Requests requests, void (GatherOperation::*next)());
  void FetchOne(replication::Request request, void (GatherOperation::*next)());
  void AttachFetched();
  void OnRangeFetched();

  // gather_sources.cpp
  void CountSources();
  void OnCounted();
  void FetchSources();
  void LookUpMembersOfBase();
  void RunOnSample();

  void Run();
  void OnRun(std::string reply);
  void DropSource();
  void RunAndDropAtOnce();
  void OnRunAndDropped();
  void PlanDrop(const FetchedRows& source);

  std::vector<size_t> positions_;  ///< of the keys, in the arguments
  std::vector<SlotPart> parts_;
  replication::Request home_request_;
  size_t missing_ = 0;                ///< replies of this round
  Requests requests_;                 ///< the fetches of this round
  std::vector<FetchedRows> fetched_;  ///< in this round

  Combination combination_ = Combination::kNone;
  uint64_t limit_ = 0;                      ///< where a count stops; 0 if it does not
  size_t first_source_ = 0;                 ///< 1 if the first key is the destination
  std::vector<std::string> count_replies_;  ///< by part
  std::vector<CountedKey> sources_;
  SourcePlan plan_;

  std::optional<replication::Request> drop_request_;  ///< for step 3, if there is something to move
  std::optional<std::string> drop_reply_;
  /// The keyspace notification for the source. Empty if the command moves nothing.
  std::string_view source_event_;
  bool moves_whole_key_ = false;
  /// The member that SMOVE moves. The rest of the source stays.
  std::optional<std::string> moved_element_;
  std::string reply_;
};

}  // namespace orrery::commands
