#include "commands/batches/script_session.h"

#include <algorithm>
#include <utility>

#include "commands/table/error_texts.h"
#include "commands/table/sort_arguments.h"
#include "commands/table/stream_read_arguments.h"
#include "orrery/commands/databases.h"
#include "orrery/resp/numbers.h"

namespace orrery::commands {
namespace {

// A script that only makes calls that the session answers itself must pause, too.
constexpr int kOwnRepliesPerSlice = 1000;

}  // namespace

Args KeysOfScript(Args args) {
  const auto count = static_cast<size_t>(resp::ParseInteger(args[kFirstScriptKey - 1]).value_or(0));
  return args.subspan(kFirstScriptKey, std::min(count, args.size() - kFirstScriptKey));
}

void PublishMessages(const ScriptHost& host, const Batch& batch, ScriptMessages messages) {
  if (batch.messages != nullptr) return batch.messages->swap(messages);
  for (const auto& [statement, message] : messages) host.publish(ViewsOf(message));
}

ScriptSession::ScriptSession(const ScriptHost& host, Shared* shared, const scripting::Program& program,
                             bool read_only, Args args, uint8_t db, uint8_t resp)
    : host_(host), shared_(*shared), read_only_(read_only), db_(db) {
  const Args keys = KeysOfScript(args);
  run_ = host.engine->Start(program, keys, args.subspan(kFirstScriptKey + keys.size()),
                            static_cast<resp::Protocol>(resp));
  run_.SetPermissionCheck([this](Args call) { return PermissionFor(call); });
}

void ScriptSession::Restrict(std::shared_ptr<const Restriction> restriction,
                             std::function<void(const Refusal&)> on_refusal) {
  restriction_ = std::move(restriction);
  on_refusal_ = std::move(on_refusal);
}

ScriptSession::Step ScriptSession::Resume(std::string reply) {
  for (int calls = 0; calls < kOwnRepliesPerSlice; ++calls) {
    if (!own_reply_.empty()) reply = std::exchange(own_reply_, {});
    if (spec_ != nullptr && host_.on_call) host_.on_call(*spec_, reply);
    const Step step = run_.Resume(std::exchange(reply, {}));
    spec_ = nullptr;
    if (step != Step::kCall) return step;
    resp::ReplyWriter writer(&own_reply_, run_.protocol());
    if (const std::string_view error = Resolve(); !error.empty()) {
      writer.Error(error);
    } else if (spec_->routing == RoutingPolicy::kServer) {
      AnswerIfTrivial(&writer);
    }
    if (own_reply_.empty()) return Step::kCall;
  }
  return Step::kPaused;
}

std::string_view ScriptSession::Resolve() {
  args_ = run_.call();
  if (host_.own_name) {
    own_name_ = host_.own_name(args_[0]);
    rewritten_.assign(args_.begin(), args_.end());
    rewritten_[0] = own_name_;
    args_ = rewritten_;
  }
  const CommandSpec* parent = nullptr;
  const CommandSpec* found = CommandTable::Get().Lookup(args_, &parent);
  if (found == nullptr) return "ERR Unknown Redis command called from script";
  if (!ArityAllows(*found, args_.size())) return "ERR Wrong number of args calling Redis command from script";
  const bool node_decides = found->role == Role::kDebug && host_.run_on_node;
  if ((found->flags & kNoscript) != 0 && !node_decides)
    return "ERR This Redis command is not allowed from script";
  const std::optional<Refusal> refusal =
      restriction_ != nullptr ? CheckRights(restriction_->rights, *found, args_, db_) : std::nullopt;
  if (refusal && !refusal->is_commands_own_error()) return Refuse(*refusal);
  if ((found->flags & kWrite) != 0 && read_only_ && host_.is_replica && host_.is_replica())
    return "READONLY You can't write against a read only replica.";
  if (found->counts_as_write() && read_only_)
    return "ERR Write commands are not allowed from read-only scripts.";
  if ((found->flags & kDenyOom) != 0 && refuses_growth_) return kOutOfRoom;
  if (refusal) return Refuse(*refusal);
  if ((found->flags & kWrite) != 0) refuses_growth_ = false;
  if (found->routing == RoutingPolicy::kStreams && ParseStreamRead(*found, args_).has_block_option)
    return refusal_ =
               "ERR " + std::string(args_[0]) + " command is not allowed with BLOCK option from scripts";
  if (found->routing == RoutingPolicy::kPatterns) MarkUnsorted();
  spec_ = found;
  return host_.refusal != nullptr ? host_.refusal(*found) : std::string_view();
}

std::string_view ScriptSession::Refuse(const Refusal& refusal) {
  on_refusal_(refusal);
  return refusal_ = refusal.ErrorInScript(restriction_->user);
}

scripting::Permission ScriptSession::PermissionFor(Args args) const {
  using enum scripting::Permission;
  const CommandSpec* parent = nullptr;
  const CommandSpec* spec = CommandTable::Get().Lookup(args, &parent);
  if (spec == nullptr) return kUnknownCommand;
  if (restriction_ == nullptr) return kAllowed;
  return ArityAllows(*spec, args.size()) && !CheckRights(restriction_->rights, *spec, args, db_) ? kAllowed
                                                                                                 : kDenied;
}

void ScriptSession::MarkUnsorted() {
  if (const SortArguments sort = ParseSort(args_, true); sort.sorts || !sort.error.empty()) return;
  rewritten_ = std::vector(args_.begin(), args_.end());
  rewritten_.insert(rewritten_.end(), {"BY", kUnsortedInScript});
  args_ = rewritten_;
}

// SELECT concerns only the script. TIME is common enough to be answered wherever the script runs.
void ScriptSession::AnswerIfTrivial(resp::ReplyWriter* writer) {
  if (spec_->role == Role::kSelect) return Select(writer);
  if (spec_->role == Role::kTime) {
    const auto now_us = static_cast<int64_t>(shared_.clock.Read());
    writer->Array(2);
    writer->BulkInteger(now_us / 1'000'000);
    return writer->BulkInteger(now_us % 1'000'000);
  }
  if (!host_.run_on_node) writer->Error("ERR this node cannot run the command");
}

void ScriptSession::Select(resp::ReplyWriter* writer) {
  const Result<uint8_t> db = ParseDatabase(args_[1], shared_.databases);
  if (!db.ok()) return writer->Error(db.status().message());
  db_ = *db;
  writer->Ok();
}

}  // namespace orrery::commands
