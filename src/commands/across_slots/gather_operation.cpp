#include "commands/across_slots/gather_operation.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/split_operation.h"
#include "commands/handlers/count_limit.h"
#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"

namespace orrery::commands {
namespace {

/// Whether the reply reports a successful move. List commands reply with the moved element.
bool Moved(std::string_view reply) {
  return reply == "+OK\r\n" || reply == ":1\r\n" || (reply.starts_with('$') && reply != "$-1\r\n");
}

bool TakesTail(MoveKind moves, Args args) {
  return moves == MoveKind::kListTail || EqualsIgnoringCase(args[3], "right");
}

std::string_view SourceEventOf(MoveKind moves, Args args) {
  if (moves == MoveKind::kNone) return {};
  if (moves == MoveKind::kKey) return "rename_from";
  if (moves == MoveKind::kSetMember) return "srem";
  return TakesTail(moves, args) ? "rpop" : "lpop";
}

FetchedRows RowsOfMember(const FetchedRows& set, std::string_view element) {
  FetchedRows rows;
  for (const auto& [row_key, row] : set) {
    const auto key = storage::SplitRowKey(row_key);
    if (key && key->tag == storage::RowTag::kSet && key->element == element) rows.Add(row_key, row);
  }
  return rows;
}

}  // namespace

void GatherOperation::Start(const CommandSpec& spec, Args args, std::vector<SlotPart> parts,
                            const std::string& place) {
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) positions_.push_back(walk.position());
  parts_ = std::move(parts);
  home_request_ = WholeRequest(spec, session(), SlotOf(args[positions_[spec.home_key]]), args);
  if (spec.moves != MoveKind::kNone) return FetchOne(FetchOfMove(spec, args, place), &GatherOperation::Run);
  if (spec.combination == Combination::kNone || environment().cluster.FeatureLevel() < kLookupsLevel)
    return FetchEach(FetchesOfWholeKeys(), &GatherOperation::Run);
  if (spec.gives_sources()) {
    const std::string_view source = KeyAt(spec.home_key == 0 ? 1 : 0);  // the other key is the destination
    replication::Request request = NewRequest(SlotOf(source));
    BuildFetchSources(source, args, &request);
    return FetchOne(std::move(request), spec.combination == Combination::kRange
                                            ? &GatherOperation::OnRangeFetched
                                            : &GatherOperation::Run);
  }
  first_source_ = (spec.flags & kWrite) != 0 ? 1 : 0;
  combination_ = spec.combination;
  if (combination_ == Combination::kIntersection)
    limit_ = ParseCountLimit(args.subspan(positions_.back() + 1)).limit;
  CountSources();
}

// ---- fetching ----

replication::Request GatherOperation::FetchOfMove(const CommandSpec& spec, Args args,
                                                  const std::string& place) {
  source_event_ = SourceEventOf(spec.moves, args);
  moves_whole_key_ = spec.moves == MoveKind::kKey;
  if (spec.moves == MoveKind::kSetMember)
    moved_element_ = types::ElementBytes(storage::RowTag::kSet, args[3]);
  replication::Request request = NewRequest(SlotOf(args[1]));
  if (spec.moves == MoveKind::kListEnd || spec.moves == MoveKind::kListTail) {
    BuildFetchEnd(TakesTail(spec.moves, args), args[1], &request);
    request.place = place;
  } else if (moved_element_ && environment().cluster.FeatureLevel() >= kLookupsLevel) {
    BuildFetchMembers(args[1], {args[3]}, /*rows_min=*/1, &request);
  } else {
    BuildFetch({args[1]}, &request);
  }
  return request;
}

GatherOperation::Requests GatherOperation::FetchesOfWholeKeys() const {
  std::vector<bool> is_looked_up(positions_.size());
  for (const SourcePlan::Lookup& lookup : plan_.lookups) is_looked_up[first_source_ + lookup.source] = true;
  Requests requests;
  for (const SlotPart& part : parts_) {
    if (part.slot == home()) continue;
    std::vector<std::string_view> keys;
    for (const uint32_t key : part.keys) {
      if (!is_looked_up[key]) keys.push_back(KeyAt(key));
    }
    std::ranges::sort(keys);
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    if (!keys.empty()) BuildFetch(keys, &requests.emplace_back(NewRequest(part.slot)));
  }
  return requests;
}

void GatherOperation::FetchEach(Requests requests, void (GatherOperation::*next)()) {
  requests_ = std::move(requests);
  fetched_.resize(requests_.size());
  const auto build = [this](size_t i) {
    return requests_.size() == 1 ? std::move(requests_[i]) : replication::Request(requests_[i]);
  };
  const auto take = [this](size_t i, FetchedRows rows) {
    requests_[i] = {};
    fetched_[i] = std::move(rows);
  };
  FetchAll({requests_.size(), build, take, [this, next] { (this->*next)(); }});
}

void GatherOperation::FetchOne(replication::Request request, void (GatherOperation::*next)()) {
  Requests requests;
  requests.push_back(std::move(request));
  FetchEach(std::move(requests), next);
}

void GatherOperation::AttachFetched() {
  for (const FetchedRows& rows : std::exchange(fetched_, {})) home_request_.attachments.AddAll(rows);
}

// The command stores all members that have come. If there are none, it still needs the source's type.
void GatherOperation::OnRangeFetched() {
  const bool is_empty = fetched_.front().empty();
  home_request_.args = replication::Arguments{home_request_.args[0], KeyAt(0), KeyAt(1), is_empty ? "1" : "0",
                                              is_empty ? "0" : "-1"};
  if (!is_empty) return Run();
  replication::Request request = NewRequest(SlotOf(KeyAt(1)));
  BuildFetchMembers(KeyAt(1), {}, /*rows_min=*/1, &request);
  FetchOne(std::move(request), &GatherOperation::Run);
}

// ---- running ----

void GatherOperation::Run() {
  AttachFetched();
  if (!source_event_.empty()) PlanDrop(home_request_.attachments);
  if (environment().own_attempt != nullptr)
    return environment().own_attempt->SubmitLast([this] { RunAndDropAtOnce(); });
  Submit(std::move(home_request_),
         [this](replication::Response response) { OnRun(TakeReply(std::move(response))); });
}

void GatherOperation::OnRun(std::string reply) {
  if (!drop_request_ || !Moved(reply)) return Finish(std::move(reply));
  reply_ = std::move(reply);
  DropSource();
}

// The drop goes first, so that the source becomes the anchor.
void GatherOperation::RunAndDropAtOnce() {
  missing_ = drop_request_ ? 2 : 1;
  if (drop_request_) {
    Submit(std::move(*drop_request_), [this](replication::Response response) {
      drop_reply_ = TakeReply(std::move(response));
      if (--missing_ == 0) OnRunAndDropped();
    });
  }
  Submit(std::move(home_request_), [this](replication::Response response) {
    reply_ = TakeReply(std::move(response));
    if (--missing_ == 0) OnRunAndDropped();
  });
}

void GatherOperation::OnRunAndDropped() {
  if (!drop_reply_ || IsError(reply_)) return Finish(std::move(reply_));
  if (IsError(*drop_reply_)) return Finish(std::move(*drop_reply_));
  if (Moved(reply_) || ORRERY_MUTATION("source-dropped-without-a-move")) return Finish(std::move(reply_));
  environment().own_attempt->RollBack(std::move(reply_));
}

void GatherOperation::PlanDrop(const FetchedRows& source) {
  FetchedRows some;
  // A transaction holds the source, so the key has just the rows that were fetched.
  const bool names_key = moves_whole_key_ && source.size() > 1 && environment().is_in_transaction &&
                         environment().cluster.FeatureLevel() >= kDropKeyLevel;
  if (names_key) some.Add(source.front().first, "");
  if (moved_element_) some = RowsOfMember(source, *moved_element_);
  const FetchedRows& dropped = names_key || moved_element_ ? some : source;
  if (!dropped.empty())
    BuildDrop(dropped, source_event_, &drop_request_.emplace(NewRequest(SlotOf(KeyAt(0)))));
}

void GatherOperation::DropSource() {
  Submit(std::move(*drop_request_), [this](replication::Response response) {
    std::string dropped = TakeReply(std::move(response));
    Finish(IsError(dropped) ? UnknownAfterAWrite(dropped) : std::move(reply_));
  });
}

}  // namespace orrery::commands
