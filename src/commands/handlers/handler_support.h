#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "commands/table/error_texts.h"
#include "commands/table/spec_builder.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/command.h"
#include "orrery/commands/command_table.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {

// Helpers for looking up keys and parsing options.

/// The maximum size of a value on every node: the default of proto-max-bulk-len.
inline constexpr uint64_t kValueBytesMax = uint64_t{512} << 20;

/// Returns true if the key is missing or has the wanted type; otherwise replies with kWrongType. Counts as a
/// lookup.
bool TypeFits(CommandContext& context, const types::KeyView& key, types::KeyType wanted);

inline types::StringKey KeyAt(CommandContext& context, size_t arg) {
  return types::StringKey(&context.transaction, context.db(), context.arg(arg));
}
/// For commands that do not care what the key holds.
inline types::KeyView AnyKeyAt(CommandContext& context, size_t arg) {
  return types::KeyView(&context.transaction, context.db(), context.arg(arg));
}
/// Call this before each key of a command that reads the values of very many. It frees the rows that were
/// only read, every so often. Views of earlier keys become invalid.
inline void ForgetEarlierKeys(CommandContext& context, size_t arg) {
  constexpr size_t kKeptKeys = 64;
  if (arg % kKeptKeys == 0) context.transaction.ForgetReads();
}
/// Whether the key exists. Counts as a lookup, and so may report "keymiss".
bool Finds(CommandContext& context, const types::KeyView& key);
inline bool Is(std::string_view arg, std::string_view option) {
  return EqualsIgnoringCase(arg, option);
}

/// Reports an event that took elements from the key, and then "del" if they were its last ones.
inline void NotifyRemoval(CommandContext& context, const types::KeyView& key, KeyEventClass kind,
                          std::string_view event) {
  key.Notify(kind, event);
  if (context.transaction.Wants(KeyEventClass::kGeneric) && !key.exists())
    key.Notify(KeyEventClass::kGeneric, "del");
}
/// Removes the key. If it existed, reports "del" and returns true.
bool DeleteKey(types::KeyView* key);
/// Sets the key's expiry, or deletes the key if that time has passed, and reports it. REQUIRES: the key
/// exists.
void ExpireKey(CommandContext& context, types::KeyView* key, int64_t unix_ms);
/// Removes the key's expiry. If it had one, reports "persist" and returns true.
bool PersistKey(types::KeyView* key);

/// Ends a STORE command: `fill` writes the result into the emptied target, and the reply is its size. An
/// empty result deletes the target.
template <typename Fill>
void StoreResult(CommandContext& context, types::KeyView* target, size_t size, KeyEventClass kind,
                 std::string_view event, const Fill& fill) {
  if (size == 0) {
    DeleteKey(target);
  } else {
    target->RemoveToOverwrite();
    fill();
    target->Notify(kind, event);
  }
  context.reply.Integer(static_cast<int64_t>(size));
}

/// Parses an integer, or replies with kNotInteger.
std::optional<int64_t> IntegerArg(CommandContext& context, size_t arg);

/// Parses a positive integer, or replies with `error`.
std::optional<uint64_t> PositiveArg(CommandContext& context, size_t arg, std::string_view error);

/// Parses the optional "COUNT count" that ends LMPOP and ZMPOP. Returns false after replying with an error.
bool ParsePopCount(CommandContext& context, size_t arg, uint64_t* count);

/// Replies that the command `name` was given an invalid expiry time.
void ReplyInvalidExpiry(CommandContext& context, std::string_view name);

enum class TimeUnit : uint8_t { kSeconds, kMilliseconds };
enum class TimeBase : uint8_t { kRelative, kAbsolute };

/// Converts a client's time to milliseconds since the epoch, which may be negative. Returns nullopt on
/// overflow.
std::optional<int64_t> ToUnixMs(int64_t number, TimeUnit unit, TimeBase base, uint64_t now_ms);

/// The options of EXPIRE and HEXPIRE.
struct ExpireCondition {
  bool nx = false, xx = false, gt = false, lt = false;

  /// Returns false if the argument is not one of these options.
  bool Take(std::string_view option);
  /// No expiry counts as an infinite TTL.
  bool Allows(std::optional<uint64_t> current, int64_t unix_ms) const;
};

/// EX, PX, EXAT or PXAT, and the position of its value.
struct ExpiryOption {
  TimeUnit unit;
  TimeBase base;
  size_t number_arg = 0;

  /// Redis allows an option to repeat (the last one wins), but rejects two different ones.
  bool IsSameAs(const ExpiryOption& other) const { return unit == other.unit && base == other.base; }
};
/// Returns nullopt for any other argument.
std::optional<ExpiryOption> ExpiryOptionOf(std::string_view option);
/// Parses the option's value into a positive Unix time in milliseconds, or replies with an error that
/// mentions the command `name`.
std::optional<uint64_t> ExpiryArg(CommandContext& context, const ExpiryOption& option, std::string_view name);

/// Lets work on a long string take breaks.
inline AfterPiece BreaksInPieces(const CommandContext& context) {
  return [&transaction = context.transaction](size_t bytes) { transaction.MayTakeBreakAfter(bytes); };
}

/// Writes bulk strings, without a header. May take breaks.
void ReplyEach(CommandContext& context, std::span<const std::string> values);

}  // namespace orrery::commands
