#include "server/export/export_operation.h"

#include <algorithm>
#include <utility>

#include "orrery/commands/export_commands.h"
#include "server/config/version.h"
#include "server/follow/following.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

constexpr uint64_t kExportTickUs = 1'000'000;
/// A page may hold a key with millions of elements.
constexpr uint32_t kExportPageTimeoutMs = 30'000;

const commands::CommandSpec& CommandFor(const ExportWalk::Read& read) {
  if (read.is_search) return commands::ExportDatabasesCommand();
  return read.slot ? commands::ExportPageCommand() : commands::ExportSlotsCommand();
}

}  // namespace

bool HasPartialCopy(Worker& worker) {
  if (!worker.following().is_active()) return false;
  const std::vector<follow::LinkStatus> links = worker.following().CurrentReport().links;
  return links.empty() || std::ranges::any_of(links, [](const follow::LinkStatus& link) {
           return link.state == follow::LinkStatus::State::kSync || link.replication_id.empty();
         });
}

ExportOperation::ExportOperation(Worker* worker, ClientConnection* client, ReplyTicket ticket, bool closes)
    : client_(client),
      worker_(*worker),
      ticket_(std::move(ticket)),
      closes_(closes),
      options_(client->session().sync),
      databases_(options_.wants_keys ? worker_.config().databases : 0),
      format_(worker_.config().export_format),
      writer_(format_),
      walk_(databases_, &writer_) {}

void ExportOperation::Start() {
  worker_.log().Notice("Exporting to {}", client_->address());
  if (format_ != rdb::ExportFormat::kAuto) BeginFile(format_);
  if (options_.takes_end_mark) {
    // No value may contain these 40 bytes.
    end_mark_ = scripting::Sha1Hex(client_->address() + " " + std::to_string(worker_.loop().MonotonicUs()));
    client_->SendPart("$EOF:" + end_mark_ + "\r\n");
  }
  client_->SetDrainListener([self = weak_from_this()] {
    if (const auto operation = self.lock()) operation->ContinueSoon();
  });
  ScheduleTick();
  ContinueSoon();
}

void ExportOperation::BeginFile(rdb::ExportFormat format) {
  format_ = format;
  writer_ = rdb::Writer(format);
  walk_ = ExportWalk(databases_, &writer_);
  writer_.AddProperty("orrery-ver", kReleaseVersion);
  writer_.AddProperty("ctime", std::to_string(worker_.loop().WallMs() / 1000));
  if (options_.wants_functions) {
    for (const auto& [name, library] : worker_.scripts().Libraries().by_name())
      writer_.AddLibrary(*library->source);
  }
}

void ExportOperation::ContinueSoon() {
  if (std::exchange(is_continuation_posted_, true)) return;
  worker_.loop().Post([self = shared_from_this()] {
    self->is_continuation_posted_ = false;
    self->Continue();
  });
}

void ExportOperation::Continue() {
  if (client_ == nullptr) return;
  if (client_->closed()) return Fail("the connection was closed");
  if (client_->has_unsent_output()) return;
  if (is_spool_complete_) return SendSpooled();
  if (HasPartialCopy(worker_)) return Fail(std::string(kPartialCopy));
  if (format_ == rdb::ExportFormat::kAuto && walk_.done())
    BeginFile(walk_.hidden_deadlines() > 0 ? rdb::ExportFormat::kRedis74 : rdb::ExportFormat::kRedis70);
  if (format_ != rdb::ExportFormat::kAuto) SendKeys();
  if (client_ == nullptr) return;
  while (const auto read = walk_.Next()) Ask(*read);
}

void ExportOperation::Ask(const ExportWalk::Read& read) {
  const commands::CommandSpec& spec = CommandFor(read);
  const std::string slot = std::to_string(read.slot.value_or(0)), order = std::to_string(read.order);
  const std::string format = std::to_string(static_cast<int>(format_));
  const std::string_view args[] = {spec.name, slot, order, format};
  Caller caller;
  caller.db = static_cast<uint8_t>(read.database);
  caller.timeout_ms = std::max(worker_.config().request_timeout_ms, kExportPageTimeoutMs);
  caller.read_quorum = client_->session().read_quorum;
  caller.write_quorum = client_->session().write_quorum;
  worker_.runner().Run(spec, {args, static_cast<size_t>(spec.arity)}, caller,
                       [self = shared_from_this(), this, read](std::string reply) {
                         if (client_ == nullptr) return;
                         const Status status = walk_.OnReply(read, reply);
                         status.ok() ? ContinueSoon() : Fail(status.message());
                       });
}

Status ExportOperation::Write(std::string bytes) {
  if (bytes.empty()) return Status::Ok();
  if (!options_.takes_end_mark) return spool_.Append(bytes);
  client_->SendPart(std::move(bytes));
  return Status::Ok();
}

void ExportOperation::SendKeys() {
  if (walk_.hidden_deadlines() > 0 && !may_hide_deadlines_)
    return Fail(
        "the first hash field got an expiry after the file had begun. Export again, or set export-format");
  if (Status status = Write(walk_.done() ? writer_.Finish() : writer_.Take()); !status.ok())
    return Fail(status.message());
  if (walk_.done()) EndFile();
}

void ExportOperation::EndFile() {
  if (options_.takes_end_mark) return Succeed();
  is_spool_complete_ = true;
  client_->SendPart("$" + std::to_string(spool_.unread_bytes()) + "\r\n");
  ContinueSoon();
}

void ExportOperation::SendSpooled() {
  if (spool_.unread_bytes() == 0) return Succeed();
  Result<std::string> piece = spool_.Read();
  if (!piece.ok()) return Fail(piece.status().message());
  client_->SendPart(std::move(*piece));
  ContinueSoon();
}

void ExportOperation::ScheduleTick() {
  worker_.loop().After(kExportTickUs, [self = shared_from_this(), this] {
    if (client_ == nullptr) return;
    // Empty lines keep the client waiting for the length.
    if (is_spooling()) client_->SendPart("\n");
    walk_.OnTick();
    ScheduleTick();
    Continue();
  });
}

void ExportOperation::Succeed() {
  worker_.log().Notice("Exported {} keys to {}", walk_.keys(), client_->address());
  if (format_ == rdb::ExportFormat::kRedis74)
    worker_.log().Notice("The file needs Redis 7.4 or later. For other servers, set export-format");
  if (walk_.hidden_deadlines() > 0) {
    worker_.log().Warning(
        "The export has {} expiring hash fields. Redis and Valkey will load them without their expiry. To "
        "keep it, set export-format to redis-7.4 or valkey-9",
        walk_.hidden_deadlines());
  }
  for (const uint32_t database : walk_.databases_beyond()) {
    worker_.log().Warning(
        "The export has keys of database {}, but 'databases' is {}. A server needs more databases to load "
        "them",
        database, databases_);
  }
  if (closes_) client_->CloseAfterReplies();
  client_ = nullptr;
  ticket_.Answer(end_mark_);
}

void ExportOperation::Fail(const std::string& why) {
  worker_.log().Warning("The export to {} failed: {}", client_->address(), why);
  // Once the file has begun, the client would take an error for data.
  is_spooling() ? client_->CloseAfterReplies() : client_->Close();
  client_ = nullptr;
  ticket_.Answer("-ERR The export failed: " + why + "\r\n");
}

}  // namespace orrery::server
