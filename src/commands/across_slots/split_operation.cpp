#include "commands/across_slots/split_operation.h"

#include <algorithm>
#include <optional>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "orrery/base/reply_line.h"
#include "orrery/resp/numbers.h"
#include "orrery/resp/reply_scanner.h"

namespace orrery::commands {

const std::string* FirstError(const std::vector<std::string>& replies) {
  const auto it =
      std::find_if(replies.begin(), replies.end(), [](const std::string& r) { return IsError(r); });
  return it == replies.end() ? nullptr : &*it;
}

std::optional<int64_t> IntegerOfReply(std::string_view reply) {
  if (!reply.starts_with(':') || !reply.ends_with("\r\n")) return std::nullopt;
  return resp::ParseInteger(ReplyLine(reply));
}

uint32_t SplitOperation::FirstShare(size_t reply_bytes_max) {
  return static_cast<uint32_t>(std::max<size_t>(reply_bytes_max / kKeysAtOnce, 1));
}

std::optional<uint32_t> SplitOperation::NextShare(std::string_view reply, size_t reply_bytes_max) {
  constexpr uint64_t kGrowth = 4;
  const std::optional<uint64_t> exceeded = replication::LimitOfTooLargeReply(reply);
  if (!exceeded || *exceeded >= reply_bytes_max) return std::nullopt;
  return static_cast<uint32_t>(std::min<uint64_t>(*exceeded * kGrowth, reply_bytes_max));
}

void SplitOperation::Start(const CommandSpec& spec, Args args, std::vector<SlotPart> parts) {
  routing_ = spec.routing;
  writes_ = (spec.flags & kWrite) != 0;
  parts_ = std::move(parts);
  replies_.resize(parts_.size());
  missing_ = parts_.size();
  key_count_ = KeyWalk(spec.keys, args.size()).count();
  if (session().reply_share != 0)
    share_ =
        std::max(session().reply_share, static_cast<uint32_t>(environment().reply_bytes_max / parts_.size()));
  const bool takes_one_round = environment().is_in_transaction && routing_ != RoutingPolicy::kEach;
  for (size_t i = 0; i < parts_.size(); ++i) {
    replication::Request request = NewRequest(parts_[i].slot);
    request.reply_share = share_;
    request.args = PartArguments(spec.keys, args, parts_[i]);
    request.traits = TraitsOf(spec, request.args);
    if (HasRoomForPart() || takes_one_round) {
      SubmitPart(i, std::move(request));
    } else {
      unsent_.push_back(std::move(request));
    }
  }
}

bool SplitOperation::HasRoomForPart() {
  const bool fits = reply_bytes_ + (parts_in_flight_ + 1) * share_ <= environment().reply_bytes_max;
  return parts_in_flight_ == 0 || (fits && keys_in_flight_ < kKeysAtOnce);
}

void SplitOperation::SubmitPart(size_t part, replication::Request&& request) {
  ++parts_in_flight_;
  keys_in_flight_ += parts_[part].keys.size();
  Submit(std::move(request),
         [this, part](replication::Response&& response) { OnReply(part, TakeReply(std::move(response))); });
}

void SplitOperation::OnReply(size_t part, std::string reply) {
  --parts_in_flight_;
  keys_in_flight_ -= parts_[part].keys.size();
  reply_bytes_ += reply.size();
  if (reply_bytes_ > environment().reply_bytes_max) {
    replication::ReplyTooLarge(environment().reply_bytes_max).reply.swap(reply);  // frees the memory
    // A transaction must not go on while it has steps under way.
    if (!writes_ && !environment().is_in_transaction) {
      replies_.clear();
      return Finish(std::move(reply));
    }
  }
  // After an error, the rest of a read is of no use. The rest of a write leaves at once, so that the client
  // does not wait for one time-out after the other.
  if (IsError(reply) && !writes_) missing_ -= std::exchange(unsent_, {}).size();
  for (; !unsent_.empty() && (HasRoomForPart() || IsError(reply)); unsent_.pop_front())
    SubmitPart(parts_.size() - unsent_.size(), std::move(unsent_.front()));
  replies_[part] = std::move(reply);
  if (--missing_ > 0) return;
  Finish(writes_ ? ReplyOfWrites(Join(), replies_) : Join());
}

std::string SplitOperation::Join() const {
  if (const std::string* error = FirstError(replies_)) return *error;
  switch (routing_) {
    case RoutingPolicy::kSum:
      return JoinSum();
    case RoutingPolicy::kEach:
      return JoinElements();
    default:
      return replies_.front();
  }
}

std::string SplitOperation::JoinSum() const {
  int64_t sum = 0;
  for (const std::string& reply : replies_) {
    const auto number = IntegerOfReply(reply);
    if (!number) return std::string(kMalformedReply);
    sum += *number;
  }
  std::string joined;
  resp::ReplyWriter(&joined).Integer(sum);
  return joined;
}

std::string SplitOperation::JoinElements() const {
  std::vector<std::string_view> elements(key_count_);
  size_t bytes = 0;
  for (size_t i = 0; i < parts_.size(); ++i) {
    bytes += replies_[i].size();
    // Most slots have only one of the keys.
    if (constexpr std::string_view kOne = "*1\r\n";
        parts_[i].keys.size() == 1 && replies_[i].starts_with(kOne)) {
      elements[parts_[i].keys[0]] = std::string_view(replies_[i]).substr(kOne.size());
      continue;
    }
    resp::ElementWalker walker(replies_[i]);
    if (!walker.is_aggregate() || walker.count() != parts_[i].keys.size())
      return std::string(kMalformedReply);
    for (uint32_t key : parts_[i].keys) {
      const auto element = walker.Next();
      if (!element) return std::string(kMalformedReply);
      elements[key] = *element;
    }
  }
  std::string joined;
  joined.reserve(bytes);
  resp::ReplyWriter writer(&joined);
  writer.Array(elements.size());
  for (std::string_view element : elements) writer.Raw(element);
  return joined;
}

}  // namespace orrery::commands
