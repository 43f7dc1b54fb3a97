#include "commands/handlers/strings/string_support.h"

#include "orrery/base/hash.h"

namespace orrery::commands {
namespace {

constexpr size_t kValueDigestDigits = 16;

}  // namespace

using types::KeyType;
using types::StringKey;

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

std::string ValueDigest(std::string_view value) {
  std::string digits(kValueDigestDigits, '0');
  uint64_t hash = Hash64(value);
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
  if (!key.exists() || (!compares_digest && key.is_chunked() && key.Length() != operand.size()))
    return !wants_equal;
  std::string scratch;
  const std::string_view value = key.Show(&scratch);
  if (!compares_digest) return (value == operand) == wants_equal;
  if (operand.size() == kValueDigestDigits)
    return EqualsIgnoringCase(operand, ValueDigest(value)) == wants_equal;
  context.reply.Error("ERR must be exactly 16 hexadecimal characters");
  return std::nullopt;
}

}  // namespace orrery::commands
