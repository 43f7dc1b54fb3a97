#include "server/export/migrate_operation.h"

#include <algorithm>
#include <utility>

#include "orrery/base/reply_line.h"
#include "orrery/resp/numbers.h"
#include "orrery/resp/reply_scanner.h"
#include "server/session/make_reply.h"

namespace orrery::server {
namespace {

constexpr size_t kMigratedKeysPerRound = 16;
constexpr std::string_view kTargetError = "ERR Target instance replied with error: ";

void AppendCommand(std::string_view name, std::span<const std::string> args, std::string* out) {
  resp::ReplyWriter writer(out);
  writer.Array(1 + args.size());
  writer.BulkString(name);
  for (const std::string& arg : args) writer.BulkString(arg);
}

}  // namespace

MigrateOperation::MigrateOperation(LoopContext* context, Session* session, Order order, ReplyTicket ticket)
    : context_(*context), session_(*session), order_(std::move(order)), ticket_(std::move(ticket)) {}

void MigrateOperation::NextRound() {
  round_.clear();
  while (goes_on_ && next_key_ < order_.keys.size() && round_.size() < kMigratedKeysPerRound)
    round_.push_back({order_.keys[next_key_++]});
  if (round_.empty()) return Finish();
  unfinished_ = round_.size();
  for (Item& item : round_) Read(&item);
}

// The version comes first, so the dump is at least as new as the version.
void MigrateOperation::Read(Item* item) {
  const auto on_version = [this, self = shared_from_this(), item](const std::string& version) {
    if (version.starts_with('-')) return OnDumped(item, version);
    item->version = version;
    Run({"pttl", "dump"}, *item, /*is_watched=*/false,
        [this, self, item](const std::string& reply) { OnDumped(item, reply); });
  };
  context_.runner().Watch(item->key, session_.caller(), on_version);
}

void MigrateOperation::OnDumped(Item* item, std::string_view reply) {
  resp::ElementWalker replies(reply, resp::kNoReplyLimits);
  const std::string_view ttl = replies.Next().value_or(reply);
  const std::string_view dump = replies.Next().value_or(reply);
  if (ttl.starts_with('-') || dump.starts_with('-')) {
    NoteError(ReplyLine(ttl.starts_with('-') ? ttl : dump));
    goes_on_ = false;
  } else if (!dump.starts_with("$-1")) {
    const int64_t ttl_ms = resp::ParseInteger(ReplyLine(ttl)).value_or(-1);
    resp::ReplyWriter writer(&item->restore);
    writer.Array(order_.replaces ? 5 : 4);
    writer.BulkString("RESTORE");
    writer.BulkString(item->key);
    writer.BulkInteger(ttl_ms < 0 ? 0 : std::max<int64_t>(ttl_ms, 1));  // 0 means no expiry
    writer.Raw(dump);
    if (order_.replaces) writer.BulkString("REPLACE");
  }
  OnItemDone(&MigrateOperation::OnRoundRead);
}

void MigrateOperation::OnRoundRead() {
  std::erase_if(round_, [](const Item& item) { return item.restore.empty(); });
  if (!goes_on_ || round_.empty()) return NextRound();
  target_ == nullptr ? Connect() : Restore();
}

// Waits for these replies, or else a refused SELECT would send the keys to the wrong database.
void MigrateOperation::Connect() {
  target_ = std::make_shared<MigrateTarget>(context_.parts(), order_.host, order_.port, order_.timeout_ms);
  std::string greeting;
  const bool logs_in = !order_.credentials.empty();
  if (logs_in) AppendCommand("AUTH", order_.credentials, &greeting);
  AppendCommand("SELECT", std::array{std::to_string(order_.db)}, &greeting);
  target_->Exchange(std::move(greeting), logs_in ? 2 : 1,
                    [this, self = shared_from_this()](const auto& lines, std::string_view error) {
                      const auto refusal = std::ranges::find(lines, '-', [](const auto& l) { return l[0]; });
                      if (refusal == lines.end() && error.empty()) return Restore();
                      NoteError(refusal == lines.end() ? std::string(error)
                                                       : std::string(kTargetError) + refusal->substr(1));
                      Finish();
                    });
}

void MigrateOperation::Restore() {
  std::string restores;
  for (Item& item : round_) restores += std::exchange(item.restore, {});
  target_->Exchange(std::move(restores), round_.size(),
                    std::bind_front(&MigrateOperation::OnRestored, shared_from_this()));
}

void MigrateOperation::OnRestored(const std::vector<std::string>& lines, std::string_view error) {
  unfinished_ = 1;
  for (size_t i = 0; i < lines.size(); ++i) {
    if (lines[i] != "+OK") {
      NoteError(std::string(kTargetError) + lines[i].substr(1));
    } else if (!order_.copies) {
      ++unfinished_;
      Delete(&round_[i]);
    }
  }
  if (!error.empty()) {
    NoteError(error);
    goes_on_ = false;
  }
  OnItemDone(&MigrateOperation::NextRound);
}

void MigrateOperation::Delete(const Item* item) {
  Run({"del"}, *item, /*is_watched=*/true, [this, self = shared_from_this(), item](const std::string& reply) {
    if (reply.starts_with("*-1")) return OnDeleteRefused(item);
    if (const std::string_view own = resp::ElementWalker(reply).Next().value_or(reply);
        own.starts_with('-')) {
      const std::string code = own.starts_with("-UNKNOWN") ? "UNKNOWN" : "ERR";
      NoteError(code +
                " The target has a key that could not be deleted here: " + std::string(ReplyLine(own)));
      goes_on_ = false;
    }
    OnItemDone(&MigrateOperation::NextRound);
  });
}

// A key that has expired or was deleted meanwhile is no loss.
void MigrateOperation::OnDeleteRefused(const Item* item) {
  Run({"exists"}, *item, /*is_watched=*/false,
      [this, self = shared_from_this(), item](const std::string& reply) {
        if (reply != "*1\r\n:0\r\n") {
          NoteError("ERR The key '" + std::string(item->key.substr(0, 128)) +
                    "' has changed during MIGRATE, and stays here. The target may have an earlier value");
        }
        OnItemDone(&MigrateOperation::NextRound);
      });
}

void MigrateOperation::Run(std::initializer_list<std::string_view> names, const Item& item, bool is_watched,
                           Reply done) {
  commands::Batch batch;
  batch.is_exec = true;
  for (const std::string_view name : names) {
    const std::array args = {name, item.key};
    batch.statements.push_back(
        {commands::CommandTable::Get().Find(name), session_.db, 2, replication::Arguments(args)});
  }
  if (is_watched) {
    batch.watched.push_back({session_.db, std::string(item.key), item.version});
    batch.written = &session_.written.All();
  }
  Caller caller = session_.caller();
  caller.resp = 2;
  context_.runner().RunBatch(std::move(batch), caller, std::move(done));
}

void MigrateOperation::OnItemDone(Step then) {
  if (--unfinished_ == 0) (this->*then)();
}

void MigrateOperation::NoteError(std::string_view error) {
  if (error_.empty()) error_ = error;
}

void MigrateOperation::Finish() {
  ticket_.Answer(MakeReply(resp::Protocol::kResp2, [this](resp::ReplyWriter& reply) {
    if (!error_.empty()) return reply.Error(error_);
    reply.SimpleString(target_ == nullptr ? "NOKEY" : "OK");
  }));
}

}  // namespace orrery::server
