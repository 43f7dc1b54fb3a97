#include "commands/handlers/strings/string_support.h"

#include "orrery/base/hash.h"
#include "orrery/base/hash_of_pieces.h"

namespace orrery::commands {

using types::KeyType;
using types::StringKey;

namespace {

constexpr size_t kValueDigestDigits = 16;

// Reads a large string a piece at a time, and so with breaks. An empty piece follows the last one.
class ValuePieces {
 public:
  ValuePieces(const CommandContext& context, const StringKey& key)
      : transaction_(context.transaction), key_(key) {}

  std::string_view Next() {
    offset_ += piece_.size();
    piece_.clear();
    if (transaction_.status().ok()) key_.AppendTo(offset_, kMovedPieceBytes, &piece_);
    return piece_;
  }

 private:
  const storage::Transaction& transaction_;
  const StringKey& key_;
  uint64_t offset_ = 0;
  std::string piece_;
};

uint64_t HashOfValue(const CommandContext& context, const StringKey& key) {
  std::string scratch;
  if (!key.is_chunked()) return Hash64(key.Show(&scratch));
  ValuePieces pieces(context, key);
  return HashOfPieces([&pieces] { return pieces.Next(); });
}

bool ValueEquals(const CommandContext& context, const StringKey& key, std::string_view value) {
  std::string scratch;
  if (!key.is_chunked()) return key.Show(&scratch) == value;
  if (key.Length() != value.size()) return false;
  for (ValuePieces pieces(context, key); !value.empty();) {
    if (pieces.Next() != TakeFront(&value, kMovedPieceBytes)) return false;
  }
  return true;
}

}  // namespace

void ReplyValue(CommandContext& context, const StringKey& key) {
  if (key.type() != KeyType::kString) return context.reply.Null();
  if (key.is_chunked())
    return context.reply.BulkString(key.Length(),
                                    [&](std::string* out) { key.AppendTo(0, UINT64_MAX, out); });
  std::string scratch;
  context.reply.BulkString(key.Show(&scratch));
}

bool TakeExpiryOption(CommandContext& context, size_t* arg, std::optional<ExpiryOption>* expiry) {
  auto option = ExpiryOptionOf(context.arg(*arg));
  if (!option || *arg + 1 >= context.argc() || !option->IsSameAs(expiry->value_or(*option))) return false;
  option->number_arg = ++*arg;
  *expiry = option;
  return true;
}

std::string ValueDigest(const CommandContext& context, const StringKey& key) {
  std::string digits(kValueDigestDigits, '0');
  uint64_t hash = HashOfValue(context, key);
  for (size_t i = digits.size(); i-- > 0; hash >>= 4) digits[i] = "0123456789abcdef"[hash & 15];
  return digits;
}

std::optional<ValueCondition> ValueCondition::Parse(std::string_view option) {
  if (Is(option, "ifeq")) return ValueCondition{true, false};
  if (Is(option, "ifne")) return ValueCondition{false, false};
  if (Is(option, "ifdeq")) return ValueCondition{true, true};
  if (Is(option, "ifdne")) return ValueCondition{false, true};
  return std::nullopt;
}

std::optional<bool> ValueCondition::IsMet(CommandContext& context, const StringKey& key,
                                          std::string_view operand) const {
  if (!key.exists()) return !wants_equal;
  if (!compares_digest) return ValueEquals(context, key, operand) == wants_equal;
  if (operand.size() == kValueDigestDigits)
    return EqualsIgnoringCase(operand, ValueDigest(context, key)) == wants_equal;
  context.reply.Error("ERR must be exactly 16 hexadecimal characters");
  return std::nullopt;
}

}  // namespace orrery::commands
