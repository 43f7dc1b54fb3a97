#include "commands/handlers/handler_support.h"

#include <string>

#include "orrery/base/marks.h"

namespace orrery::commands {
namespace {

void NoteLookup(CommandContext& context, const types::KeyView& key, bool found) {
  context.CountLookup(found);
  if (!found && context.lookups != nullptr) key.Notify(KeyEventClass::kKeyMiss, "keymiss");
}

}  // namespace

bool TypeFits(CommandContext& context, const types::KeyView& key, types::KeyType wanted) {
  const types::KeyType type = key.type();
  NoteLookup(context, key, type != types::KeyType::kNone);
  if (type == wanted || type == types::KeyType::kNone) return true;
  context.reply.Error(kWrongType);
  return false;
}

bool Finds(CommandContext& context, const types::KeyView& key) {
  const bool found = key.exists();
  NoteLookup(context, key, found);
  return found;
}

bool DeleteKey(types::KeyView* key) {
  const bool existed = key->exists();
  key->Remove();
  if (existed) key->Notify(KeyEventClass::kGeneric, "del");
  return existed;
}

void ExpireKey(CommandContext& context, types::KeyView* key, int64_t unix_ms) {
  if (unix_ms <= static_cast<int64_t>(context.transaction.now_ms())) {
    DeleteKey(key);
  } else {
    key->ExpireAt(static_cast<uint64_t>(unix_ms));
    key->Notify(KeyEventClass::kGeneric, "expire");
  }
}

bool PersistKey(types::KeyView* key) {
  if (!key->deadline()) return false;
  key->Persist();
  key->Notify(KeyEventClass::kGeneric, "persist");
  return true;
}

std::optional<int64_t> IntegerArg(CommandContext& context, size_t arg) {
  const std::optional<int64_t> number = ParseInteger(context.arg(arg));
  if (!number) context.reply.Error(kNotInteger);
  return number;
}

std::optional<uint64_t> PositiveArg(CommandContext& context, size_t arg, std::string_view error) {
  const auto number = ParseInteger(context.arg(arg));
  if (number && *number > 0) return static_cast<uint64_t>(*number);
  context.reply.Error(error);
  return std::nullopt;
}

bool ParsePopCount(CommandContext& context, size_t arg, uint64_t* count) {
  if (arg == context.argc()) return true;
  if (Is(context.arg(arg), "count") && arg + 1 < context.argc()) {
    const auto number = PositiveArg(context, arg + 1, "ERR count should be greater than 0");
    if (!number) return false;
    *count = *number;
    if (arg + 2 == context.argc()) return true;
  }
  context.reply.Error(kSyntaxError);
  return false;
}

void ReplyInvalidExpiry(CommandContext& context, std::string_view name) {
  context.reply.Error("ERR invalid expire time in '" + std::string(name) + "' command");
}

std::optional<int64_t> ToUnixMs(int64_t number, TimeUnit unit, TimeBase base, uint64_t now_ms) {
  int64_t unix_ms = number;
  if (unit == TimeUnit::kSeconds && __builtin_mul_overflow(unix_ms, 1000, &unix_ms)) return std::nullopt;
  if (base == TimeBase::kRelative &&
      __builtin_add_overflow(unix_ms, static_cast<int64_t>(now_ms), &unix_ms)) {
    return std::nullopt;
  }
  return unix_ms;
}

bool ExpireCondition::Take(std::string_view option) {
  bool* flag = Is(option, "nx")   ? &nx
               : Is(option, "xx") ? &xx
               : Is(option, "gt") ? &gt
               : Is(option, "lt") ? &lt
                                  : nullptr;
  if (flag != nullptr) *flag = true;
  return flag != nullptr;
}

bool ExpireCondition::Allows(std::optional<uint64_t> current, int64_t unix_ms) const {
  if (!current) return !xx && !gt;
  const auto current_ms = static_cast<int64_t>(*current);
  return !nx && (!gt || unix_ms > current_ms) && (!lt || unix_ms < current_ms);
}

std::optional<ExpiryOption> ExpiryOptionOf(std::string_view option) {
  if (Is(option, "ex")) return ExpiryOption{TimeUnit::kSeconds, TimeBase::kRelative};
  if (Is(option, "px")) return ExpiryOption{TimeUnit::kMilliseconds, TimeBase::kRelative};
  if (Is(option, "exat")) return ExpiryOption{TimeUnit::kSeconds, TimeBase::kAbsolute};
  if (Is(option, "pxat")) return ExpiryOption{TimeUnit::kMilliseconds, TimeBase::kAbsolute};
  return std::nullopt;
}

std::optional<uint64_t> ExpiryArg(CommandContext& context, const ExpiryOption& option,
                                  std::string_view name) {
  const std::optional<int64_t> number = IntegerArg(context, option.number_arg);
  if (!number) return std::nullopt;
  const auto unix_ms = *number <= 0
                           ? std::nullopt
                           : ToUnixMs(*number, option.unit, option.base, context.transaction.wall_ms());
  if (!unix_ms || *unix_ms <= 0) {
    ReplyInvalidExpiry(context, name);
    return std::nullopt;
  }
  return static_cast<uint64_t>(*unix_ms);
}

void ReplyEach(CommandContext& context, std::span<const std::string> values) {
  for (const std::string& value : values) {
    if (value.size() <= kMovedPieceBytes || ORRERY_MUTATION("long-values-replied-in-one-step")) {
      context.reply.BulkString(value);
    } else {
      const AfterPiece after_piece = BreaksInPieces(context);
      const auto append = [&](std::string* out) { AppendInPieces(out, value, after_piece); };
      context.reply.BulkString(value.size(), append, after_piece);
    }
    context.transaction.MayTakeBreakAfter(value.size());
  }
}

}  // namespace orrery::commands
