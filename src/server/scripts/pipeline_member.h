#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/resp/reply_scanner.h"
#include "server/ports/command_runner.h"
#include "server/session/key_slots.h"

namespace orrery::server {

/// What waits or runs in a BatchPipeline.
struct PipelineMember {
  enum class Kind : uint8_t {
    kScript,
    kExec,
    kTransaction,  ///< one command that runs alone, such as MSET
    kCommand,      ///< one command that needs no order with other such commands
    kAddition,     ///< the same, but it waits for earlier ones (AdditionOrder)
  };
  /// When it can touch only the slots that it declares, and need not keep its order with other slots.
  enum class Confined : uint8_t { kNever, kIfOneSlot, kIfFewSlots };

  /// For one batch. A longer one would keep other clients from its slots for too long.
  static constexpr size_t kSharedMembersMax = 32;
  static constexpr size_t kSharedBytesMax = size_t{256} << 10;

  /// convoys: whether it may be part of one, unless it is large.
  PipelineMember(Kind its_kind, std::vector<commands::Statement> its_statements, Confined confined,
                 bool convoys, CommandRunner::Done its_done);

  bool is_batch() const { return kind == Kind::kScript || kind == Kind::kExec; }
  bool is_plain() const { return kind >= Kind::kCommand; }
  bool is_large() const { return bytes > kSharedBytesMax; }
  bool may_share() const { return !is_large() && !must_run_alone; }
  bool MayWrite() const;
  bool SharesASlotWith(const PipelineMember& other) const;
  /// Whether a batch with both needs hardly more slots than each of them.
  bool BelongsWith(const PipelineMember& other) const;
  /// Whether one of the others may write in its slots.
  bool IsWrittenBy(std::span<const PipelineMember> others) const;
  /// Whether it may run again although it may have been applied, together with these later members.
  bool MayRepeatBefore(std::span<const PipelineMember> later) const;
  /// Takes its part of the reply to a batch of several members.
  std::string TakeReply(resp::ElementWalker* elements) const;

  Kind kind;
  std::vector<commands::Statement> statements;
  CommandRunner::Done done;
  size_t bytes;                 ///< of its arguments
  SlotList slots = {};          ///< that it declares, sorted and distinct; empty if it is large
  bool must_run_alone = false;  ///< after a failure
  bool is_confined = false;
  bool takes_rounds = false;  ///< it is a script, or a command that waits for replies before its last request
  /// The slot from which it moves an element to another. That slot should become the anchor.
  std::optional<SlotId> source = {};
  bool may_join_convoy;
  uint64_t number = 0;      ///< in the order of arrival
  std::string answer = {};  ///< its reply, if it must not start
  std::string doubt = {};   ///< replaces any other error, because an earlier run may have been applied
};

/// The members' batch has failed with this error, but may have been applied. Gives an `answer` to each that
/// must not run again. reply_if_applied: see BatchFailure.
void DecideInDoubt(std::span<PipelineMember> members, const std::string& error,
                   std::string_view reply_if_applied);

}  // namespace orrery::server
