#include "server/follow/translator.h"

#include <algorithm>

#include "orrery/base/numbers.h"
#include "orrery/base/sort_unique.h"
#include "orrery/base/text.h"
#include "orrery/commands/command_keys.h"
#include "orrery/commands/databases.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/rdb/idempotent_producers.h"

namespace orrery::server::follow {
namespace {

// The commands of a snapshot are numbered. Those of the stream come after them.
constexpr uint64_t kStreamPositions = uint64_t{1} << 48;
constexpr uint64_t kMultiBytesMax = uint64_t{1} << 30;

/// With its first argument, which is nearly always a key or a subcommand.
std::string NameOfCall(commands::Args args) {
  return std::string(args[0]) + (args.size() > 1 ? " " + std::string(args[1]) : "");
}

}  // namespace

Status KeyOfOtherMaster(std::string_view key) {
  return Status::Unavailable("slot " + std::to_string(SlotOf(key)) +
                             " is moving between the source's masters, with the key " + std::string(key));
}

Translator::Translator(Applier* applier, const SlotRanges& slots, uint32_t databases)
    : applier_(*applier), slots_(ListSlots(slots)), databases_(databases) {
  for (const SlotId slot : slots_) is_ours_.set(slot);
}

Status Translator::BeginSnapshot() {
  for (const SlotId slot : slots_) applier_.Add({Task::Kind::kReset, {.slots = {slot}}});
  // One master of a cluster must not remove the functions of the others.
  constexpr std::string_view kFlush[] = {"FUNCTION", "FLUSH"};
  return is_ours_.all() ? AddFromSnapshot(0, kFlush) : Status::Ok();
}

Status Translator::AddFromSnapshot(uint32_t db, commands::Args args) {
  ++position_;
  db_ = db;
  if (Status s = Translate(args); !s.ok()) return s;
  Deliver();
  return Status::Ok();
}

void Translator::BeginStream(const StreamPoint& start) {
  resume_point_ = start;
  db_ = start.db;
  applier_.Add({Task::Kind::kPoint, {}, start});
}

Status Translator::AddFromStream(uint64_t offset, commands::Args args) {
  position_ = kStreamPositions + offset;
  const std::string name = LowerCase(args[0]);
  if (name == "multi" || name == "exec") {
    in_multi_ = name == "multi";
  } else if (name == "select" && args.size() == 2) {
    db_ = static_cast<uint32_t>(ParseInteger(args[1]).value_or(-1));
  } else if (name == "cluster" && args.size() > 2) {
    if (Status s = TranslateClusterCommand(args); !s.ok()) return s;
  } else if (name == "trimslots") {  // RANGES count first last [first last ...]
    for (size_t i = 3; i + 1 < args.size(); i += 2) TranslateFlushSlots(args[i], args[i + 1]);
  } else if (name.starts_with('x')) {
    if (Status s = TranslateStreamCommand(args); !s.ok()) return s;
  } else if (name == "publish" || name == "spublish") {
    messages_.push_back({Task::Kind::kMessage, {.statements = {{.args = replication::Arguments(args)}}}});
  } else if (name != "ping" && name != "replconf") {
    if (Status s = Translate(args); !s.ok()) return s;
  }
  if (in_multi_) {
    const bool fits = offset - resume_point_.offset <= kMultiBytesMax;
    return fits ? Status::Ok() : Status::Invalid("a transaction is larger than 1 GiB");
  }
  Deliver();
  BeginStream({offset, db_});
  return Status::Ok();
}

Status Translator::Translate(commands::Args args) {
  const commands::Resolved found = commands::CommandTable::Get().Resolve(args);
  const auto unsupported = [&] { return Status::Invalid("cannot apply the command " + NameOfCall(args)); };
  if (!found) return unsupported();
  const commands::CommandSpec& spec = *found.command;
  if (found.parent != nullptr && (found.parent->name == "script" || found.parent->name == "function")) {
    TranslateCode(commands::FullName(spec, found.parent), args);
  } else if (spec.name == "flushall") {
    TranslateFlush(std::nullopt);
  } else if (db_ >= commands::UsableDatabases(databases_)) {
    const std::string advice = db_ < commands::kDatabasesMax
                                   ? "raise 'databases'"
                                   : "use a number below " + std::to_string(commands::kDatabasesMax);
    return Status::Invalid("the source uses database " + std::to_string(db_) + "; " + advice + " for " +
                           NameOfCall(args));
  } else if (spec.name == "flushdb") {
    TranslateFlush(static_cast<uint8_t>(db_));
  } else {
    const bool has_keys = spec.handler != nullptr && commands::CallKeyWalk(spec, args).valid();
    return has_keys ? TranslateKeys(spec, args) : unsupported();
  }
  return Status::Ok();
}

Status Translator::TranslateKeys(const commands::CommandSpec& spec, commands::Args args) {
  if (!std::exchange(last_task_is_open_, true)) tasks_.emplace_back();
  Task& task = tasks_.back();
  for (commands::CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) {
    const SlotId slot = SlotOf(args[walk.position()]);
    if (!is_ours_[slot]) return KeyOfOtherMaster(args[walk.position()]);
    task.unit.slots.push_back(slot);
  }
  if (!commands::Dispatcher::SoleSlot(spec, args)) {
    task.unit.needs_holds = true;
    if (spec.routing == commands::RoutingPolicy::kPatterns) task.kind = Task::Kind::kAnyKeys;
  }
  task.unit.position = position_;
  task.unit.statements.push_back(
      {.spec = &spec, .db = static_cast<uint8_t>(db_), .args = replication::Arguments(args)});
  return Status::Ok();
}

Status Translator::TranslateStreamCommand(commands::Args args) {
  std::vector<std::string_view> words(args.begin(), args.end());
  return rdb::StripIdempotentProducers(&words) ? Translate(words) : Status::Ok();
}

// SETSLOT and SYNCSLOTS only announce that slots move. Discovery finds out where they end up.
Status Translator::TranslateClusterCommand(commands::Args args) {
  const std::string name = LowerCase(args[1]);
  if (name == "flushslot") TranslateFlushSlots(args[2], args[2]);
  return name == "flushslot" || name == "setslot" || name == "syncslots" ? Status::Ok() : Translate(args);
}

// A master also flushes slots that belong to another one, for example after it has given them away.
void Translator::TranslateFlushSlots(std::string_view first, std::string_view last) {
  last_task_is_open_ = false;
  const int64_t end = ParseInteger(last).value_or(-1);
  auto slot = std::ranges::lower_bound(slots_, ParseInteger(first).value_or(kSlotCount));
  for (; slot != slots_.end() && *slot <= end; ++slot)
    tasks_.push_back({Task::Kind::kKeys, commands::FlushUnit(position_, *slot, std::nullopt)});
}

void Translator::TranslateFlush(std::optional<uint8_t> db) {
  last_task_is_open_ = false;
  for (const SlotId slot : slots_)
    tasks_.push_back({Task::Kind::kKeys, commands::FlushUnit(position_, slot, db)});
}

// Code lives in the catalog, which has no bookmark. So the commands must be harmless if they run again.
void Translator::TranslateCode(std::string_view name, commands::Args args) {
  replication::Arguments words(args);
  if (name == "function|load") words = replication::Arguments{args[0], args[1], "REPLACE", args.back()};
  if (name == "function|restore" && !commands::EqualsIgnoringCase(args.back(), "flush"))
    words = replication::Arguments{args[0], args[1], args[2], "REPLACE"};
  last_task_is_open_ = false;
  tasks_.push_back({Task::Kind::kNode, {position_, {{.args = std::move(words)}}, {slots_.front()}}});
}

void Translator::Deliver() {
  for (Task& task : tasks_) {
    std::vector<SlotId>& slots = task.unit.slots;
    SortUnique(&slots);
    if (slots.size() > 1) task.unit.needs_holds = true;
    applier_.Add(std::move(task));
  }
  for (Task& message : messages_) applier_.Add(std::move(message));
  tasks_.clear();
  messages_.clear();
  last_task_is_open_ = false;
}

}  // namespace orrery::server::follow
