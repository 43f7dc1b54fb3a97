#include "commands/replay/replay_request.h"

#include <utility>

#include "commands/across_slots/operation.h"
#include "commands/handlers/bookmark.h"
#include "commands/handlers/internal_commands.h"

namespace orrery::commands {
namespace {

constexpr std::string_view kReplayLate = "-BUSY the request has waited too long\r\n";
constexpr std::string_view kReplaySealed = "-SEALED the slot has stopped following\r\n";
constexpr std::string_view kReplayOwnWrites = "-REFUSED a slot has writes of its own\r\n";
constexpr std::string_view kReplayedTwice = "-DIVERGED two nodes have applied the same command\r\n";
constexpr std::string_view kReplayOfOtherSync = "-DIVERGED a slot belongs to another full sync\r\n";
constexpr std::string_view kReplayMalformed = "-ERR malformed replay request\r\n";
constexpr size_t kFirstReplayedWord = 2;
// A large request may be older, because it takes time to copy.
constexpr uint64_t kReplayBytesPerMs = 10'000;

class SlotReplay {
 public:
  explicit SlotReplay(const CommandContext& context)
      : commands_(*context.executor),
        request_(context.request),
        transaction_(context.transaction),
        in_(context.arg(1)) {}

  std::string Run() {
    using enum ReplayJob::Kind;
    const auto kind = static_cast<ReplayJob::Kind>(in_.GetU8());
    const Bookmark next{{in_.GetVarint(), in_.GetVarint()}, in_.GetVarint()};
    const uint64_t reached = in_.GetVarint();
    const uint64_t deadline_ms = in_.GetVarint();
    if (!in_.ok()) return std::string(kReplayMalformed);
    found_ = ReadBookmark(&transaction_).value_or(Bookmark());
    if (kind == kSeal) return Seal(next.sync.order);
    if (kind == kFindChanges) return RefuseIf(ClientsHaveChangedSlot(&transaction_));
    if (kind == kFindKeys) return RefuseIf(SlotHasKeys(&transaction_));
    // The coordinator checks the age of forwarded requests, whose deadline is from another clock.
    if (request_.sent_ms == 0 && request_.traits.writes && transaction_.wall_ms() > deadline_ms)
      return std::string(kReplayLate);
    if ((kind == kReset || kind == kCarefulReset) && found_.sync < next.sync)
      return Reset(next.sync, kind == kCarefulReset);
    if (const std::string_view error = Refusal(next.sync, reached); !error.empty()) return std::string(error);
    transaction_.SuspendExpiry();
    if (kind == kApply && found_ < next) return Apply(next);
    return Success();
  }

 private:
  std::string Success() const { return std::to_string(found_.position); }
  std::string RefuseIf(bool is_found) const { return is_found ? std::string(kReplayOwnWrites) : Success(); }

  std::string_view Refusal(const SyncId& sync, uint64_t reached) {
    if (found_.sync >= SyncId{sync.order, Bookmark::kSealed}) return kReplaySealed;
    if (found_.sync != sync) return kReplayOfOtherSync;
    if (BookmarkHasSiblings(&transaction_)) return kReplayedTwice;
    return found_.position < reached ? kReplayBehind : std::string_view();
  }

  std::string Seal(uint64_t order) {
    if (found_.sync < SyncId{order, Bookmark::kSealed}) WriteSeal(&transaction_, order);
    return Success();
  }

  std::string Reset(const SyncId& sync, bool is_careful) {
    if (is_careful && ClientsHaveChangedSlot(&transaction_) && SlotHasKeys(&transaction_))
      return std::string(kReplayOwnWrites);
    transaction_.RemoveScope({});
    WriteBookmark(&transaction_, {sync});
    return Success();
  }

  std::string Apply(const Bookmark& next) {
    while (!in_.done()) {
      if (std::string error = RunNextCommand(); !error.empty()) {
        transaction_.Discard();
        return error;
      }
    }
    WriteBookmark(&transaction_, next);
    return Success();
  }

  // Returns an error, or nothing.
  std::string RunNextCommand() {
    replication::Request command({}, request_.slot);
    const uint64_t position = in_.GetVarint();
    command.db = in_.GetU8();
    const uint64_t words = in_.GetVarint();
    if (!in_.ok() || words == 0 || words > request_.args.size() - word_) return std::string(kReplayMalformed);
    for (uint64_t i = 0; i < words; ++i) command.args.Append(request_.args[word_++]);
    if (position <= found_.position) return {};
    std::string reply;
    RunInnerCommand(&commands_, command, &transaction_, &reply);
    return reply.starts_with('-') ? ReplayFailure(command.args, reply) : std::string();
  }

  replication::CommandExecutor& commands_;
  const replication::Request& request_;
  storage::Transaction& transaction_;
  Decoder in_;
  Bookmark found_;
  size_t word_ = kFirstReplayedWord;
};

template <typename Visit>
void ForEachStatement(std::span<const ReplayUnit> units, const Visit& visit) {
  for (const ReplayUnit& unit : units) {
    for (const Statement& statement : unit.statements) visit(unit.position, statement);
  }
}

}  // namespace

replication::Request ReplayRequest(const ReplayOptions& options, uint64_t wall_ms, const ReplayJob& job,
                                   const ReplayJob::Slot& slot, std::span<const ReplayUnit> units) {
  constexpr std::string_view kName = SpecOf(InternalRequest::kReplay).name;
  size_t words = kFirstReplayedWord, bytes = kName.size();
  ForEachStatement(units, [&](uint64_t, const Statement& statement) {
    words += statement.args.size();
    bytes += statement.args.bytes();
  });
  const uint64_t deadline_ms = wall_ms + options.age_max_ms + bytes / kReplayBytesPerMs;
  std::string header;
  Encoder out(&header);
  out.PutU8(static_cast<uint8_t>(job.kind));
  for (const uint64_t n : {job.sync.order, job.sync.number, slot.last, slot.reached, deadline_ms})
    out.PutVarint(n);
  ForEachStatement(units, [&](uint64_t position, const Statement& statement) {
    out.PutVarint(position);
    out.PutU8(statement.db);
    out.PutVarint(statement.args.size());
  });
  replication::Request request(options, slot.id);
  // The router must not repeat other jobs, because the caller needs to know of every unknown outcome.
  request.traits = {
      .reads = true, .writes = !job.only_reads(), .idempotent = job.kind == ReplayJob::Kind::kSeal};
  request.args.Reserve(words, bytes + header.size());
  request.args.Append(kName);
  request.args.Append(header);
  ForEachStatement(units, [&](uint64_t, const Statement& statement) {
    for (size_t i = 0; i < statement.args.size(); ++i) request.args.Append(statement.args[i]);
  });
  return request;
}

void RunReplay(CommandContext& context) {
  if (context.argc() < kFirstReplayedWord) return context.reply.Raw(kReplayMalformed);
  context.reply.Raw(SlotReplay(context).Run());
}

std::string ReplayFailure(const replication::Arguments& command, std::string_view error) {
  constexpr size_t kShownBytesMax = 64;
  std::string text = "-ERR " + std::string(command[0]);
  if (command.size() > 1) text.append(" ").append(command[1].substr(0, kShownBytesMax));
  return text.append(" has failed: ").append(error.substr(1));
}

ReplayResult ResultOfReplay(replication::Response response) {
  using enum ReplayResult::Verdict;
  const bool has_run = response.outcome == replication::Outcome::kReply;
  const std::string reply = TakeReply(std::move(response));
  if (!IsError(reply)) return {};
  std::string detail = reply.substr(reply.find(' ') + 1);
  if (detail.ends_with("\r\n")) detail.resize(detail.size() - 2);
  if (!has_run || reply.starts_with("-BUSY ")) return {kRetry, detail};
  if (reply.starts_with("-OOM ")) return {kRetry, detail, /*is_too_large=*/true};
  if (reply == kReplayBehind) return {kBehind, detail};
  if (reply == kReplaySealed) return {kSealed, detail};
  if (reply == kReplayOwnWrites) return {kOwnWrites, detail};
  return {reply.starts_with("-DIVERGED ") ? kDiverged : kFailed, detail};
}

}  // namespace orrery::commands
