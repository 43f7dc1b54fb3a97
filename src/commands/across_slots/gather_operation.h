#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kGather command across slots:
/// 1. Fetch the rows of the keys in other slots.
/// 2. Run the command at the home key's slot, with those rows attached.
/// 3. If the command moved a key or element, remove exactly the fetched versions of it from the source.
///
/// Not atomic: concurrent writes to the source survive, and between steps 2 and 3 the data is visible under
/// both keys.
class GatherOperation final : public Operation {
 public:
  using Operation::Operation;

  /// A blocking move that has not waited yet passes its `place`, so that it skips keys reserved for others.
  void Start(const CommandSpec& spec, Args args, const std::vector<SlotPart>& parts,
             const std::string& place = {});

 private:
  void FetchSource(replication::Request request);
  void Run();
  void OnRun(std::string reply);
  void DropSource();
  void PlanDrop(const FetchedRows& source);

  std::vector<Fetched> fetched_;  ///< from each other slot
  SlotId source_slot_ = 0;        ///< of a move
  size_t missing_ = 0;
  replication::Request home_request_;
  replication::Request drop_request_;  ///< for step 3
  /// The keyspace notification for the source. Empty if the command moves nothing.
  std::string_view source_event_;
  bool moves_whole_key_ = false;
  /// The member that SMOVE moves. The rest of the source stays.
  std::optional<std::string> moved_element_;
  std::string reply_;
};

}  // namespace orrery::commands
