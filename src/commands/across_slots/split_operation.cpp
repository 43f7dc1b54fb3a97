#include "commands/across_slots/split_operation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "orrery/base/marks.h"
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

// Its slots can then prepare early, which is worth a longer turn.
bool SplitOperation::IsOneRoundInTransaction(const CommandSpec& spec, Args args) {
  constexpr size_t kKeysMax = 2 * kKeysAtOnce;
  if (spec.routing != RoutingPolicy::kAllOk && spec.routing != RoutingPolicy::kSum) return false;
  if (ORRERY_MUTATION("transactions-send-all-keys-at-once")) return true;
  return KeyWalk(spec.keys, args.size()).count() <= kKeysMax && TotalBytes(args) <= kBytesAtOnce;
}

void SplitOperation::BeginParts() {
  using enum PartWindow::Repeats;
  const CommandSpec& spec = *call().spec;
  if (spec.routing == RoutingPolicy::kEach) elements_.resize(KeyWalk(spec.keys, call().args.size()).count());
  const bool may_repeat = spec.routing == RoutingPolicy::kEach && !session().is_pipelined;
  replies_.resize(parts().size());
  window_ = PartWindow(parts().size(), environment().reply_bytes_max, may_repeat ? kAllowed : kNever);
  if (guesses_values()) ExpectReplies(environment().expected_value_bytes);
  SubmitParts(environment().is_in_transaction && IsOneRoundInTransaction(spec, call().args));
  has_held_parts_back_ = window_.has_unsent();
}

// Large values raise the estimate at once. Small ones lower it slowly, and only if it has held them back.
void SplitOperation::NoteValueBytes(size_t mean) {
  size_t& expected = environment().expected_value_bytes;
  if (has_held_parts_back_) expected -= expected / 8;
  expected = std::clamp(mean, expected, DispatchEnvironment::kExpectedValueBytesMax);
}

void SplitOperation::SubmitParts(bool all) {
  while (window_.has_unsent() && (all || has_room_for_a_part())) {
    const auto next = window_.TakeNext();
    if (!next) return;
    const SlotPart& part = parts()[next->index];
    replication::Request request = NewRequest(part.slot);
    request.reply_share = next->share;
    request.args = PartArguments(call().spec->keys, call().args, part, call().shared);
    request.traits = TraitsOf(*call().spec, request.args);
    SubmitPart(part, std::move(request),
               [this, sent = *next](std::string&& reply) { OnReply(sent, std::move(reply)); });
  }
}

void SplitOperation::OnReply(PartWindow::Part part, std::string&& reply) {
  const bool is_answered = window_.OnReply(part, reply);
  if (gathering_.gives_way()) return GiveWay();
  if (!is_answered) return SubmitParts(/*all=*/false);
  if (window_.is_over_limit()) {
    replication::ReplyTooLarge(environment().reply_bytes_max).reply.swap(reply);  // frees the memory
    // A transaction must not go on while it has steps under way.
    if (!writes() && (!environment().is_in_transaction || window_.in_flight() == 0))
      return End(std::move(reply));
  }
  gathering_.Add(reply.size());
  if (window_.has_shares() && gathering_.GiveWayIfCrowded()) return GiveWay();
  std::string& kept = replies_[part.index] = std::move(reply);
  if (!elements_.empty() && !IsError(kept) && !FindElements(part.index)) kept = kMalformedReply;
  // After an error, the rest of a read is of no use. The rest of a write leaves at once, so that the client
  // does not wait for one time-out after the other.
  const bool has_failed = IsError(kept);
  if (has_failed && !writes()) window_.SkipRest();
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
  const auto& keys = parts()[part].keys;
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
  if (call().spec->routing == RoutingPolicy::kSum) return End(JoinSum());
  if (call().spec->routing != RoutingPolicy::kEach) return End(replies_.front());
  if (guesses_values()) NoteValueBytes(gathering_.bytes() / elements_.size());
  joiner_.emplace(gathering_.bytes()).BeginArray(elements_.size());
  JoinElements();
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

void SplitOperation::JoinElements() {
  joiner_->JoinOn(elements_) ? End(joiner_->Take()) : InNextTurn([this] { JoinElements(); });
}

void SplitOperation::End(std::string reply) {
  if (writes()) reply = ReplyOfWrites(std::move(reply), replies_);
  replies_.clear();
  gathering_.End();
  Finish(std::move(reply));
}

}  // namespace orrery::commands
