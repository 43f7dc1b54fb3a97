#include "commands/across_slots/stream_read_operation.h"

#include <algorithm>
#include <set>
#include <utility>

#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/slot_split.h"
#include "commands/handlers/streams/stream_read_commands.h"
#include "orrery/base/marks.h"

namespace orrery::commands {

using replication::Request;

namespace {

/// How late a waiting XREADGROUP with CLAIM may notice that an entry has been idle long enough.
uint64_t ClaimPollMs(int64_t idle_ms) {
  return static_cast<uint64_t>(std::clamp<int64_t>(idle_ms / 10, 100, 5000));
}

}  // namespace

bool StreamReadOperation::IsNeeded(const CommandSpec& spec, Args args) {
  return ParseStreamRead(spec, args).block_ms || !CommonSlot(spec, args);
}

void StreamReadOperation::Start(const CommandSpec& spec, Args args, bool may_wait,
                                std::shared_ptr<BlockedCall> blocked) {
  spec_ = &spec;
  args_.Assign(args);
  read_ = ParseStreamRead(spec, ViewsOf(args_));
  if (!read_.error.empty())
    return environment().cluster.Post([this, alive = shared_from_this()] { FinishWithError(read_.error); });
  if (!may_wait) read_.block_ms.reset();
  std::vector<SlotId> slots;
  bool has_dollar = false;
  for (size_t i = read_.first_key; i < read_.first_key + read_.key_count; ++i) {
    streams_.push_back({args_[i], SlotOf(args_[i]), std::string(args_[i + read_.key_count])});
    by_slot_[streams_.back().slot].push_back(streams_.size() - 1);
    has_dollar = has_dollar || streams_.back().id == "$";
  }
  for (const auto& [slot, streams] : by_slot_) slots.push_back(slot);
  if (read_.block_ms) Enqueue(std::move(slots), *read_.block_ms, std::move(blocked), Demand());
  if (read_.block_ms && read_.claim_idle_ms) PollEvery(ClaimPollMs(*read_.claim_idle_ms), [this] { Read(); });
  const bool needs_check = read_.group ? !has_one_slot() : read_.block_ms && has_dollar;
  needs_check ? Check() : Read();
}

void StreamReadOperation::SubmitAll(Round round, size_t count, bool may_repeat) {
  using enum PartWindow::Repeats;
  replies_.assign(count, {});
  round_ = std::move(round);
  may_repeat = may_repeat && !has_one_slot();
  if (!has_one_slot()) round_.instant = instants_.Next(environment().cluster.WallMs());
  round_.instant.is_strict = round_.instant.is_strict && may_repeat;
  round_.window = PartWindow(count, environment().reply_bytes_max, may_repeat ? kAllowed : kNever);
  SubmitMore();
}

void StreamReadOperation::SubmitMore() {
  constexpr size_t kRequestsAtOnce = 256;
  while (round_.sends_all || round_.window.in_flight() < kRequestsAtOnce) {
    const auto part = round_.window.TakeNext();
    if (!part) return;
    Request request = (this->*round_.build)(part->index);
    request.instant = round_.instant;
    request.reply_share = part->share;
    Submit(std::move(request), [this, part = *part](replication::Response&& response) {
      OnReply(part, TakeReply(std::move(response)));
    });
  }
}

// Waits for all replies even above the limit, because a transaction must not go on while it has steps under
// way.
void StreamReadOperation::OnReply(PartWindow::Part part, std::string reply) {
  PartWindow& window = round_.window;
  const bool is_answered = window.OnReply(part, reply);
  if (gathering_.gives_way()) return GiveWay();
  if (window.is_over_limit()) {
    const std::string error = replication::ReplyTooLarge(environment().reply_bytes_max).reply;
    replies_ = std::vector{read_.group ? UnknownAfterAWrite(error) : error};
    window.SkipRest();
  } else if (is_answered) {
    gathering_.Add(reply.size());
    if (window.has_shares() && gathering_.GiveWayIfCrowded()) return GiveWay();
    // The client must not wait for one time-out after the other. Only a group has a use for the rest.
    if (IsError(reply) && read_.group) round_.sends_all = true;
    if (IsError(reply) && !read_.group) window.SkipRest();
    replies_[part.index] = std::move(reply);
  }
  SubmitMore();
  if (window.in_flight() > 0) return;
  gathering_.End();
  (this->*round_.then)();
}

void StreamReadOperation::GiveWay() {
  replies_.clear();
  if (round_.window.in_flight() == 0) gathering_.AwaitTurn([this, alive = shared_from_this()] { Read(); });
}

// ---- checking ----

void StreamReadOperation::Check() {
  SubmitAll({&StreamReadOperation::BuildCheck, &StreamReadOperation::OnChecked}, streams_.size(),
            /*may_repeat=*/false);
}

Request StreamReadOperation::BuildCheck(size_t index) const {
  const Stream& stream = streams_[index];
  Request request = NewRequest(stream.slot);
  BeginInternalRequest(InternalRequest::kCheckStream, &request);
  request.args.Append(stream.key);
  request.args.Append(stream.id);
  if (read_.group) request.args.Append(*read_.group);
  return request;
}

void StreamReadOperation::OnChecked() {
  bool may_have_entries = false;
  for (size_t i = 0; i < streams_.size(); ++i) {
    const auto id = ParseReadyReply(replies_[i]);
    if (!id) return Conclude(std::move(replies_[i]));
    may_have_entries = may_have_entries || streams_[i].id != "$";
    streams_[i].id = *id;
  }
  if (is_abandoned()) return Conclude(NullReply());
  may_have_entries ? Read() : Wait();
}

// ---- reading ----

Request StreamReadOperation::ReadRequest(std::span<const Stream> streams, bool has_waited) const {
  std::vector<std::string_view> words;
  for (size_t i = 0; i < read_.first_key; ++i) words.push_back(args_[i]);
  const std::string count = std::to_string(CountAfterWaiting());
  if (has_waited) words.insert(words.end() - 1, {"COUNT", count});  // the last COUNT wins
  for (const Stream& stream : streams) words.push_back(stream.key);
  for (const Stream& stream : streams) words.emplace_back(stream.id);
  return WholeRequest(*spec_, session(), streams.front().slot, words);
}

void StreamReadOperation::Read() {
  SubmitAll({&StreamReadOperation::BuildRead, &StreamReadOperation::OnRead},
            has_one_slot() ? 1 : streams_.size(),
            /*may_repeat=*/!read_.group && !session().is_pipelined);
}

Request StreamReadOperation::BuildRead(size_t index) const {
  return ReadRequest(std::span(streams_).subspan(index, has_one_slot() ? streams_.size() : 1),
                     /*has_waited=*/false);
}

void StreamReadOperation::OnRead() {
  for (const std::string& reply : replies_) {
    if (instants_.TakeIfLate(reply)) return Read();
  }
  std::erase_if(replies_, IsNull);
  if (replies_.empty()) return read_.block_ms ? Wait() : Conclude(NullReply());
  // Entries that a group has delivered should reach the consumer, even if another slot has failed. But if
  // that one may have delivered some too, the consumer must learn that it has to look for pending entries.
  const bool may_be_pending = !read_.no_ack && std::ranges::any_of(replies_, IsUnknown);
  if (read_.group && !may_be_pending && !std::ranges::all_of(replies_, IsError))
    std::erase_if(replies_, IsError);
  // An error must not claim that nothing was delivered if that is unknown.
  std::stable_partition(replies_.begin(), replies_.end(), IsUnknown);
  const auto error = std::find_if(replies_.begin(), replies_.end(), IsError);
  if (error != replies_.end())
    return has_waited() && IsTransient(*error) ? WaitLater() : Conclude(std::move(*error));
  if (replies_.size() == 1) return Conclude(std::move(replies_.front()));
  std::string joined;
  joined.reserve(TotalBytes(ViewsOf(replies_)));
  resp::ReplyWriter writer(&joined, protocol());
  writer.resp3() ? writer.Map(replies_.size()) : writer.Array(replies_.size());
  for (const std::string_view reply : std::exchange(replies_, {}))
    writer.Raw(reply.substr(reply.find('\n') + 1));
  Conclude(std::move(joined));
}

// ---- waiting ----

// A reader outside a group takes nothing, and has a queue of its own.
uint64_t StreamReadOperation::Demand() const {
  const bool shares = read_.group && !ORRERY_MUTATION("consumers-woken-one-at-a-time");
  return shares ? CountAfterWaiting() : replication::QueuePlace::kWholeKey;
}

// Bounds the reply of a reader that many entries have overtaken.
uint64_t StreamReadOperation::CountAfterWaiting() const {
  return read_.count == UINT64_MAX ? 1000 : read_.count;
}

void StreamReadOperation::BuildBlocked(Request* request) const {
  BeginInternalRequest(InternalRequest::kStreamReady, request);
  request->args.Append({});
  std::set<std::string_view> keys;  // as in Redis, a repeated key waits with its first ID
  for (const size_t index : by_slot_.at(request->slot)) {
    const Stream& stream = streams_[index];
    if (!keys.insert(stream.key).second) continue;
    // "+" waits only if the stream is empty, so any entry will do.
    const auto after = types::StreamId::Parse(stream.id).value_or(types::StreamId());
    request->args.Append(read_.group ? GroupCondition(stream.key, *read_.group)
                                     : ReaderCondition(stream.key, after, CountAfterWaiting(), place()));
  }
}

void StreamReadOperation::OnReady(SlotId /*slot*/, const std::string& news) {
  const auto stream = std::find_if(streams_.begin(), streams_.end(), [&](const Stream& candidate) {
    return !news.empty() && candidate.key == std::string_view(news).substr(1);
  });
  if (stream == streams_.end()) return WaitLater();
  if (stream->id == "+") stream->id = "0-0";
  Request request = ReadRequest({&*stream, 1}, /*has_waited=*/true);
  request.place = place();
  const bool was_group_gone = news.front() == static_cast<char>(StreamNews::kGroupGone);
  Submit(std::move(request), [this, was_group_gone](replication::Response response) {
    OnReadAfterWaiting(TakeReply(std::move(response)), was_group_gone);
  });
}

void StreamReadOperation::OnReadAfterWaiting(std::string reply, bool was_group_gone) {
  if (IsTransient(reply)) return WaitLater();
  const bool is_gone = reply.starts_with("-WRONGTYPE") || reply.starts_with("-NOGROUP");
  if (IsNull(reply) || (is_gone && !read_.group)) return Wait();
  if (!is_gone) return Conclude(std::move(reply));
  Conclude(was_group_gone ? "-NOGROUP the consumer group this client was blocked on no longer exists\r\n"
                          : "-UNBLOCKED the stream key no longer exists\r\n");
}

}  // namespace orrery::commands
