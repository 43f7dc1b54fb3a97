// Guesses which rows a request reads, so that they are in memory and in the processor's cache when it runs. A
// wrong guess costs only time.

#include <algorithm>
#include <string>

#include "commands/batches/batch_requests.h"
#include "commands/batches/script_session.h"
#include "commands/handlers/internal_commands.h"
#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/command_keys.h"
#include "orrery/commands/command_table.h"
#include "orrery/commands/executor.h"
#include "orrery/storage/disk_read.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"

namespace orrery::commands {
namespace {

using storage::RowTag;

// Of one request. The guesses must stay cheap, also if all rows are in memory.
constexpr size_t kGuessesMax = 64;
constexpr size_t kWholeKeyRows = 512;
constexpr size_t kFirstKeyRows = 16;
constexpr size_t kPageRowsMax = 2048;
// A queue begins with the deleted rows of all its pops. Commands on lists find their rows through the index.
constexpr uint64_t kListSkipsMax = 512;

RowTag TagOfGroup(std::string_view group) {
  if (group == "hash") return RowTag::kHash;
  if (group == "set") return RowTag::kSet;
  if (group == "sorted-set" || group == "geo") return RowTag::kZset;
  if (group == "list") return RowTag::kList;
  return group == "stream" ? RowTag::kStream : RowTag::kString;
}

// Calls visit for the first statements of a batch, unless WATCH has just read its keys.
template <typename Visit>
void VisitStatements(std::string_view batch, uint64_t count_max, const Visit& visit) {
  Decoder in(batch);
  DecodeBatchHeader(&in);
  if (in.GetCount() > 0) return;
  static thread_local DecodedStatement statement;
  for (uint64_t left = std::min(in.GetCount(), count_max); left > 0; --left) {
    DecodeStatement(&in, &statement);
    if (!in.ok()) return;
    visit(statement);
  }
}

storage::RowHints HintsForBatch(const replication::Request& request, const storage::RowStore& store) {
  storage::RowHints hints{};
  size_t count = 0;
  VisitStatements(request.args[1], hints.size(), [&](const DecodedStatement& statement) {
    const size_t key = statement.program.sha.empty() ? 1 : kFirstScriptKey;
    if (key < statement.args.size())
      hints[count++] = store.HintForKey(request.slot, statement.db, statement.args[key]);
  });
  return hints;
}

uint64_t NumberIn(std::string_view argument) {
  return static_cast<uint64_t>(ParseInteger(argument).value_or(0));
}

// 0 if the request walks no keys.
size_t KeysOfPage(const replication::Request& request) {
  const replication::Arguments& args = request.args;
  if (IsInternalRequest(InternalRequest::kExport, request)) return kExportPageKeys;
  if (!IsInternalRequest(InternalRequest::kScan, request) || args.size() < 3) return 0;
  const bool only_counts = args[args.size() - 2] == "ACCEPT";
  return only_counts ? 0 : NumberIn(args[2]);
}

class MissGuesser {
 public:
  MissGuesser(SlotId slot, bool has_collections, const storage::RowStore& store,
              std::vector<storage::DiskRead>* reads)
      : slot_(slot), has_collections_(has_collections), store_(store), reads_(*reads) {}

  void ForCommand(uint8_t db, Args args) {
    const CommandSpec* parent = nullptr;
    const CommandSpec* const spec = args.size() < 2 ? nullptr : CommandTable::Get().Lookup(args, &parent);
    if (spec == nullptr || !ArityAllows(*spec, args.size())) return;
    const RowTag tag = has_collections_ ? TagOfGroup(spec->group) : RowTag::kString;
    for (CallKeyWalk walk(*spec, args); walk.valid() && guesses_ < kGuessesMax; walk.Next()) {
      if (spec->routing != RoutingPolicy::kOneKey && SlotOf(args[walk.position()]) != slot_) continue;
      prefix_ = storage::StoredTagPrefix(slot_, db, args[walk.position()], tag);
      const bool lacks_summary = has_collections_ && Want(storage::Table::kIndex, SummaryKey());
      tag == RowTag::kString ? void(Want(storage::Table::kRows, prefix_))
                             : ForElements(*spec, args, tag, lacks_summary);
    }
  }

  void ForBatch(std::string_view batch) {
    VisitStatements(batch, kGuessesMax,
                    [this](const DecodedStatement& one) { ForCommand(one.db, one.args); });
  }

  // A page of SCAN, KEYS or an export. These ask many slots at once. The rows stay out of memory, where the
  // walk would find them and make them count as used.
  void ForKeys(uint8_t db, uint64_t order, size_t count) {
    storage::DiskRead read{.key = storage::WithSlot(slot_, storage::DbPrefix(db)),
                           .rows_max = std::min(count, kPageRowsMax) + kFirstKeyRows,
                           .only_fills_caches = true};
    if (order != 0) read.from = storage::WithSlot(slot_, storage::OrderPrefix(db, order));
    if (order == 0) Want(storage::Table::kCounts, read.key);
    for (const storage::Table table : {storage::Table::kRows, storage::Table::kIndex}) {
      if (table == storage::Table::kIndex && !has_collections_) continue;
      if (store_.LacksRun(table, read.key, read.start(), read.rows_max))
        reads_.emplace_back(read).table = table;
    }
  }

 private:
  static std::string_view SummaryKey() { return std::string_view(prefix_).substr(0, prefix_.size() - 1); }

  // Returns whether the store lacks the key.
  bool Want(storage::Table table, std::string_view key) {
    ++guesses_;
    if (!store_.Lacks(table, key)) return false;
    reads_.push_back({table, std::string(key)});
    return true;
  }

  void WantFirstRows(size_t count, uint64_t skips_max = storage::kAllSkips) {
    if (store_.LacksRun(storage::Table::kRows, prefix_, prefix_, kFirstKeyRows))
      reads_.push_back({.key = prefix_, .rows_max = count, .skips_max = skips_max});
  }

  // Of a cold collection, other commands get the first rows. Most collections have no more.
  void ForElements(const CommandSpec& spec, Args args, RowTag tag, bool is_cold) {
    // A key without a summary has no elements.
    if (is_cold) {
      reads_.back().children = prefix_;
    } else if (const auto summary = store_.View(storage::Table::kIndex, SummaryKey());
               summary.ok() && !*summary) {
      return;
    }
    const ElementRange& elements = spec.elements;
    if (elements.is_whole_key) return WantFirstRows(kWholeKeyRows);
    if (elements.first == 0) {
      if (is_cold) WantFirstRows(kFirstKeyRows, tag == RowTag::kList ? kListSkipsMax : 0);
      return;
    }
    for (size_t i = elements.first; i < args.size() && guesses_ < kGuessesMax; i += elements.step)
      Want(storage::Table::kRows, types::ElementRowKey(prefix_, tag, args[i]));
  }

  static inline thread_local std::string prefix_;  // of the key's rows, with the slot and the tag

  const SlotId slot_;
  const bool has_collections_;
  const storage::RowStore& store_;
  std::vector<storage::DiskRead>& reads_;
  size_t guesses_ = 0;
};

}  // namespace

// Guesses that the first argument is a key, as it is for most requests.
storage::RowHints Executor::GuessRows(const replication::Request& request,
                                      const storage::RowStore& store) const {
  const replication::Arguments& args = request.args;
  if (args.size() < 2) return {};
  if (IsInternalRequest(InternalRequest::kBatch, request)) return HintsForBatch(request, store);
  storage::RowHints hints{store.HintForKey(request.slot, request.db, args[1])};
  const CommandSpec* const spec = args.size() > 2 ? CommandTable::Get().Find(args[0]) : nullptr;
  if (spec == nullptr || spec->elements.first == 0) return hints;
  const RowTag tag = TagOfGroup(spec->group);
  const InlineBytes prefix = storage::StoredTagPrefix(request.slot, request.db, args[1], tag);
  for (size_t i = spec->elements.first, count = 1; i < args.size() && count < hints.size();
       i += spec->elements.step)
    hints[count++] = store.HintFor(storage::Table::kRows, types::ElementRowKey(prefix, tag, args[i]));
  return hints;
}

void Executor::GuessMisses(const replication::Request& request, bool slot_has_collections,
                           const storage::RowStore& store, std::vector<storage::DiskRead>* reads) const {
  if (request.args.size() < 2) return;
  MissGuesser guesser(request.slot, slot_has_collections, store, reads);
  if (IsInternalRequest(InternalRequest::kBatch, request)) return guesser.ForBatch(request.args[1]);
  if (const size_t keys = KeysOfPage(request); keys > 0 && !ORRERY_MUTATION("keys-walked-on-the-loop"))
    return guesser.ForKeys(request.db, NumberIn(request.args[1]), keys);
  guesser.ForCommand(request.db, ViewsOf(request.args));
}

}  // namespace orrery::commands
