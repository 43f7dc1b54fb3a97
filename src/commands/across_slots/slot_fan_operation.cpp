#include "commands/across_slots/slot_fan_operation.h"

#include <algorithm>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/partial_write.h"
#include "orrery/base/marks.h"
#include "orrery/resp/reply_scanner.h"

namespace orrery::commands {
namespace {

// Each home removes the keys of a small slot in one step, and other clients wait for all slots in flight. At
// least two are, so that the homes can work during a round trip.
size_t SlotsFlushedAtOnce(const KeySurvey& survey) {
  constexpr size_t kKeysAtOnce = 512;
  constexpr size_t kIfNotCounted = 64;
  return survey.keys == 0 ? kIfNotCounted
                          : 2 + kKeysAtOnce * (survey.counted & survey.may_have_keys).count() / survey.keys;
}

bool MayHaveLargeSlots(const KeySurvey& survey) {
  constexpr size_t kKeysOfASmallSlot = 128;
  return survey.keys > kKeysOfASmallSlot * (survey.counted & survey.may_have_keys).count();
}

}  // namespace

std::vector<SlotId> SlotsWithKeys(const KeySurvey& survey) {
  std::vector<SlotId> slots;
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    if (survey.may_have_keys[slot]) slots.push_back(static_cast<SlotId>(slot));
  }
  return slots;
}

void SlotFanOperation::VisitAll(std::vector<SlotId> slots, size_t at_once) {
  slots_ = std::move(slots);
  next_ = 0;
  at_once_ = at_once;
  // The reply must come after this has returned.
  slots_.empty() ? InNextTurn([this] { Continue(); }) : Continue();
}

void SlotFanOperation::Continue() {
  while (in_flight_ < std::min(at_once_, share_.requests_max()) && next_ < slots_.size()) {
    ++in_flight_;
    Visit(slots_[next_++]);
  }
  if (in_flight_ > 0) return;
  if (failed_slot_ == kSlotCount) return AllDone();
  Finish(has_written_ ? UnknownAfterAWrite(error_) : std::move(error_));
}

void SlotFanOperation::SlotDone(SlotId) {
  --in_flight_;
  Continue();
}

void SlotFanOperation::SlotFailed(SlotId slot, std::string error) {
  if (slot < failed_slot_) {
    failed_slot_ = slot;
    error_ = std::move(error);
  }
  SkipRest();
  SlotDone(slot);
}

void WalkOperation::Start(Plan plan) {
  plan_ = std::move(plan);
  key_count_ = plan_.answer == Answer::kCount ? plan_.counted_before : 0;
  VisitAll(std::move(plan_.slots));
}

void WalkOperation::Ask(SlotId slot, uint64_t order) {
  replication::Request request = NewRequest(slot);
  ScanQuery query = plan_.query;
  query.order = order;
  query.accepts_total = plan_.answer == Answer::kCount && order == 0;
  BuildScan(query, &request);
  Submit(std::move(request),
         [this, slot](replication::Response response) { OnPage(slot, TakeReply(std::move(response))); });
}

void WalkOperation::OnPage(SlotId slot, const std::string& reply) {
  const auto page = ParseScanReply(reply);
  if (!page) return SlotFailed(slot, IsError(reply) ? reply : std::string(kMalformedPage));
  TakeKeys(*page);
  const bool full = plan_.answer == Answer::kKeys && key_count_ >= plan_.keys_max;
  if (page->next_order > 0 && !full) return Ask(slot, page->next_order);
  SlotDone(slot);
}

void WalkOperation::TakeKeys(const ScanPage& page) {
  if (plan_.answer == Answer::kCount) {
    key_count_ += page.count;
    return;
  }
  const uint64_t room = plan_.keys_max - key_count_;
  if (page.count <= room) {
    keys_.append(page.keys);
    key_count_ += page.count;
    return;
  }
  std::string_view rest = page.keys;
  resp::ReplyScanner scanner;
  for (uint64_t i = 0; i < room && scanner.Scan(rest) == resp::ReplyScanner::Outcome::kComplete; ++i) {
    keys_.append(rest.substr(0, scanner.reply_bytes()));
    rest.remove_prefix(scanner.reply_bytes());
    ++key_count_;
  }
}

void WalkOperation::AllDone() {
  std::string reply;
  resp::ReplyWriter writer(&reply, protocol());
  if (plan_.answer == Answer::kCount) {
    writer.Integer(static_cast<int64_t>(key_count_));
  } else {
    writer.Array(key_count_);
    writer.Raw(keys_);
  }
  Finish(std::move(reply));
}

void FlushOperation::Start(bool all_databases) {
  all_databases_ = all_databases;
  running_ = environment().cluster.BeginFlush(all_databases ? std::nullopt : std::optional(session().db));
  if (running_ != nullptr) begun_ = running_->begun;
  environment().cluster.SurveyKeys(Query(), [self = shared_from_this(), this](const KeySurvey& survey) {
    NoteOlderFlush(survey);
    awaits_slices_ = !all_databases_ && !environment().is_in_transaction && MayHaveLargeSlots(survey);
    least_at_once_ = SlotsFlushedAtOnce(survey);
    VisitAll(SlotsWithKeys(survey), least_at_once_);
  });
}

SurveyQuery FlushOperation::Query() {
  SurveyQuery query = VisibleSurveyOf(session(), environment().cluster);
  if (all_databases_) query.db.reset();
  return query;
}

void FlushOperation::NoteOlderFlush(const KeySurvey& survey) {
  has_older_flush_ = survey.oldest_flush != 0 && survey.oldest_flush < begun_ &&
                     !ORRERY_MUTATION("flushes-overtake-older-ones");
}

void FlushOperation::AllDone() {
  constexpr uint64_t kAskAgainMs = 5;
  running_.reset();  // later flushes need not wait for our reply
  if (!has_older_flush_) return Finish("+OK\r\n");
  ORRERY_MARK("flush waited for an older one");
  SurveyQuery only_flushes = Query();
  only_flushes.skipped.set();
  environment().cluster.SurveyKeys(only_flushes, [self = shared_from_this(), this](const KeySurvey& survey) {
    NoteOlderFlush(survey);
    if (!has_older_flush_) return AllDone();
    environment().cluster.StartTimer(kAskAgainMs, [self, this] { AllDone(); });
  });
}

void FlushOperation::Visit(SlotId slot) {
  replication::Request request = NewRequest(slot);
  BuildFlush(all_databases_, &request);
  const uint64_t begun_ms = environment().cluster.WallMs();
  Submit(std::move(request), [this, slot, begun_ms](replication::Response response) {
    std::string reply = TakeReply(std::move(response));
    if (MayHaveWritten(reply)) NoteWrite();
    if (IsError(reply)) return SlotFailed(slot, std::move(reply));
    awaits_slices_ ? AwaitSlices(slot, begun_ms) : OnFlushed(slot, begun_ms);
  });
}

// A large slot replies before its keys are gone, but a read waits for that. Without it, all slots would soon
// be occupied at once. The flush has succeeded, whatever the read returns.
void FlushOperation::AwaitSlices(SlotId slot, uint64_t begun_ms) {
  replication::Request request = NewRequest(slot);
  ScanQuery one_key;
  one_key.count = 1;
  BuildScan(one_key, &request);
  Submit(std::move(request),
         [this, slot, begun_ms](const replication::Response&) { OnFlushed(slot, begun_ms); });
}

// On a real network, most slots in flight are on their way. While ours are quick, so are other requests.
void FlushOperation::OnFlushed(SlotId slot, uint64_t begun_ms) {
  constexpr uint64_t kQuickMs = 12;
  constexpr size_t kMoreMax = 32;
  const bool was_quick = environment().cluster.WallMs() < begun_ms + kQuickMs;
  more_at_once_ = was_quick ? std::min(more_at_once_ + 1, kMoreMax) : more_at_once_ / 2;
  SetAtOnce(least_at_once_ + more_at_once_);
  SlotDone(slot);
}

}  // namespace orrery::commands
