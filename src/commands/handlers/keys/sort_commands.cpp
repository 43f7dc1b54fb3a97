// SORT and SORT_RO (https://redis.io/commands/sort/). The entry node attaches the source and the pattern keys
// if they are in other slots (SortOperation).

#include "commands/handlers/keys/sort_commands.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <deque>
#include <map>
#include <numeric>
#include <string>
#include <tuple>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/keys/eviction.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"
#include "commands/table/sort_arguments.h"
#include "orrery/base/numbers.h"
#include "orrery/types/element.h"
#include "orrery/types/hash_type.h"
#include "orrery/types/list_position.h"
#include "orrery/types/list_type.h"
#include "orrery/types/set_type.h"
#include "orrery/types/zset_type.h"

namespace orrery::commands {
namespace {

using types::CollectionKey;
using types::HashKey;
using types::KeyType;
using types::ListKey;
using types::StringKey;
using types::ZsetKey;
using Texts = std::vector<std::string>;

constexpr std::string_view kNotNumbers = "ERR One or more scores can't be converted into double";

/// The half-open range of indexes that LIMIT selects.
struct Window {
  size_t begin = 0;
  size_t end = 0;
};

Window WindowOf(const SortArguments& sort, uint64_t elements) {
  Window window;
  window.begin = std::min<uint64_t>(static_cast<uint64_t>(std::max<int64_t>(sort.offset, 0)), elements);
  const uint64_t left = elements - window.begin;
  window.end = window.begin + (sort.count < 0 ? left : std::min(static_cast<uint64_t>(sort.count), left));
  return window;
}

// The elements of a list or set come in the order of LRANGE or SMEMBERS.
Texts ElementsToSort(const CollectionKey& key) {
  Texts elements;
  elements.reserve(key.Count());
  key.Visit({}, [&](std::string_view element, const causality::Row& row) {
    std::string scratch;
    elements.emplace_back(key.own_type() == KeyType::kList ? types::ShowValue(row, &scratch) : element);
    return true;
  });
  if (key.own_type() == KeyType::kSet) types::SortIfFewIntegers(&elements);
  return elements;
}

// Lists and sorted sets are indexed by rank, so this reads only the requested elements, in either direction.
Texts Unsorted(CommandContext& context, const CollectionKey& key, const Window& window, bool reverse) {
  const uint64_t count = key.Count();
  const types::RankRange range = reverse ? types::RankRange{count - window.end, count - window.begin}
                                         : types::RankRange{window.begin, window.end};
  Texts wanted;
  wanted.reserve(range.size());
  if (key.own_type() == KeyType::kZset) {
    const ZsetKey zset(&context.transaction, context.db(), context.arg(1));
    for (auto& scored : zset.Slice(range, reverse)) wanted.push_back(std::move(scored.member));
  } else if (key.own_type() == KeyType::kList) {
    const ListKey list(&context.transaction, context.db(), context.arg(1));
    list.VisitRange(range, reverse, [&](uint64_t, std::string_view value) {
      wanted.emplace_back(value);
      return true;
    });
  } else {
    Texts all = ElementsToSort(key);
    if (!context.transaction.status().ok()) return wanted;  // some are missing; the reply is discarded
    wanted.assign(std::make_move_iterator(all.begin() + static_cast<ptrdiff_t>(window.begin)),
                  std::make_move_iterator(all.begin() + static_cast<ptrdiff_t>(window.end)));
  }
  return wanted;
}

// The value that the pattern refers to for this element, if any. Views of other keys become invalid.
std::optional<std::string> LookUp(CommandContext& context, std::string_view pattern,
                                  const std::string& element) {
  if (pattern == "#") return element;
  if (!NamesKeys(pattern)) return std::nullopt;
  context.transaction.ForgetReads();  // or it would keep a row for each element
  const PatternKey named = KeyOfPattern(pattern, element);
  if (!named.field.empty()) {
    const HashKey hash(&context.transaction, context.db(), named.key);
    return Finds(context, hash) ? hash.Get(named.field) : std::nullopt;
  }
  const StringKey key(&context.transaction, context.db(), named.key);
  return Finds(context, key) && key.type() == KeyType::kString ? std::optional(key.Value()) : std::nullopt;
}

// Parses the whole text like strtod. An empty text is 0.
bool ReadWeight(const std::string& text, double* number) {
  char* end = nullptr;
  errno = 0;
  *number = std::strtod(text.c_str(), &end);
  return *end == '\0' && errno != ERANGE && !std::isnan(*number);
}

// Returns nullopt if a weight is no number.
std::optional<std::vector<double>> NumericWeights(CommandContext& context, std::string_view by,
                                                  const Texts& elements) {
  std::vector<double> weights;
  weights.reserve(elements.size());
  bool all_are_numbers = true;
  for (const std::string& element : elements) {
    context.transaction.MayTakeBreak();
    const auto text = by.empty() ? std::optional(element) : LookUp(context, by, element);
    double& weight = weights.emplace_back();
    if (text && !ReadWeight(*text, &weight)) all_are_numbers = false;
  }
  return all_are_numbers ? std::optional(std::move(weights)) : std::nullopt;
}

/// The weights for ALPHA with BY. A list may repeat an element, so equal elements share a long weight.
class TextWeights {
 public:
  /// Returns false after replying with an error.
  bool Read(CommandContext& context, std::string_view by, const Texts& elements) {
    size_t bytes = 0;  // a sparse string takes far more memory here than on the disk
    constexpr size_t kLongBytes = 256;
    std::map<std::string_view, const std::string*> long_ones;  // by element
    weights_.reserve(elements.size());
    for (const std::string& element : elements) {
      context.transaction.MayTakeBreak();
      if (const auto known = long_ones.find(element); known != long_ones.end()) {
        weights_.push_back(known->second);
        continue;
      }
      auto text = LookUp(context, by, element);
      const std::string* weight = text ? &found_.emplace_back(*std::move(text)) : nullptr;
      weights_.push_back(weight);
      if (weight == nullptr || weight->size() < kLongBytes) continue;
      long_ones.emplace(element, weight);
      bytes += weight->size();
      if (bytes > replication::kRequestBytesMax)
        return context.reply.Raw(replication::RequestTooLarge(replication::kRequestBytesMax).reply), false;
    }
    return true;
  }

  /// Takes the indexes of two elements. Missing weights sort first.
  bool IsLess(size_t a, size_t b) const {
    if (weights_[a] == weights_[b] || weights_[b] == nullptr) return false;
    return weights_[a] == nullptr || *weights_[a] < *weights_[b];
  }

 private:
  std::deque<std::string> found_;
  std::vector<const std::string*> weights_;
};

// is_less compares the indexes of two elements.
template <typename IsLess>
Texts Sorted(const storage::Transaction& transaction, bool descending, const Window& window, Texts* elements,
             const IsLess& is_less) {
  constexpr size_t kElementsPerPartlySorted = 8;
  std::vector<size_t> order(elements->size());
  std::iota(order.begin(), order.end(), size_t{0});
  const auto is_before = [&](size_t a, size_t b) { return descending ? is_less(b, a) : is_less(a, b); };
  size_t calls = 0;
  if (window.end < order.size() / kElementsPerPartlySorted) {
    const auto keeps_ties_in_order = [&](size_t a, size_t b) {
      return a < b ? !is_before(b, a) : is_before(a, b);
    };
    std::partial_sort(order.begin(), order.begin() + static_cast<ptrdiff_t>(window.end), order.end(),
                      WithBreaks(transaction, &calls, keeps_ties_in_order));
  } else {
    std::stable_sort(order.begin(), order.end(), WithBreaks(transaction, &calls, is_before));
  }
  Texts sorted;
  sorted.reserve(window.end - window.begin);
  for (size_t i = window.begin; i < window.end; ++i, transaction.MayTakeBreak())
    sorted.push_back(std::move((*elements)[order[i]]));
  return sorted;
}

// Returns nullopt after replying with an error.
std::optional<Texts> SortedByWeight(CommandContext& context, const SortArguments& sort, const Window& window,
                                    Texts elements) {
  const auto sorted = [&](const auto& is_less) {
    return Sorted(context.transaction, sort.descending, window, &elements, is_less);
  };
  if (sort.alpha && sort.by.empty())
    return sorted([&](size_t a, size_t b) { return elements[a] < elements[b]; });
  if (sort.alpha) {
    TextWeights texts;
    if (!texts.Read(context, sort.by, elements)) return std::nullopt;
    return sorted([&](size_t a, size_t b) { return texts.IsLess(a, b); });
  }
  const auto numbers = NumericWeights(context, sort.by, elements);
  if (!numbers) return context.reply.Error(kNotNumbers), std::nullopt;
  return sorted([&, &weights = *numbers](size_t a, size_t b) {
    return std::tie(weights[a], elements[a]) < std::tie(weights[b], elements[b]);
  });
}

// Returns nullopt after replying with an error.
std::optional<Texts> Chosen(CommandContext& context, const SortArguments& sort) {
  const types::KeyView source = AnyKeyAt(context, 1);
  if (!Finds(context, source)) return Texts();
  const KeyType type = source.type();
  if (type == KeyType::kString || type == KeyType::kHash || type == KeyType::kStream)
    return context.reply.Error(kWrongType), std::nullopt;
  const CollectionKey key(&context.transaction, context.db(), context.arg(1), type);
  const Window window = WindowOf(sort, key.Count());
  // As in Redis, neither a stored result nor a script may depend on the set's internal order.
  const bool sorts_set =
      !sort.sorts && type == KeyType::kSet && (sort.store_arg != 0 || sort.by == kUnsortedInScript);
  if (!sort.sorts && !sorts_set) return Unsorted(context, key, window, sort.descending);
  SortArguments by = sort;
  if (sorts_set) {
    by.by = {};
    by.alpha = true;
  }
  Texts elements = ElementsToSort(key);
  if (!context.transaction.status().ok()) return Texts();  // some are missing; the reply is discarded
  return SortedByWeight(context, by, window, std::move(elements));
}

// Calls emit for each result, until it returns false. It gets nullopt where a pattern finds nothing.
template <typename Emit>
void ForEachResult(CommandContext& context, const SortArguments& sort, const Texts& chosen,
                   const Emit& emit) {
  static constexpr std::string_view kElementItself[] = {"#"};
  const Args patterns = sort.gets.empty() ? Args(kElementItself) : Args(sort.gets);
  for (const std::string& element : chosen) {
    for (const std::string_view pattern : patterns) {
      std::optional<std::string> result = LookUp(context, pattern, element);
      context.transaction.MayTakeBreakAfter(result ? result->size() : 0);
      if (!emit(std::move(result))) return;
    }
  }
}

size_t CountResults(const SortArguments& sort, const Texts& chosen) {
  return chosen.size() * std::max<size_t>(sort.gets.size(), 1);
}

void ReplyResults(CommandContext& context, const SortArguments& sort, const Texts& chosen) {
  context.reply.Array(CountResults(sort, chosen));
  ForEachResult(context, sort, chosen, [&](const std::optional<std::string>& value) {
    value ? context.reply.BulkString(*value) : context.reply.Null();
    return !context.reply.has_overflowed();
  });
}

// Replaces the destination, which may also be a source. Missing values become empty strings.
void StoreResults(CommandContext& context, const SortArguments& sort, const Texts& chosen) {
  const std::string_view name = context.arg(sort.store_arg);
  size_t bytes =
      CountResults(sort, chosen) * (storage::kRowKeyBytesMin + name.size() + types::kListPositionBytesMin);
  if (!context.transaction.MayChange(bytes)) return;
  Texts values;
  values.reserve(CountResults(sort, chosen));
  ForEachResult(context, sort, chosen, [&](std::optional<std::string> value) {
    bytes += values.emplace_back(std::move(value).value_or(std::string())).size();
    return context.transaction.MayChange(bytes);
  });
  if (context.transaction.is_overfull()) return;
  ListKey target(&context.transaction, context.db(), name);
  StoreResult(context, &target, values.size(), KeyEventClass::kList, "sortstore", [&] {
    target.Push(ListKey::End::kTail, std::vector<std::string_view>(values.begin(), values.end()));
  });
}

void SortAny(CommandContext& context, bool may_store) {
  std::vector<std::string_view> args;
  for (size_t i = 0; i < context.argc(); ++i) args.push_back(context.arg(i));
  const SortArguments sort = ParseSort(args, may_store);
  if (!sort.error.empty()) return context.reply.Error(sort.error);
  const auto chosen = Chosen(context, sort);
  if (!chosen) return;
  sort.store_arg == 0 ? ReplyResults(context, sort, *chosen) : StoreResults(context, sort, *chosen);
}

void Sort(CommandContext& context) {
  SortAny(context, true);
}
void SortReadOnly(CommandContext& context) {
  SortAny(context, false);
}

// Without STORE it only reads.
replication::Traits TraitsOfSort(const replication::Traits& traits, const replication::Arguments& args) {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < args.size(); ++i) views.push_back(args[i]);
  if (ParseSort(views, true).store_arg != 0) return traits;
  return {.reads = true, .idempotent = true};
}

}  // namespace

void FinishSortPage(CommandContext& context) {
  constexpr size_t kFirstWord = 2;
  const auto views = ViewsOf(context.request.args);
  const auto words = views.size() > kFirstWord ? ParseInteger(views[1]) : std::nullopt;
  if (!words || *words < 2 || static_cast<size_t>(*words) > views.size() - kFirstWord)
    return context.reply.Error(kUnknownRequest);
  const Args command = views.subspan(kFirstWord, static_cast<size_t>(*words));
  SortArguments sort = ParseSort(command, /*may_store=*/true);
  const Texts chosen(command.end(), views.end());
  if (sort.store_arg == 0) return ReplyResults(context, sort, chosen);
  sort.store_arg += kFirstWord;
  StoreResults(context, sort, chosen);
  if (context.usage != nullptr) NoteUse(context, context.arg(sort.store_arg), /*is_write=*/true);
}

std::span<const CommandSpec> SortCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("sort", -2, kWrite | kDenyOom | kMovableKeys, Sort)
          .Keys(kFirstKey, "RO access/OW update")
          .Routing(RoutingPolicy::kPatterns)
          .CountsLookups()
          .TraitsFrom(TraitsOfSort)
          .StoreOptionFrom(2)
          .Syntax("key [BY pattern:p1] [LIMIT (offset_count=offset:i count:i)] [GET pattern:p1].... "
                  "[order=ASC|DESC] [ALPHA] [STORE destination:k2]")
          .Categories("set sortedset list dangerous")
          .Docs("generic", "1.0.0", "O(N+M*log(M)) with N elements, M of which are shown",
                "Sorts a list, set or sorted set, optionally by other keys"),
      Command("sort_ro", -2, kReadonly | kMovableKeys, SortReadOnly)
          .Keys(kFirstKey, "RO access")
          .Routing(RoutingPolicy::kPatterns)
          .Syntax("key [BY pattern:p1] [LIMIT (offset_count=offset:i count:i)] [GET pattern:p1].... "
                  "[order=ASC|DESC] [ALPHA]")
          .Categories("set sortedset list dangerous")
          .Docs("generic", "7.0.0", "O(N+M*log(M)) with N elements, M of which are shown",
                "Like SORT, but without STORE"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
