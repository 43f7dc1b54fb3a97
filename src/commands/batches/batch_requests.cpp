#include "commands/batches/batch_requests.h"

#include "commands/across_slots/malformed.h"
#include "commands/batches/key_version.h"
#include "orrery/commands/rights.h"

namespace orrery::commands {
namespace {

// Flags in the first byte of a batch. Release 0.2 takes any of them for the first.
constexpr uint8_t kBatchIsExec = 1;
constexpr uint8_t kBatchIsPipeline = 2;
constexpr uint8_t kBatchHasThreshold = 4;
constexpr uint8_t kBatchCountsOwnNode = 8;
// Flags in the last byte of a script. Rights follow it, from kUsersLevel on.
constexpr uint8_t kScriptIsReadOnly = 1;
constexpr uint8_t kScriptHasRights = 2;
// No RESP reply begins with it.
constexpr char kMessagesMark = 'm';

void EncodeArguments(const replication::Arguments& args, Encoder* out) {
  out->PutVarint(args.size());
  for (size_t i = 0; i < args.size(); ++i) out->PutBytes(args[i]);
}

void EncodeStatement(const Statement& statement, size_t source_bytes_max, Encoder* out) {
  out->PutU8(statement.db);
  out->PutU8(statement.resp);
  EncodeArguments(statement.args, out);
  if (!statement.script) return out->PutVarint(0);  // an empty SHA1
  out->PutBytes(statement.script->sha);
  const bool has_source = statement.script->source->size() <= source_bytes_max;
  out->PutU8(has_source ? 1 : 0);
  if (has_source) out->PutBytes(*statement.script->source);
  out->PutBytes(statement.script->function);
  const Restriction* restriction = statement.script->restriction.get();
  out->PutU8(static_cast<uint8_t>((statement.script->read_only ? kScriptIsReadOnly : 0) |
                                  (restriction != nullptr ? kScriptHasRights : 0)));
  if (restriction != nullptr) out->PutBytes(restriction->description);
}

void EncodeBatchHeader(const SessionOptions& session, const Batch& batch, Encoder* out) {
  uint8_t flags = 0;
  if (batch.is_exec) flags |= kBatchIsExec;
  if (batch.is_pipeline) flags |= kBatchIsPipeline;
  if (!batch.busy_threshold_ms) return out->PutU8(flags);
  if (session.own_slots_only) flags |= kBatchCountsOwnNode;
  out->PutU8(flags | kBatchHasThreshold);
  out->PutVarint(*batch.busy_threshold_ms);
}

replication::Traits TraitsOfBatch(const Batch& batch) {
  replication::Traits all{.reads = !batch.watched.empty(), .blind = batch.watched.empty()};
  for (const Statement& statement : batch.statements) {
    const replication::Traits one =
        statement.script ? replication::Traits{.reads = true, .writes = !statement.script->read_only}
                         : TraitsOf(*statement.spec, statement.args);
    all.reads = all.reads || one.reads;
    all.writes = all.writes || one.writes;
    all.blind = all.blind && one.blind;
  }
  return all;
}

}  // namespace

replication::Request WatchRequest(const SessionOptions& session, uint8_t db, std::string_view key) {
  replication::Request request(session, SlotOf(key));
  request.db = db;
  BeginInternalRequest(InternalRequest::kWatch, &request);
  request.args.Append(key);
  return request;
}

// Earlier releases do not take the version, but then it has no time.
replication::Request WatchCheckRequest(const SessionOptions& session, const WatchedKey& watched) {
  replication::Request request = WatchRequest(session, watched.db, watched.key);
  if (HasTime(watched.version)) request.args.Append(watched.version);
  return request;
}

bool ShowsChange(std::string_view reply, const WatchedKey& watched) {
  return HashOfVersion(reply) != HashOfVersion(watched.version);
}

replication::Request BatchRequest(const SessionOptions& session, SlotId slot, const Batch& batch,
                                  size_t source_bytes_max) {
  constexpr size_t kUsualBytes = 512;
  constexpr size_t kCopiedBytesMax = size_t{64} << 10;
  const size_t argument_bytes = ArgumentBytes(batch.statements);
  std::string bytes;
  bytes.reserve(kUsualBytes + argument_bytes + argument_bytes / 16);  // with room for their lengths
  Encoder out(&bytes);
  EncodeBatchHeader(session, batch, &out);
  out.PutVarint(batch.watched.size());
  for (const WatchedKey& watched : batch.watched) {
    out.PutU8(watched.db);
    out.PutBytes(watched.key);
    out.PutBytes(watched.version);
  }
  out.PutVarint(batch.statements.size());
  for (const Statement& statement : batch.statements) EncodeStatement(statement, source_bytes_max, &out);
  replication::Request request(session, slot);
  request.traits = TraitsOfBatch(batch);
  const std::string_view name = SpecOf(InternalRequest::kBatch).name;
  if (bytes.size() <= kCopiedBytesMax) {
    request.args = replication::Arguments{name, bytes};
  } else {
    const SharedBytes kept = SharedBytes::Of(std::move(bytes));
    const SharedStringsPtr shared = ShareStrings({name, kept.view}, kept.owner);
    request.args.Assign(shared->strings, shared);
  }
  return request;
}

void PrependMessages(const ScriptMessages& messages, size_t start, resp::ReplyWriter* reply) {
  if (messages.empty() || reply->has_overflowed()) return;
  std::string bytes(1, kMessagesMark);
  Encoder out(&bytes);
  out.PutVarint(messages.size());
  for (const auto& [statement, message] : messages) {
    out.PutVarint(statement);
    EncodeArguments(message, &out);
  }
  bytes.append(reply->out(), start);
  reply->Rewind(start);
  reply->Raw(bytes);
}

ScriptMessages TakeMessages(std::string* reply) {
  constexpr size_t kWordsOfMessage = 3;
  ScriptMessages messages;
  if (!reply->starts_with(kMessagesMark)) return messages;
  Decoder in(std::string_view(*reply).substr(1));
  for (uint64_t left = in.GetCount(); left > 0 && in.ok(); --left) {
    replication::Arguments& message = messages.emplace(in.GetVarint(), replication::Arguments())->second;
    if (in.GetCount() != kWordsOfMessage) in.Fail();
    while (message.size() < kWordsOfMessage) message.Append(in.GetBytes());
  }
  if (in.ok()) {
    reply->erase(0, reply->size() - in.remaining());
    return messages;
  }
  *reply = kMalformedReply;
  return {};
}

BatchHeader DecodeBatchHeader(Decoder* in) {
  const uint8_t flags = in->GetU8();
  BatchHeader header{(flags & kBatchIsExec) != 0, (flags & kBatchIsPipeline) != 0};
  if ((flags & kBatchHasThreshold) != 0) header.busy_threshold_ms = in->GetVarint();
  header.counts_own_node = (flags & kBatchCountsOwnNode) != 0;
  return header;
}

WatchedKey DecodeWatchedKey(Decoder* in) {
  return {in->GetU8(), std::string(in->GetBytes()), std::string(in->GetBytes())};
}

void DecodeStatement(Decoder* in, DecodedStatement* statement) {
  statement->db = in->GetU8();
  statement->resp = in->GetU8();
  statement->args.resize(in->GetCount());
  for (std::string_view& arg : statement->args) arg = in->GetBytes();
  statement->program.sha = in->GetBytes();
  const bool is_script = !statement->program.sha.empty();
  if (statement->args.size() < (is_script ? 3U : 1U)) in->Fail();
  if (!is_script) return;
  statement->has_source = in->GetU8() != 0;
  statement->program.source = statement->has_source ? in->GetBytes() : std::string_view();
  statement->program.function = in->GetBytes();
  const uint8_t flags = in->GetU8();
  statement->read_only = (flags & kScriptIsReadOnly) != 0;
  statement->rights = (flags & kScriptHasRights) != 0 ? in->GetBytes() : std::string_view();
}

}  // namespace orrery::commands
