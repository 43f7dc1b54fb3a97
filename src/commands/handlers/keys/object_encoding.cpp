#include "commands/handlers/keys/object_encoding.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/base/numbers.h"
#include "orrery/types/collection_key.h"
#include "orrery/types/expiry.h"

namespace orrery::commands {
namespace {

using types::CollectionKey;
using types::KeyType;

constexpr size_t kEmbeddedBytesMax = 44;  // Redis's limit for embstr

std::string_view StringEncoding(const types::StringKey& key) {
  if (key.AsInteger()) return "int";
  return key.Length() <= kEmbeddedBytesMax ? "embstr" : "raw";
}

// A sorted set's values are scores, which do not count toward the limit.
bool IsSmall(const CollectionKey& key, uint64_t elements_max, uint64_t bytes_max) {
  const bool with_values = key.own_type() == KeyType::kHash;
  if (key.Count() > elements_max) return false;
  bool small = true;
  key.Visit({}, [&](std::string_view element, const causality::Row& row) {
    const causality::Cell* value = row.NewestValue();
    const bool small_value = !with_values || value == nullptr || value->payload.size() <= bytes_max;
    small = element.size() <= bytes_max && small_value;
    return small;
  });
  return small;
}

bool HasExpiringField(const CollectionKey& key) {
  bool found = false;
  key.Visit({}, [&](std::string_view, const causality::Row& row) {
    found = types::DeadlineOf(row).has_value();
    return !found;
  });
  return found;
}

bool IsOfIntegers(const CollectionKey& key, uint64_t elements_max) {
  if (key.Count() > elements_max) return false;
  bool integers = true;
  key.Visit({}, [&](std::string_view element, const causality::Row&) {
    integers = ParseInteger(element).has_value();
    return integers;
  });
  return integers;
}

// An element with its two lengths. Redis would store an integer in fewer bytes.
uint64_t ListpackBytes(uint64_t size) {
  if (size < 64) return size + 2;
  return size < 4096 ? size + (size < 126 ? 3 : 4) : size + 7;
}

bool FitsOneListpack(const CollectionKey& key, int64_t list_size) {
  if (list_size >= 0 && key.Count() > static_cast<uint64_t>(std::max<int64_t>(list_size, 1))) return false;
  const uint64_t bytes_max = list_size >= 0 ? 8192 : uint64_t{2048} << -std::max<int64_t>(list_size, -5);
  uint64_t bytes = 7;  // the header and the end mark
  key.Visit({}, [&](std::string_view, const causality::Row& row) {
    if (const causality::Cell* value = row.NewestValue()) bytes += ListpackBytes(value->payload.size());
    return bytes <= bytes_max;
  });
  return bytes <= bytes_max;
}

template <typename... Numbers>
std::string JoinLimits(Numbers... numbers) {
  return (... + ("," + std::to_string(numbers))).substr(1);
}

template <typename... Numbers>
bool SplitLimits(std::string_view text, Numbers*... numbers) {
  if (std::cmp_not_equal(std::ranges::count(text, ',') + 1, sizeof...(numbers))) return false;
  const auto take = [&text]<typename Number>(Number* number) {
    const auto parsed = ParseInteger(text.substr(0, text.find(',')));
    if (!parsed || !std::in_range<Number>(*parsed)) return false;
    *number = static_cast<Number>(*parsed);
    text.remove_prefix(text.find(',') + 1);
    return true;
  };
  return (take(numbers) && ...);
}

}  // namespace

std::vector<std::string> ToArguments(const EncodingLimits& limits) {
  return {JoinLimits(limits.hash_entries, limits.hash_bytes, limits.set_integers, limits.zset_entries,
                     limits.zset_bytes),
          JoinLimits(limits.set_entries, limits.set_bytes, limits.list_size)};
}

std::optional<EncodingLimits> ParseEncodingLimits(Args args) {
  EncodingLimits limits;
  if (!args.empty() && !SplitLimits(args[0], &limits.hash_entries, &limits.hash_bytes, &limits.set_integers,
                                    &limits.zset_entries, &limits.zset_bytes))
    return std::nullopt;
  if (args.size() > 1 && !SplitLimits(args[1], &limits.set_entries, &limits.set_bytes, &limits.list_size))
    return std::nullopt;
  return limits;
}

std::string_view EncodingOf(CommandContext& context, const types::StringKey& key, std::string_view name,
                            const EncodingLimits& limits) {
  const KeyType type = key.type();
  const CollectionKey elements(&context.transaction, context.db(), name, type);
  switch (type) {
    case KeyType::kHash:
      if (!IsSmall(elements, limits.hash_entries, limits.hash_bytes)) return "hashtable";
      return HasExpiringField(elements) ? "listpackex" : "listpack";
    case KeyType::kSet:
      if (IsOfIntegers(elements, limits.set_integers)) return "intset";
      return IsSmall(elements, limits.set_entries, limits.set_bytes) ? "listpack" : "hashtable";
    case KeyType::kZset:
      return IsSmall(elements, limits.zset_entries, limits.zset_bytes) ? "listpack" : "skiplist";
    case KeyType::kList:
      return FitsOneListpack(elements, limits.list_size) ? "listpack" : "quicklist";
    case KeyType::kStream:
      return "stream";
    case KeyType::kString:
    case KeyType::kNone:
      break;
  }
  return StringEncoding(key);
}

bool IsCompact(const CollectionKey& key) {
  constexpr EncodingLimits kLimits;
  if (key.own_type() == KeyType::kHash) return IsSmall(key, kLimits.hash_entries, kLimits.hash_bytes);
  if (key.own_type() == KeyType::kZset) return IsSmall(key, kLimits.zset_entries, kLimits.zset_bytes);
  return IsOfIntegers(key, kLimits.set_integers) || IsSmall(key, kLimits.set_entries, kLimits.set_bytes);
}

}  // namespace orrery::commands
