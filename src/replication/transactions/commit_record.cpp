#include "replication/transactions/commit_record.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

PartDelivery::PartDelivery(RequestRouter* router, const SessionOptions& session, CommitRecord record,
                           size_t bytes_at_once)
    : router_(*router),
      session_(session),
      record_(std::make_shared<const CommitRecord>(std::move(record))),
      bytes_at_once_(ORRERY_MUTATION("all-parts-in-one-turn") ? SIZE_MAX : bytes_at_once) {}

void PartDelivery::Start(std::function<void()> done) {
  done_ = std::move(done);
  if (!parts_.empty()) return SendParts();
  Forget();  // damage has taken all parts
  done_();
}

bool PartDelivery::Tick() {
  constexpr int kUnansweredTicksMax = 3;
  if (silent_ticks_ == kUnansweredTicksMax && !ORRERY_MUTATION("parts-wait-for-a-silent-slot")) SendTheRest();
  return silent_ticks_++ == 0;
}

void PartDelivery::SendParts() {
  while (has_unsent_parts() && bytes_under_way_ < bytes_at_once_) {
    const std::string_view part = parts_[sent_++];
    const bool erases = causality::HasScopes(part) && !ORRERY_MUTATION("parts-erase-for-free");
    const size_t bytes = part.size() + (erases ? erased_bytes_ : 0);
    bytes_under_way_ += bytes;
    router_.Submit(StepRequest(session_, IdOfPart(part).first, {Step::Kind::kApply}, part, record_),
                   [self = shared_from_this(), bytes, erases](Response response) {
                     self->OnAnswer(bytes, erases, std::move(response));
                   });
  }
}

// The holds of healthy slots would end while their parts wait for one that has failed.
void PartDelivery::SendTheRest() {
  bytes_at_once_ = SIZE_MAX;
  SendParts();
}

void PartDelivery::OnAnswer(size_t bytes, bool erases, Response response) {
  const auto reply = TakeStepReply(&response);
  all_applied_ = all_applied_ && reply && reply->ok();
  if (erases && reply)
    erased_bytes_ = std::max<size_t>(reply->changed_bytes, erased_bytes_ - erased_bytes_ / 8);
  bytes_under_way_ -= bytes;
  silent_ticks_ = 0;
  if (++answered_ < parts_.size()) return all_applied_ ? SendParts() : SendTheRest();
  if (all_applied_ || ORRERY_MUTATION("record-removed-before-parts-are-safe")) Forget();
  done_();
}

void PartDelivery::Forget() {
  PieceEncoder<causality::kDotBytesMax> dot;
  causality::Encode(record_->dot, &dot);
  router_.Submit(StepRequest({}, record_->anchor, {Step::Kind::kForget}, dot.bytes()),
                 [](const Response&) {});
}

}  // namespace orrery::replication
