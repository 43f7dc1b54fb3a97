// https://redis.io/commands/?group=bitmap, without BITFIELD, which has a file of its own.

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "commands/table/command_families.h"
#include "commands/table/later_options.h"
#include "orrery/base/varint.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::Lifetime;
using types::SparseBytes;
using types::StringKey;

std::optional<uint64_t> BitOffsetArg(CommandContext& context, size_t arg) {
  const auto offset = ParseInteger(context.arg(arg));
  if (!offset || *offset < 0 || static_cast<uint64_t>(*offset) / 8 >= kValueBytesMax) {
    context.reply.Error(kBadBitOffset);
    return std::nullopt;
  }
  return static_cast<uint64_t>(*offset);
}

bool BitAt(std::string_view value, uint64_t offset) {
  const uint64_t byte = offset / 8;
  if (byte >= value.size()) return false;
  return (static_cast<uint8_t>(value[byte]) >> (7 - offset % 8)) & 1;
}

void SetBit(CommandContext& context) {
  const auto offset = BitOffsetArg(context, 2);
  if (!offset) return;
  const auto bit = ParseInteger(context.arg(3));
  if (!bit || (*bit != 0 && *bit != 1))
    return context.reply.Error("ERR bit is not an integer or out of range");
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const std::string stored = key.Read(*offset / 8, 1);
  const bool old = BitAt(stored, *offset % 8);
  const bool grows = stored.empty();
  const auto mask = static_cast<char>(1 << (7 - *offset % 8));
  const char before = grows ? '\0' : stored.front();
  const auto byte = static_cast<char>(*bit == 1 ? before | mask : before & ~mask);
  key.Write({*offset / 8, {&byte, 1}});
  if (grows || old != (*bit == 1)) context.Notify(KeyEventClass::kString, "setbit", context.arg(1));
  context.reply.Integer(old ? 1 : 0);
}

void GetBit(CommandContext& context) {
  const auto offset = BitOffsetArg(context, 2);
  if (!offset) return;
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  context.reply.Integer(BitAt(key.Read(*offset / 8, 1), *offset % 8) ? 1 : 0);
}

// ---- ranges ----

struct BitRange {
  int64_t first = 0;
  int64_t last = -1;  // inclusive
  bool in_bits = false;
  bool empty = false;
};

// Converts the client's indexes, which may be negative, to bit positions in a value of the given size.
void Resolve(size_t bytes, BitRange* range) {
  const int64_t total = static_cast<int64_t>(bytes) * (range->in_bits ? 8 : 1);
  range->first = std::max<int64_t>(range->first < 0 ? total + range->first : range->first, 0);
  range->last =
      std::min(std::max<int64_t>(range->last < 0 ? total + range->last : range->last, 0), total - 1);
  range->empty = range->first > range->last;
  if (range->in_bits) return;
  range->first *= 8;
  range->last = range->last * 8 + 7;
}

bool BitUnitArg(CommandContext& context, size_t arg, BitRange* range) {
  if (arg >= context.argc()) return true;
  range->in_bits = Is(context.arg(arg), "bit");
  if (range->in_bits || Is(context.arg(arg), "byte")) return true;
  context.reply.Error(kSyntaxError);
  return false;
}

// Calls visit for the pieces of the value that hold the range's bits, with the position of the piece's first
// bit and the part of the range that lies in the piece. The bits between the pieces are clear.
template <typename Visit>
void VisitBits(const StringKey& key, const BitRange& range, const Visit& visit) {
  const auto first_byte = static_cast<uint64_t>(range.first / 8);
  const uint64_t length = static_cast<uint64_t>(range.last / 8) + 1 - first_byte;
  key.VisitBytes(first_byte, length, [&](uint64_t offset, std::string_view piece) {
    const auto base = static_cast<int64_t>(offset * 8);
    const auto bits = static_cast<int64_t>(piece.size() * 8);
    return visit(piece, base,
                 BitRange{std::max<int64_t>(range.first - base, 0), std::min(range.last - base, bits - 1)});
  });
}

// The value is padded with zeros.
uint64_t WordAt(std::string_view value, size_t offset) {
  uint64_t word = 0;
  if (offset + sizeof word <= value.size()) {
    std::memcpy(&word, value.data() + offset, sizeof word);
  } else if (offset < value.size()) {
    std::memcpy(&word, value.data() + offset, value.size() - offset);
  }
  return word;
}

// The 64 bits from this one on, if it begins a byte and they all lie in the range.
std::optional<uint64_t> WordInRange(std::string_view value, const BitRange& range, int64_t bit) {
  if (bit % 8 != 0 || bit + 63 > range.last) return std::nullopt;
  return WordAt(value, static_cast<size_t>(bit / 8));
}

[[gnu::always_inline]] inline int64_t CountWordByWord(std::string_view bytes) {
  int64_t count = 0;
  for (; bytes.size() >= sizeof(uint64_t); bytes.remove_prefix(sizeof(uint64_t)))
    count += std::popcount(LoadLittle<uint64_t>(bytes.data()));
  return count + std::popcount(WordAt(bytes, 0));
}

#ifdef __x86_64__
// The compiler may not assume this instruction, and would call a function for each word.
[[gnu::target("popcnt")]] int64_t CountByInstruction(std::string_view bytes) {
  return CountWordByWord(bytes);
}
#endif

int64_t CountAllBits(std::string_view bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("popcnt")) return CountByInstruction(bytes);
#endif
  return CountWordByWord(bytes);
}

int64_t CountBits(std::string_view value, const BitRange& range) {
  if (range.first > range.last) return 0;
  const auto first = static_cast<size_t>(range.first), last = static_cast<size_t>(range.last);
  const std::string_view bytes = value.substr(first / 8, last / 8 + 1 - first / 8);
  const auto before = static_cast<uint8_t>(static_cast<uint8_t>(bytes.front()) >> (8 - first % 8));
  const auto after = static_cast<uint8_t>(static_cast<uint8_t>(bytes.back()) << (last % 8 + 1));
  return CountAllBits(bytes) - std::popcount(before) - std::popcount(after);
}

// Returns false if it has already replied, with an error or with 0 for an empty range.
bool BitCountRange(CommandContext& context, BitRange* range) {
  if (context.argc() != 4 && context.argc() != 5) return context.reply.Error(kSyntaxError), false;
  const auto first = IntegerArg(context, 2);
  if (!first) return false;
  const auto last = IntegerArg(context, 3);
  if (!last) return false;
  if (*first < 0 && *last < 0 && *first > *last) return context.reply.Integer(0), false;
  range->first = *first;
  range->last = *last;
  return BitUnitArg(context, 4, range);
}

// Like Redis, BITCOUNT and BITPOS look up the key before they parse the range.
void BitCount(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  if (!key.exists()) return context.reply.Integer(0);
  BitRange range;
  if (context.argc() != 2 && !BitCountRange(context, &range)) return;
  Resolve(key.Length(), &range);
  if (range.empty) return context.reply.Integer(0);
  int64_t count = 0;
  VisitBits(key, range, [&](std::string_view piece, int64_t /*base*/, const BitRange& part) {
    count += CountBits(piece, part);
    return true;
  });
  context.reply.Integer(count);
}

// Returns the bit after the range if there is no such bit.
int64_t FindBit(std::string_view value, const BitRange& range, bool wanted) {
  const uint64_t skipped = wanted ? 0 : UINT64_MAX;
  int64_t bit = range.first;
  while (bit <= range.last && BitAt(value, static_cast<uint64_t>(bit)) != wanted)
    bit += WordInRange(value, range, bit) == skipped ? 64 : 1;
  return bit;
}

std::optional<int64_t> FindBit(const StringKey& key, const BitRange& range, bool wanted) {
  int64_t next = range.first;  // no earlier bit is the wanted one
  bool is_found = false;
  VisitBits(key, range, [&](std::string_view piece, int64_t base, const BitRange& part) {
    if (!wanted && next < base) return false;
    next = base + FindBit(piece, part, wanted);
    is_found = next <= base + part.last;
    return !is_found;
  });
  return is_found || (!wanted && next <= range.last) ? std::optional(next) : std::nullopt;
}

// Returns false after replying with an error.
bool BitPosRange(CommandContext& context, BitRange* range) {
  if (context.argc() > 6) return context.reply.Error(kSyntaxError), false;
  if (context.argc() > 3) {
    const auto first = IntegerArg(context, 3);
    if (!first || !BitUnitArg(context, 5, range)) return false;
    range->first = *first;
  }
  if (context.argc() > 4) {
    const auto last = IntegerArg(context, 4);
    if (!last) return false;
    range->last = *last;
  }
  return true;
}

void BitPos(CommandContext& context) {
  const auto bit = IntegerArg(context, 2);
  if (!bit) return;
  if (*bit != 0 && *bit != 1) return context.reply.Error("ERR The bit argument must be 1 or 0.");
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  // A missing key reads as endless zeros.
  if (!key.exists()) return context.reply.Integer(*bit == 1 ? -1 : 0);
  BitRange range;
  if (!BitPosRange(context, &range)) return;
  const size_t size = key.Length();
  Resolve(size, &range);
  if (range.empty) return context.reply.Integer(-1);
  // The value is padded with zeros, unless the client gave an end index.
  const bool finds_padding = *bit == 0 && context.argc() <= 4;
  context.reply.Integer(
      FindBit(key, range, *bit == 1).value_or(finds_padding ? static_cast<int64_t>(size) * 8 : -1));
}

// ---- BITOP ----

// The sources are read one after the other into the same buffer, however many there are.
struct Bitmaps {
  void Load(const StringKey& key, SparseBytes* bitmap) const {
    for (std::string& block : bitmap->blocks) block.clear();
    key.VisitBytes(0, size, [&](uint64_t offset, std::string_view bytes) {
      bitmap->Write(offset, bytes);
      return true;
    });
  }

  // Combines each word of the target with the operand's. A block may then end a few bytes after the string.
  template <typename Combine>
  void Merge(SparseBytes* target, const SparseBytes& operand, const Combine& combine) const {
    // What the operation does beyond the end of one block, or of both.
    const bool fills_zeros = combine(uint64_t{0}, uint64_t{0}) != 0;
    const bool keeps_target = combine(uint64_t{1}, uint64_t{0}) != 0;
    const bool takes_operand = combine(uint64_t{0}, uint64_t{1}) != 0;
    for (size_t i = 0; i < target->blocks.size(); ++i) {
      std::string& block = target->blocks[i];
      const std::string_view other = operand.blocks[i];
      size_t length = takes_operand ? other.size() : std::min(block.size(), other.size());
      if (fills_zeros) length = std::min(SparseBytes::kBlockBytes, size - i * SparseBytes::kBlockBytes);
      const size_t kept = keeps_target ? std::max(block.size(), length) : length;
      block.resize((kept + sizeof(uint64_t) - 1) / sizeof(uint64_t) * sizeof(uint64_t));
      char* const bytes = block.data();
      for (size_t offset = 0; offset < length; offset += sizeof(uint64_t)) {
        uint64_t word = 0;
        std::memcpy(&word, bytes + offset, sizeof word);
        word = combine(word, WordAt(other, offset));
        std::memcpy(bytes + offset, &word, sizeof word);
      }
      transaction.MayTakeBreakAfter(length);
    }
  }

  const storage::Transaction& transaction;
  const size_t size;         // of the longest source
  SparseBytes result{size};  // begins as the first source
  SparseBytes source{size};  // one of the others
  SparseBytes others{size};  // what an operation must remember of them
};

using Without = decltype([](uint64_t bits, uint64_t unwanted) { return bits & ~unwanted; });
using Missing = decltype([](uint64_t bits, uint64_t wanted) { return ~bits & wanted; });
using Inverse = decltype([](uint64_t bits, uint64_t /*unused*/) { return ~bits; });

template <typename Combine>
void AddToResult(Bitmaps* maps) {
  maps->Merge(&maps->result, maps->source, Combine());
}

void AddToOthers(Bitmaps* maps) {
  maps->Merge(&maps->others, maps->source, std::bit_or());
}

// `others` gets the bits that at least two sources have.
void AddAndNoteRepeats(Bitmaps* maps) {
  AddToResult<std::bit_xor<>>(maps);
  maps->Merge(&maps->source, maps->result, Without());  // leaves the bits that the XOR has cleared
  AddToOthers(maps);
}

template <typename Combine>
void FinishWithOthers(Bitmaps* maps) {
  maps->Merge(&maps->result, maps->others, Combine());
}

struct BitOperation {
  std::string_view name;
  size_t sources_min;
  void (*add)(Bitmaps* maps);  // for each source after the first
  void (*finish)(Bitmaps* maps) = nullptr;
};

constexpr BitOperation kBitOperations[] = {
    {"AND", 1, AddToResult<std::bit_and<>>},
    {"OR", 1, AddToResult<std::bit_or<>>},
    {"XOR", 1, AddToResult<std::bit_xor<>>},
    {"NOT", 1, nullptr, FinishWithOthers<Inverse>},
    {"DIFF", 2, AddToResult<Without>},
    {"DIFF1", 2, AddToOthers, FinishWithOthers<Missing>},
    {"ANDOR", 2, AddToOthers, FinishWithOthers<std::bit_and<>>},
    {"ONE", 1, AddAndNoteRepeats, FinishWithOthers<Without>},
};

constexpr size_t kFirstBitOpSource = 3;

SparseBytes Combined(CommandContext& context, const BitOperation& operation, size_t size) {
  Bitmaps maps{context.transaction, size};
  maps.Load(KeyAt(context, kFirstBitOpSource), &maps.result);
  for (size_t i = kFirstBitOpSource + 1; i < context.argc(); ++i) {
    ForgetEarlierKeys(context, i);
    maps.Load(KeyAt(context, i), &maps.source);
    operation.add(&maps);
  }
  if (operation.finish != nullptr) operation.finish(&maps);
  return std::move(maps.result);
}

void BitOp(CommandContext& context) {
  const auto* operation = std::ranges::find_if(
      kBitOperations, [&](const BitOperation& each) { return Is(context.arg(1), each.name); });
  if (operation == std::end(kBitOperations)) return context.reply.Error(kSyntaxError);
  if (operation->name == "NOT" && context.argc() != 4) {
    return context.reply.Error("ERR BITOP NOT must be called with a single source key.");
  }
  if (context.argc() - kFirstBitOpSource < operation->sources_min) {
    return context.reply.Error("ERR BITOP " + std::string(operation->name) +
                               " must be called with at least two source keys.");
  }
  size_t size = 0;
  for (size_t i = kFirstBitOpSource; i < context.argc(); ++i) {
    ForgetEarlierKeys(context, i);
    const StringKey key = KeyAt(context, i);
    if (!TypeFits(context, key, KeyType::kString)) return;
    size = std::max(size, key.Length());
  }
  StringKey target = KeyAt(context, 2);  // reads nothing yet
  if (size == 0) {
    DeleteKey(&target);
  } else {
    target.Set(Combined(context, *operation, size), Lifetime::Forever());
    target.Notify(KeyEventClass::kString, "set");
  }
  context.reply.Integer(static_cast<int64_t>(size));
}

}  // namespace

std::span<const CommandSpec> BitmapCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("bitcount", -2, kReadonly, BitCount)
          .Keys(kFirstKey, "RO access")
          .Syntax("key [index=start:i end:i [index_unit=BYTE|BIT]]")
          .Docs("bitmap", "2.6.0", "O(N) with N bytes of the value", "How many bits are set"),
      Command("bitop", -4, kWrite | kDenyOom, BitOp)
          .Keys({2, -1, 1}, "OW update/RO access")
          .Routing(RoutingPolicy::kGather)
          .CountsLookups()
          .LevelFrom(LevelOfBitOpCall)
          .Syntax("operation destkey:k key:k1...")
          .Docs("bitmap", "2.6.0", "O(N) with N bytes of the values", "Combines values bit by bit"),
      Command("bitpos", -3, kReadonly, BitPos)
          .Keys(kFirstKey, "RO access")
          .Syntax("key bit:i [index=start:i [end_index=end:i [index_unit=BYTE|BIT]]]")
          .Docs("bitmap", "2.8.7", "O(N) with N bytes of the value", "The first bit that is set, or clear"),
      Command("getbit", 3, kReadonly | kFast, GetBit)
          .Keys(kFirstKey, "RO access")
          .Syntax("key offset:i")
          .Docs("bitmap", "2.2.0", "O(1)", "One bit of a value"),
      Command("setbit", 4, kWrite | kDenyOom, SetBit)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key offset:i value:i")
          .Docs("bitmap", "2.2.0", "O(1)", "Sets or clears one bit of a value"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
