#include "server/export/export_walk.h"

#include <algorithm>

#include "orrery/base/reply_line.h"
#include "orrery/commands/databases.h"
#include "orrery/commands/export_commands.h"

namespace orrery::server {
namespace {

/// The larger the pages are, the fewer are in flight.
constexpr size_t kExportWindowBytes = size_t{1} << 20;
constexpr size_t kExportWindowMax = 32;
constexpr int kExportFailuresMax = 10;

}  // namespace

ExportWalk::ExportWalk(uint32_t databases, rdb::Writer* writer)
    : databases_(commands::UsableDatabases(databases)), writer_(writer) {
  if (databases_ > 0) rounds_.assign(2, {.is_search = true});  // the databases go in between
}

std::optional<ExportWalk::Read> ExportWalk::Next() {
  if (reads_.empty() && in_flight_ == 0 && !done()) {
    reads_.push_back(rounds_.front());
    rounds_.pop_front();
  }
  if (reads_.empty() || in_flight_ >= window_ || is_paused_) return std::nullopt;
  const Read read = reads_.front();
  reads_.pop_front();
  ++in_flight_;
  return read;
}

Status ExportWalk::OnReply(Read read, std::string_view reply) {
  --in_flight_;
  if (Take(read, reply)) return Status::Ok();
  is_paused_ = true;
  window_ = 1;
  ++read.failures;
  reads_.push_front(read);
  if (read.failures < kExportFailuresMax) return Status::Ok();
  const std::string_view why = reply.starts_with('-') ? ReplyLine(reply) : "malformed reply";
  return Status::Unavailable("cannot read " +
                             (read.slot ? "slot " + std::to_string(*read.slot) : "the slots") + ": " +
                             std::string(why));
}

bool ExportWalk::Take(const Read& read, std::string_view reply) {
  if (read.is_search) return TakeDatabases(reply);
  return read.slot ? TakePage(read, reply) : TakeSlots(read, reply);
}

bool ExportWalk::TakeDatabases(std::string_view reply) {
  const auto databases = commands::ParseExportDatabases(reply);
  if (!databases) return false;
  auto next = rounds_.begin();
  for (const uint8_t database : *databases) {
    if (databases_found_.insert(database).second) next = rounds_.insert(next, {database}) + 1;
  }
  return true;
}

bool ExportWalk::TakeSlots(const Read& read, std::string_view reply) {
  const auto slots = commands::ParseExportSlots(reply);
  if (!slots) return false;
  for (const SlotId slot : *slots) reads_.push_back({read.database, slot});
  return true;
}

bool ExportWalk::TakePage(const Read& read, std::string_view reply) {
  const auto page = commands::ParseExportPage(reply);
  if (!page) return false;
  writer_->AddKeys(read.database, page->bytes);
  keys_ += page->keys;
  if (page->keys > 0 && read.database >= databases_) databases_beyond_.insert(read.database);
  hidden_deadlines_ += page->hidden_deadlines;
  if (page->next_order != 0) reads_.push_front({read.database, read.slot, page->next_order});
  window_ = std::min({window_ + 1, kExportWindowBytes / reply.size() + 1, kExportWindowMax});
  return true;
}

}  // namespace orrery::server
