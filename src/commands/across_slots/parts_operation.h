#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// A command that sends a *part* of its keys to each of their slots. With many keys, it groups them and sends
/// them a few at a time, so that other clients get their turns.
class PartsOperation : public Operation {
 public:
  using Operation::Operation;

  /// Whether a call with these arguments may send some requests later even in a pipeline.
  static bool MayTakeRounds(Args args) {
    return args.size() > kKeysAtOnce || TotalBytes(args) > kBytesAtOnce;
  }

  void Start(const CommandCall& call);

 protected:
  static constexpr size_t kKeysAtOnce = 1024;
  static constexpr size_t kBytesAtOnce = size_t{4} << 20;

  /// Is called once the parts are known.
  virtual void BeginParts() = 0;
  /// Is asked at the end of Start, if BeginParts has been called.
  virtual bool NeedsArgumentsLater() const = 0;

  const CommandCall& call() const { return call_; }
  const std::vector<SlotPart>& parts() const { return parts_; }

  /// Expects the replies that are missing to be like those so far.
  bool has_room_for_a_part() const {
    const size_t reply_bytes = keys_answered_ == 0 ? 0 : reply_bytes_ / keys_answered_ * keys_in_flight_;
    return keys_in_flight_ < kKeysAtOnce && bytes_in_flight_ + reply_bytes <= kBytesAtOnce;
  }
  /// Lets the first parts leave as if a few replies of this size had come.
  void ExpectReplies(size_t bytes_per_key) {
    constexpr size_t kKeys = 8;
    keys_answered_ += kKeys;
    reply_bytes_ += kKeys * bytes_per_key;
  }
  /// Like Submit. The handler gets the reply.
  template <typename Handler>
  void SubmitPart(const SlotPart& part, replication::Request&& request, Handler handler) {
    const size_t bytes = request.args.bytes() - request.args[0].size();  // the call has only one name
    keys_in_flight_ += part.keys.size();
    bytes_in_flight_ += bytes;
    Submit(std::move(request), [this, &part, bytes, handler](replication::Response&& response) {
      keys_in_flight_ -= part.keys.size();
      bytes_in_flight_ -= bytes;
      keys_answered_ += part.keys.size();
      reply_bytes_ += response.reply.size();
      handler(TakeReply(std::move(response)));
    });
  }

 private:
  void Split(KeyWalk walk);
  void KeepArguments();

  CommandCall call_;
  replication::Arguments kept_args_;  ///< only if they are needed after Start
  std::optional<ViewsOfArguments> kept_views_;
  std::optional<SlotSplitter> splitter_;
  std::vector<SlotPart> parts_;
  size_t keys_in_flight_ = 0;
  size_t bytes_in_flight_ = 0;  ///< of the requests
  size_t keys_answered_ = 0;
  size_t reply_bytes_ = 0;
};

}  // namespace orrery::commands
