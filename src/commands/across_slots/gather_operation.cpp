#include "commands/across_slots/gather_operation.h"

#include <utility>

#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "orrery/base/feature_level.h"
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

}  // namespace

void GatherOperation::Start(const CommandSpec& spec, Args args, const std::vector<SlotPart>& parts,
                            const std::string& place) {
  std::vector<size_t> positions;
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) positions.push_back(walk.position());
  source_event_ = SourceEventOf(spec.moves, args);
  moves_whole_key_ = spec.moves == MoveKind::kKey;
  if (spec.moves == MoveKind::kSetMember)
    moved_element_ = types::ElementBytes(storage::RowTag::kSet, args[3]);
  const auto key_at = [&](uint32_t key) { return args[positions[key]]; };
  const SlotId home = SlotOf(key_at(spec.home_key));
  home_request_ = WholeRequest(spec, session(), home, args);
  missing_ = parts.size() - 1;
  fetched_.reserve(missing_);
  for (const SlotPart& part : parts) {
    if (part.slot == home) continue;
    source_slot_ = part.slot;
    replication::Request request = NewRequest(part.slot);
    if (spec.moves == MoveKind::kListEnd || spec.moves == MoveKind::kListTail) {
      BuildFetchEnd(TakesTail(spec.moves, args), args[1], &request);
      request.place = place;
    } else {
      std::vector<std::string_view> keys;
      for (uint32_t key : part.keys) keys.push_back(key_at(key));
      BuildFetch(keys, &request);
    }
    FetchSource(std::move(request));
  }
}

void GatherOperation::FetchSource(replication::Request request) {
  const size_t index = fetched_.size();
  fetched_.emplace_back();
  Fetch(std::move(request), [this, index](Fetched fetched) {
    fetched_[index] = std::move(fetched);
    if (--missing_ == 0) Run();
  });
}

void GatherOperation::Run() {
  for (const Fetched& fetched : fetched_) {
    if (!fetched.error.empty()) return Finish(fetched.error);
  }
  if (!source_event_.empty()) PlanDrop(fetched_.front().rows);
  for (const Fetched& fetched : std::exchange(fetched_, {})) home_request_.attachments.AddAll(fetched.rows);
  Submit(std::move(home_request_),
         [this](replication::Response response) { OnRun(TakeReply(std::move(response))); });
}

void GatherOperation::OnRun(std::string reply) {
  if (source_event_.empty() || !Moved(reply)) return Finish(std::move(reply));
  reply_ = std::move(reply);
  DropSource();
}

void GatherOperation::PlanDrop(const FetchedRows& source) {
  drop_request_ = NewRequest(source_slot_);
  FetchedRows dropped;
  // A transaction holds the source, so the key has just the rows that were fetched.
  if (moves_whole_key_ && source.size() > 1 && environment().is_in_transaction &&
      environment().cluster.FeatureLevel() >= kDropKeyLevel) {
    dropped.Add(source.front().first, "");
    return BuildDrop(dropped, source_event_, &drop_request_);
  }
  if (!moved_element_) return BuildDrop(source, source_event_, &drop_request_);
  for (const auto& [row_key, row] : source) {
    const auto key = storage::SplitRowKey(row_key);
    if (key && key->tag == storage::RowTag::kSet && key->element == *moved_element_)
      dropped.Add(row_key, row);
  }
  BuildDrop(dropped, source_event_, &drop_request_);
}

void GatherOperation::DropSource() {
  Submit(std::move(drop_request_), [this](replication::Response response) {
    std::string dropped = TakeReply(std::move(response));
    Finish(IsError(dropped) ? UnknownAfterAWrite(dropped) : std::move(reply_));
  });
}

}  // namespace orrery::commands
