#include "commands/handlers/collection_support.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "commands/handlers/hashes/hash_support.h"
#include "commands/handlers/keys/object_encoding.h"
#include "commands/handlers/keys/scan_cursor.h"
#include "commands/handlers/sorted_sets/zset_support.h"
#include "orrery/base/glob.h"
#include "orrery/types/element.h"
#include "orrery/types/set_type.h"
#include "orrery/types/zset_score.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using ShownRow = storage::Transaction::ShownRow;

/// For sampling with replacement: the most elements per reply.
constexpr uint64_t kRepeatedSamplesMax = uint64_t{1} << 20;

struct ScanOptions {
  uint64_t order = 0;
  uint64_t count = 10;
  std::string_view pattern = "*";
  bool names_only = false;
};

// Returns false after replying with an error.
bool ParseScanOptions(CommandContext& context, KeyType type, ScanOptions* options) {
  for (size_t i = 3; i < context.argc(); ++i) {
    if (type == KeyType::kHash && Is(context.arg(i), "novalues")) {
      options->names_only = true;
      continue;
    }
    if (i + 1 == context.argc()) return context.reply.Error(kSyntaxError), false;
    if (Is(context.arg(i), "count")) {
      const auto count = IntegerArg(context, ++i);
      if (!count) return false;
      if (*count < 1) return context.reply.Error(kSyntaxError), false;
      options->count = static_cast<uint64_t>(*count);
    } else if (Is(context.arg(i), "match")) {
      options->pattern = context.arg(++i);
    } else {
      return context.reply.Error(kSyntaxError), false;
    }
  }
  return true;
}

// Visits all elements in the order that clients see. `value` is a field's value or a member's score.
void VisitInShownOrder(CommandContext& context, KeyType type,
                       const std::function<void(std::string_view element, std::string_view value)>& visit) {
  if (type == KeyType::kHash) {
    HashAt(context).VisitFields([&](const types::Field& field) { visit(field.name, field.value); });
  } else if (type == KeyType::kSet) {
    const types::SetKey set(&context.transaction, context.db(), context.arg(1));
    set.VisitMembers([&](std::string_view member) { visit(member, {}); });
  } else {
    const types::ZsetKey zset = ZsetAt(context, 1);
    zset.VisitRange({0, zset.Count()}, false, [&](std::string_view member, double score) {
      visit(member, DoubleToText(score));
      return true;
    });
  }
}

// Visits one page in hash order. Returns the cursor of the next page, or 0.
uint64_t VisitPage(const types::CollectionKey& key, const ScanOptions& options,
                   const std::function<void(std::string_view element, const ShownRow& row)>& visit) {
  if (options.order >> types::kElementOrderBits != 0) return 0;
  uint64_t looked_at = 0, next_order = 0, last_order = 0;
  key.VisitShown(types::ElementOrderBytes(options.order), [&](std::string_view element, const ShownRow& row) {
    // A cursor stores only the hash order, so elements with the same order must share a page.
    const uint64_t order = types::ElementOrder(element);
    if (looked_at >= options.count && order != last_order) {
      next_order = order;
      return false;
    }
    ++looked_at;
    last_order = order;
    visit(element, row);
    return true;
  });
  return next_order;
}

// The result points into the row or into *scratch.
std::string_view ValueOrScore(KeyType type, const ShownRow& row, std::string* scratch) {
  if (type != KeyType::kZset) return types::ShowValue(row, scratch);
  return *scratch =
             DoubleToText(row.row == nullptr ? types::ShowScore(row.value) : types::ShowScore(*row.row));
}

}  // namespace

void ReplyScan(CommandContext& context, const types::CollectionKey& key) {
  const KeyType type = key.own_type();
  const auto cursor = ParseCursorNumber(context.arg(2));
  if (!cursor) return context.reply.Error("ERR invalid cursor");
  ScanOptions options{.order = *cursor, .names_only = type == KeyType::kSet};
  if (!TypeFits(context, key, type)) return;
  if (key.exists() && !ParseScanOptions(context, type, &options)) return;
  std::string scratch;
  const size_t start = context.reply.Position();
  uint64_t shown = 0, next_cursor = 0;
  const auto matches = [&](std::string_view element) {
    return options.pattern == "*" || GlobMatches(options.pattern, element);
  };
  const auto show = [&](std::string_view element, std::string_view value) {
    ++shown;
    context.reply.BulkString(element);
    if (!options.names_only) context.reply.BulkString(value);
  };
  // A scan that has begun in pages goes on in pages, so that no element comes twice.
  if (*cursor == 0 && key.exists() && IsCompact(key)) {
    VisitInShownOrder(context, type, [&](std::string_view element, std::string_view value) {
      if (matches(element)) show(element, value);
    });
  } else {
    next_cursor = VisitPage(key, options, [&](std::string_view element, const ShownRow& row) {
      if (matches(element)) show(element, ValueOrScore(type, row, &scratch));
    });
  }
  std::string head;
  resp::ReplyWriter writer(&head);
  writer.Array(2);
  writer.BulkString(std::to_string(next_cursor));
  writer.Array(options.names_only ? shown : 2 * shown);
  context.reply.InsertRaw(start, head, BreaksInPieces(context));
}

std::optional<int64_t> SampleCountArg(CommandContext& context, size_t arg, bool two_replies_each) {
  const auto count = IntegerArg(context, arg);
  if (!count) return std::nullopt;
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  if (*count < -kMax) {
    context.reply.Error("ERR value is out of range, value must between " + std::to_string(-kMax) + " and " +
                        std::to_string(kMax));
    return std::nullopt;
  }
  if (!two_replies_each || (*count >= -kMax / 2 && *count <= kMax / 2)) return count;
  context.reply.Error("ERR value is out of range");
  return std::nullopt;
}

std::vector<std::string> SampleOf(CommandContext& context, const types::CollectionKey& key, int64_t count) {
  if (key.empty() || static_cast<uint64_t>(count) < key.Count()) {
    types::Chance chance(context.transaction);
    return key.SampleDistinct(static_cast<uint64_t>(count), &chance);
  }
  std::vector<std::string> all;
  all.reserve(key.Count());
  VisitInShownOrder(context, key.own_type(),
                    [&](std::string_view element, auto) { all.emplace_back(element); });
  // Redis walks a sorted set from its end here.
  if (key.own_type() == KeyType::kZset) std::reverse(all.begin(), all.end());
  return all;
}

std::optional<std::vector<std::string>> SampleToReply(
    CommandContext& context, const types::CollectionKey& key, int64_t count,
    const std::function<size_t(std::string_view element)>& bytes_beside) {
  if (count >= 0) return SampleOf(context, key, count);
  if (key.empty()) return std::vector<std::string>();
  if (const auto wanted = static_cast<uint64_t>(-count); wanted <= kRepeatedSamplesMax) {
    types::Chance chance(context.transaction);
    uint64_t bytes = 0;
    std::vector<std::string> chosen = key.Sample(wanted, &chance, [&](std::string_view element) {
      bytes += element.size() + (bytes_beside ? bytes_beside(element) : 0);
      return bytes <= kValueBytesMax;
    });
    if (bytes <= kValueBytesMax) return chosen;
  }
  context.reply.Error("ERR the reply would be too large");
  return std::nullopt;
}

}  // namespace orrery::commands
