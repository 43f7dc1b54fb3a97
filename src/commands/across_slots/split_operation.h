#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kSum, kEach or kAllOk command across slots. Sends one request per slot in parallel
/// and combines the replies. A command with many keys sends them a few slots at a time, so that other clients
/// get their turns.
///
/// If the session has a reply_share, each part may reply with at least that much. A part then starts only if
/// the limit for replies has room for its share, or if no other part is in flight.
class SplitOperation final : public Operation {
 public:
  using Operation::Operation;

  /// Whether a call with these arguments may send some requests later. In a transaction, only MGET does.
  static bool MayTakeRounds(Args args) { return args.size() > kKeysAtOnce; }

  /// The reply_share with which a read starts. It lets as many parts run at once as without a share.
  static uint32_t FirstShare(size_t reply_bytes_max);
  /// If the reply says that a part has exceeded its share: the larger one for the next try.
  static std::optional<uint32_t> NextShare(std::string_view reply, size_t reply_bytes_max);

  void Start(const CommandSpec& spec, Args args, std::vector<SlotPart> parts);

 private:
  static constexpr size_t kKeysAtOnce = 1024;

  bool HasRoomForPart();
  void SubmitPart(size_t part, replication::Request&& request);
  void OnReply(size_t part, std::string reply);
  /// Combines the replies once all have arrived.
  std::string Join() const;
  std::string JoinSum() const;
  std::string JoinElements() const;

  RoutingPolicy routing_ = RoutingPolicy::kSum;
  bool writes_ = false;
  std::vector<SlotPart> parts_;
  std::vector<std::string> replies_;        ///< by part
  std::list<replication::Request> unsent_;  ///< of the last parts
  size_t key_count_ = 0;
  size_t keys_in_flight_ = 0;
  size_t parts_in_flight_ = 0;
  uint32_t share_ = 0;  ///< of each part
  size_t reply_bytes_ = 0;
  size_t missing_ = 0;
};

/// The error of the part with the earliest key, or nullptr.
const std::string* FirstError(const std::vector<std::string>& replies);

/// The integer of a ":n" reply; nullopt for anything else.
std::optional<int64_t> IntegerOfReply(std::string_view reply);

}  // namespace orrery::commands
