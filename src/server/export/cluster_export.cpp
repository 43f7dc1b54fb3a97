#include "server/export/cluster_export.h"

#include <algorithm>
#include <utility>

#include "orrery/commands/export_commands.h"
#include "server/config/version.h"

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

ClusterExport::ClusterExport(Worker* worker, const Contents& contents)
    : worker_(*worker),
      contents_(contents),
      databases_(contents.has_keys ? worker_.config().databases : 0),
      format_(contents.format),
      writer_(format_),
      walk_(databases_, &writer_) {}

void ClusterExport::Begin() {
  if (format_ != rdb::ExportFormat::kAuto) BeginFile(format_);
  ScheduleTick();
  ContinueSoon();
}

void ClusterExport::BeginFile(rdb::ExportFormat chosen) {
  format_ = chosen;
  writer_ = rdb::Writer(chosen);
  walk_ = ExportWalk(databases_, &writer_);
  writer_.AddProperty(kVersionProperty, kReleaseVersion);
  writer_.AddProperty("orrery-node", worker_.node().View()->self.ToHex());
  writer_.AddProperty("ctime", std::to_string(worker_.loop().WallMs() / 1000));
  if (contents_.has_functions) {
    for (const auto& [name, library] : worker_.scripts().Libraries().by_name())
      writer_.AddLibrary(*library->source);
  }
}

void ClusterExport::ContinueSoon() {
  if (std::exchange(is_continuation_posted_, true)) return;
  worker_.loop().Post([self = shared_from_this()] {
    self->is_continuation_posted_ = false;
    if (!self->has_ended_) self->Continue();
  });
}

void ClusterExport::Produce() {
  if (HasPartialCopy(worker_)) return Fail(std::string(kPartialCopy));
  if (format_ == rdb::ExportFormat::kAuto && walk_.done())
    BeginFile(walk_.hidden_deadlines() > 0 ? rdb::ExportFormat::kRedis74 : rdb::ExportFormat::kRedis70);
  if (format_ != rdb::ExportFormat::kAuto) WriteKeys();
  if (has_ended_) return;
  while (const auto read = walk_.Next()) Ask(*read);
}

void ClusterExport::Ask(const ExportWalk::Read& read) {
  const commands::CommandSpec& spec = CommandFor(read);
  const std::string slot = std::to_string(read.slot.value_or(0)), order = std::to_string(read.order);
  const std::string format_number = std::to_string(static_cast<int>(format_));
  const std::string_view args[] = {spec.name, slot, order, format_number};
  Caller caller;
  caller.db = static_cast<uint8_t>(read.database);
  caller.timeout_ms = std::max(worker_.config().request_timeout_ms, kExportPageTimeoutMs);
  caller.read_quorum = contents_.read_quorum;
  caller.write_quorum = contents_.write_quorum;
  worker_.runner().Run(spec, {args, static_cast<size_t>(spec.arity)}, caller,
                       [self = shared_from_this(), this, read](std::string reply) {
                         if (has_ended_) return;
                         const Status status = walk_.OnReply(read, reply);
                         status.ok() ? ContinueSoon() : Fail(status.message());
                       });
}

void ClusterExport::WriteKeys() {
  if (walk_.hidden_deadlines() > 0 && contents_.format != rdb::ExportFormat::kRedis70)
    return Fail(
        "the first hash field got an expiry after the file had begun. Export again, or set export-format");
  std::string bytes = walk_.done() ? writer_.Finish() : writer_.Take();
  if (bytes.empty()) return;
  if (const Status status = Write(std::move(bytes)); !status.ok()) return Fail(status.message());
  if (walk_.done()) OnFileEnd();
}

void ClusterExport::ScheduleTick() {
  worker_.loop().After(kExportTickUs, [self = shared_from_this(), this] {
    if (has_ended_) return;
    OnTick();
    walk_.OnTick();
    ScheduleTick();
    Continue();
  });
}

void ClusterExport::Fail(const std::string& why) {
  if (!std::exchange(has_ended_, true)) OnFailure(why);
}

}  // namespace orrery::server
