#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/slot_clock.h"
#include "orrery/replication/request.h"
#include "replication/protocol/step.h"

namespace orrery::simulation {

/// What a command saw and did: the slot clock on which its reply is based, and the dot of the event that it
/// made (counter 0: none).
struct Execution {
  uint64_t op = 0;
  SlotId slot = 0;
  causality::SlotClock before;
  causality::Dot made;
  size_t placements = 0;  ///< the slot's number of placements, as far as the coordinator knew
  /// Set if the command ran in a hold. Then `op` is the number of a TracedAttempt, and `made` becomes an
  /// event only if that commits.
  std::optional<replication::AttemptId> holder;
  causality::HybridTime hlc = 0;  ///< of the event
  bool has_changed_rows = false;  ///< itself, and not an earlier command of its hold
  size_t node = 0;                ///< that has run it
};

/// Stands before a loop's real executor, and tells an observer about every execution. It also runs four
/// simple commands on elements, each stored in a row of its own, as collections do:
///
///   ESET k element v | EREM k element | ECLEAR k (removes all elements, as a scope) | EGET k element
///
/// Each client request carries its operation number in an attached row that no command reads.
class SimExecutor final : public replication::CommandExecutor {
 public:
  using Observer = std::function<void(const Execution&)>;
  SimExecutor(replication::CommandExecutor* real, Observer observer)
      : real_(*real), observer_(std::move(observer)) {}

  void Execute(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  bool TryRead(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  bool NotesUses() const override { return real_.NotesUses(); }
  void GuessMisses(const replication::Request& request, bool slot_has_collections,
                   const storage::RowStore& store, std::vector<storage::DiskRead>* reads) const override {
    real_.GuessMisses(request, slot_has_collections, store, reads);
  }
  bool MayComputeLong(const replication::Request& request) const override {
    return real_.MayComputeLong(request);
  }
  bool IsFast(const replication::Request& request) const override { return real_.IsFast(request); }
  replication::Awaited AwaitedBy(const replication::Request& request, size_t arg) const override {
    return real_.AwaitedBy(request, arg);
  }

 private:
  void Report(const replication::Request& request, const storage::Transaction& transaction,
              bool has_changed_rows);

  replication::CommandExecutor& real_;
  Observer observer_;
};

bool IsElementCommand(std::string_view command);
/// REQUIRES: IsElementCommand(command).
replication::Traits TraitsOfElementCommand(std::string_view command);

/// Marks the tag of an attempt.
inline constexpr uint64_t kAttemptTag = uint64_t{1} << 62;
/// Stores the operation's number in the request. 0 means that the request does not come from a client.
void TagRequest(uint64_t op, replication::Request* request);
uint64_t TagOf(const replication::Request& request);

}  // namespace orrery::simulation
