#include "replication/catch_up/merge_requester.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/catch_up/merge_bytes.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kMergeRestUsMin = 1'000'000;
constexpr uint64_t kMergeRestUsMax = 60'000'000;

}  // namespace

void MergeRequester::Want(SlotId slot, NodeId source, What what) {
  if (Has(slot)) return;
  waiting_.emplace(slot, Waiting{source, what});
  StartWaiting();
}

std::optional<NodeId> MergeRequester::SourceOf(SlotId slot) const {
  if (const auto it = under_way_.find(slot); it != under_way_.end()) return it->second.staging.source();
  if (const auto it = waiting_.find(slot); it != waiting_.end()) return it->second.source;
  if (const auto it = resting_.find(slot); it != resting_.end()) return it->second.merge.source;
  return std::nullopt;
}

void MergeRequester::Keep(NodeId from, const EventMessage& message) {
  const auto it = under_way_.find(message.event->slot);
  if (it == under_way_.end() || ORRERY_MUTATION("merges-keep-no-events")) return;
  UnderWay& merge = it->second;
  merge.early_bytes += BacklogRing::CostOf(message.event->bytes.size());
  if (merge.early_bytes <= kEarlyBytesMax) merge.early.push_back({from, message});
}

void MergeRequester::OnLaterEvent(SlotId slot) {
  if (const auto it = resting_.find(slot); it != resting_.end())
    it->second.has_source_changed = !ORRERY_MUTATION("resting-merges-ignore-events");
}

void MergeRequester::StartWaiting() {
  while (!waiting_.empty() && under_way_.size() < kUnderWayMax) {
    const auto [slot, wanted] = *waiting_.begin();
    waiting_.erase(waiting_.begin());
    if (!context_.linked.contains(wanted.source)) {
      stopped_.push_back(slot);
      continue;
    }
    UnderWay merge{MergeStaging(wanted.source, context_.random->Next64()), wanted.what,
                   context_.clock->MonotonicUs(), wanted.lack};
    Request(slot, &under_way_.emplace(slot, std::move(merge)).first->second);
  }
}

void MergeRequester::Request(SlotId slot, UnderWay* merge) {
  merge->heard_us = context_.clock->MonotonicUs();
  const MergeStaging& staging = merge->staging;
  MergeRequestMessage request{slot, staging.merge_id(), staging.next_part()};
  const SlotReplica& replica = context_.slots->At(slot);
  if (request.part == 0 && merge->what == What::kDiffers && replica.row_count() > 0) {
    request.compare = true;
    request.rows = replica.row_count();
    request.digest = replica.digest();
  }
  context_.outbox->Send(staging.source(), request);
}

std::optional<MergeRequester::Fetched> MergeRequester::OnPart(NodeId from, const MergePartMessage& part) {
  const auto it = under_way_.find(part.slot);
  if (it == under_way_.end() || (it->second.tree && !part.gone)) return std::nullopt;
  Count(part.slot, DataBytes(part));
  switch (it->second.staging.Take(from, part)) {
    case MergeStaging::Step::kForeign:
      return std::nullopt;
    case MergeStaging::Step::kNextPart:
      if (TakeRoom(part.slot, DataBytes(part), &it->second)) Request(part.slot, &it->second);
      return std::nullopt;
    case MergeStaging::Step::kMalformed:
      ++context_.stats.bad_frames;
      Stop(part.slot);
      return std::nullopt;
    case MergeStaging::Step::kGone:
      ORRERY_MARK("merge source has dropped the image");
      Stop(part.slot);
      return std::nullopt;
    case MergeStaging::Step::kComplete:
      break;
  }
  if (!TakeRoom(part.slot, DataBytes(part), &it->second)) return std::nullopt;
  Fetched fetched{from, std::move(it->second.staging.image()), {KeyRange()}, std::move(it->second.early)};
  Cancel(part.slot);
  return fetched;
}

std::optional<MergeRequester::Fetched> MergeRequester::OnTree(NodeId from, const MergeTreeMessage& answer) {
  const auto it = under_way_.find(answer.slot);
  if (it == under_way_.end()) return std::nullopt;
  UnderWay& merge = it->second;
  const bool expected = from == merge.staging.source() && answer.merge_id == merge.staging.merge_id() &&
                        merge.what == What::kDiffers && answer.step == (merge.tree ? merge.tree->step() : 0);
  if (!expected || (answer.step == 0 && merge.tree)) return std::nullopt;
  merge.heard_us = context_.clock->MonotonicUs();
  MergeTree& tree = TreeOf(answer.slot, &merge);
  const SlotReplica& replica = context_.slots->At(answer.slot);
  Count(answer.slot, DataBytes(answer));
  switch (tree.Take(answer, {replica.row_count(), 0, replica.digest()})) {
    case MergeTree::Step::kAsk: {
      if (!TakeRoom(answer.slot, tree.TakeNewBytes(), &merge)) return std::nullopt;
      MergeAskMessage ask = tree.Ask();
      ask.merge_id = answer.merge_id;
      context_.outbox->Send(from, ask);
      return std::nullopt;
    }
    case MergeTree::Step::kMalformed:
      ++context_.stats.bad_frames;
      Stop(answer.slot);
      return std::nullopt;
    case MergeTree::Step::kDamaged:
      damaged_.emplace_back(answer.slot, tree.status());
      Stop(answer.slot);
      return std::nullopt;
    case MergeTree::Step::kComplete:
      break;
  }
  if (!TakeRoom(answer.slot, tree.TakeNewBytes(), &merge)) return std::nullopt;
  ReleaseImage(answer.slot, merge);
  return Finish(answer.slot, from, &merge);
}

// Otherwise, the source would keep its snapshot until it has long been idle.
void MergeRequester::ReleaseImage(SlotId slot, const UnderWay& merge) {
  const uint32_t step = (merge.tree ? merge.tree->step() : 0) + 1;
  context_.outbox->Send(merge.staging.source(), MergeAskMessage{slot, merge.staging.merge_id(), step, {}});
}

MergeTree& MergeRequester::TreeOf(SlotId slot, UnderWay* merge) {
  if (!merge->tree) {
    const MergeTree::Limits limits{context_.options.merge_leaf_bytes, context_.options.merge_fanout};
    merge->tree =
        std::make_unique<MergeTree>(slot, limits, [store = context_.store, slot](std::string_view from) {
          return store->Scan(storage::Table::kRows, storage::SlotPrefix(slot), from);
        });
    context_.slots->At(slot).Watch(merge->tree.get());
  }
  return *merge->tree;
}

MergeRequester::Fetched MergeRequester::Finish(SlotId slot, NodeId source, UnderWay* merge) {
  context_.stats.merge_rows_equal += merge->tree->rows_equal();
  Fetched fetched{source, std::move(merge->tree->image()), merge->tree->where(), std::move(merge->early)};
  Cancel(slot);
  return fetched;
}

// Called for each message, so that merges that stop are counted, too.
void MergeRequester::Count(SlotId slot, size_t bytes) {
  context_.stats.merge_bytes += bytes;
  if (context_.transferring.Contains(slot)) context_.stats.copied_bytes += bytes;
}

// bytes: of the new rows that have just arrived. Without room, the merge is no longer under way. A repair
// fetches all rows, but writes only the lost ones.
bool MergeRequester::TakeRoom(SlotId slot, size_t bytes, UnderWay* merge) {
  merge->new_bytes += bytes;
  if (context_.slots->At(slot).is_aside() || context_.room.TryTakeForMerge(slot, merge->new_bytes) ||
      ORRERY_MUTATION("merges-need-no-room"))
    return true;
  Rest(slot);
  return false;
}

void MergeRequester::Rest(SlotId slot) {
  ORRERY_MARK("merge without room");
  const UnderWay& merge = under_way_.at(slot);
  const uint64_t now_us = context_.clock->MonotonicUs();
  const uint64_t doubled_us = ORRERY_MUTATION("rests-of-merges-stay-short") ? 0 : 2 * merge.lack.rest_us;
  const uint64_t rest_us =
      std::clamp(std::max(10 * (now_us - merge.begun_us), doubled_us), kMergeRestUsMin, kMergeRestUsMax);
  const Lack lack{std::max(merge.new_bytes, merge.lack.bytes_min), rest_us};
  const Resting resting{
      {merge.staging.source(), merge.what, lack}, now_us, /*has_source_changed=*/merge.early_bytes > 0};
  if (!ORRERY_MUTATION("resting-merges-keep-their-images")) ReleaseImage(slot, merge);
  Cancel(slot);
  resting_.emplace(slot, resting);
  context_.NoteLackOfRoom(slot);
}

// Only another try shows whether the source has deleted rows. But a try is long work for the source, which
// slows down the time limits of the whole cluster (Patience).
bool MergeRequester::IsWorthATry(const Resting& resting, uint64_t now_us) const {
  const uint64_t rested_us = now_us - std::min(now_us, resting.since_us);
  if (rested_us < kMergeRestUsMin || ORRERY_MUTATION("merges-rest-forever")) return false;
  if (context_.room.HasRoomFor(resting.merge.lack.bytes_min) || ORRERY_MUTATION("merges-try-in-vain"))
    return true;
  return rested_us >= (resting.has_source_changed ? resting.merge.lack.rest_us : kMergeRestUsMax);
}

void MergeRequester::EndRests(uint64_t now_us) {
  for (auto it = resting_.begin(); it != resting_.end();) {
    auto [slot, resting] = *it++;
    if (!context_.Takes(slot) && !ORRERY_MUTATION("slots-of-others-wait-for-room")) {
      resting_.erase(slot);
      continue;
    }
    context_.NoteLackOfRoom(slot);
    if (!IsWorthATry(resting, now_us)) continue;
    resting_.erase(slot);
    if (!resting.has_source_changed) resting.merge.lack.rest_us = 0;  // only a busy slot needs longer rests
    waiting_.emplace(slot, resting.merge);
  }
  StartWaiting();
}

void MergeRequester::OnPeerDown(NodeId peer) {
  std::vector<SlotId> lost;
  for (const auto& [slot, merge] : under_way_) {
    if (merge.staging.source() == peer) lost.push_back(slot);
  }
  for (const auto& [slot, wanted] : waiting_) {
    if (wanted.source == peer) lost.push_back(slot);
  }
  for (const auto& [slot, resting] : resting_) {
    if (resting.merge.source == peer) lost.push_back(slot);
  }
  if (!lost.empty()) ORRERY_MARK("merge source went away");
  for (const SlotId slot : lost) Stop(slot);
}

void MergeRequester::OnPartOfFrame(NodeId peer) {
  for (auto& [slot, merge] : under_way_) {
    if (merge.staging.source() == peer) merge.heard_us = context_.clock->MonotonicUs();
  }
}

void MergeRequester::Tick(uint64_t now_us) {
  std::vector<SlotId> silent;
  for (auto& [slot, merge] : under_way_) {
    if (context_.IsOccupied(slot)) merge.heard_us = now_us;  // its answer may be waiting
    if (now_us > merge.heard_us + kPatienceUs) silent.push_back(slot);
  }
  for (const SlotId slot : silent) Stop(slot);
  EndRests(now_us);
}

void MergeRequester::Cancel(SlotId slot) {
  if (under_way_.erase(slot) > 0) context_.slots->At(slot).Watch(nullptr);
  waiting_.erase(slot);
  resting_.erase(slot);
  StartWaiting();
}

void MergeRequester::Stop(SlotId slot) {
  Cancel(slot);
  stopped_.push_back(slot);
}

std::vector<SlotId> MergeRequester::TakeStopped() {
  return std::exchange(stopped_, {});
}

}  // namespace orrery::replication
