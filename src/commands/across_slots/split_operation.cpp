#include "commands/across_slots/split_operation.h"

#include <algorithm>
#include <optional>
#include <utility>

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

void SplitOperation::Start(const CommandCall& call) {
  call_ = call;
  writes_ = (call.spec->flags & kWrite) != 0;
  const KeyWalk walk(call.spec->keys, call.args.size());
  if (call.spec->routing == RoutingPolicy::kEach) elements_.resize(walk.count());
  splitter_.emplace(walk.count());
  Split(walk);
  const bool may_send_later = splitter_ || window_.has_unsent() || window_.has_shares();
  may_send_later ? KeepArguments() : void(call_.args = {});
}

// A transaction relies on this: see Attempt::SubmitLast.
bool SplitOperation::SendsAllAtOnce() {
  return environment().is_in_transaction && call_.spec->routing != RoutingPolicy::kEach;
}

void SplitOperation::KeepArguments() {
  if (call_.saved == nullptr) kept_args_.Assign(call_.args, call_.shared);
  call_.args = kept_views_.emplace(call_.saved != nullptr ? *call_.saved : kept_args_);
}

void SplitOperation::Split(KeyWalk walk) {
  constexpr size_t kKeysPerTurn = 16 * kKeysAtOnce;
  for (size_t keys = 0; walk.valid(); walk.Next(), ++keys) {
    if (keys == kKeysPerTurn && !SendsAllAtOnce()) return InNextTurn([this, walk] { Split(walk); });
    splitter_->Add(call_.args[walk.position()]);
  }
  parts_ = splitter_->TakeParts();
  splitter_.reset();
  BeginParts();
}

void SplitOperation::BeginParts() {
  using enum PartWindow::Repeats;
  const bool may_repeat = call_.spec->routing == RoutingPolicy::kEach && !session().is_pipelined;
  replies_.resize(parts_.size());
  window_ = PartWindow(parts_.size(), environment().reply_bytes_max, may_repeat ? kAllowed : kNever);
  SubmitParts(SendsAllAtOnce());
}

void SplitOperation::SubmitParts(bool all) {
  while (all || keys_in_flight_ < kKeysAtOnce) {
    const auto next = window_.TakeNext();
    if (!next) return;
    const SlotPart& part = parts_[next->index];
    replication::Request request = NewRequest(part.slot);
    request.reply_share = next->share;
    request.args = PartArguments(call_.spec->keys, call_.args, part, call_.shared);
    request.traits = TraitsOf(*call_.spec, request.args);
    keys_in_flight_ += part.keys.size();
    Submit(std::move(request), [this, sent = *next](replication::Response&& response) {
      OnReply(sent, TakeReply(std::move(response)));
    });
  }
}

void SplitOperation::OnReply(PartWindow::Part part, std::string reply) {
  keys_in_flight_ -= parts_[part.index].keys.size();
  const bool is_answered = window_.OnReply(part, reply);
  if (gathering_.gives_way()) return GiveWay();
  if (!is_answered) return SubmitParts(/*all=*/false);
  if (window_.is_over_limit()) {
    replication::ReplyTooLarge(environment().reply_bytes_max).reply.swap(reply);  // frees the memory
    // A transaction must not go on while it has steps under way.
    if (!writes_ && (!environment().is_in_transaction || window_.in_flight() == 0))
      return End(std::move(reply));
  }
  gathering_.Add(reply.size());
  if (window_.has_shares() && gathering_.GiveWayIfCrowded()) return GiveWay();
  std::string& kept = replies_[part.index] = std::move(reply);
  if (!elements_.empty() && !IsError(kept) && !FindElements(part.index)) kept = kMalformedReply;
  // After an error, the rest of a read is of no use. The rest of a write leaves at once, so that the client
  // does not wait for one time-out after the other.
  const bool has_failed = IsError(kept);
  if (has_failed && !writes_) window_.SkipRest();
  SubmitParts(/*all=*/has_failed);
  if (window_.in_flight() == 0) Join();
}

void SplitOperation::GiveWay() {
  replies_.clear();
  if (window_.in_flight() == 0) gathering_.AwaitTurn([this, alive = shared_from_this()] { BeginParts(); });
}

// Returns false if the part's reply is malformed.
bool SplitOperation::FindElements(size_t part) {
  const std::string_view reply = replies_[part];
  const auto& keys = parts_[part].keys;
  // Most slots have only one of the keys.
  if (constexpr std::string_view kOne = "*1\r\n"; keys.size() == 1 && reply.starts_with(kOne)) {
    elements_[keys[0]] = reply.substr(kOne.size());
    return true;
  }
  resp::ElementWalker walker(reply);
  if (!walker.is_aggregate() || walker.count() != keys.size()) return false;
  for (const uint32_t key : keys) {
    const auto element = walker.Next();
    if (!element) return false;
    elements_[key] = *element;
  }
  return true;
}

void SplitOperation::Join() {
  if (const std::string* error = FirstError(replies_)) return End(*error);
  if (call_.spec->routing == RoutingPolicy::kSum) return End(JoinSum());
  if (call_.spec->routing != RoutingPolicy::kEach) return End(replies_.front());
  joined_.reserve(gathering_.bytes());
  resp::ReplyWriter(&joined_).Array(elements_.size());
  JoinElements(0);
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

void SplitOperation::JoinElements(size_t first) {
  constexpr size_t kBytesPerTurn = size_t{4} << 20;
  constexpr size_t kBytesPerElement = 128;  // what it costs to reach one
  size_t room = kBytesPerTurn;
  for (size_t next = first; next < elements_.size(); ++next) {
    std::string_view& element = elements_[next];
    const std::string_view piece = element.substr(0, room);
    joined_.append(piece);
    element.remove_prefix(piece.size());
    if (!element.empty()) return InNextTurn([this, next] { JoinElements(next); });
    room -= std::min(room, piece.size() + kBytesPerElement);
  }
  End(std::move(joined_));
}

void SplitOperation::End(std::string reply) {
  if (writes_) reply = ReplyOfWrites(std::move(reply), replies_);
  replies_.clear();
  gathering_.End();
  Finish(std::move(reply));
}

}  // namespace orrery::commands
