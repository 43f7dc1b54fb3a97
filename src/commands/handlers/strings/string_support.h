#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "commands/handlers/handler_support.h"

namespace orrery::commands {

/// Helpers for string commands.

/// Replies with the value, or with null if the key holds no string.
void ReplyValue(CommandContext& context, const types::StringKey& key);

/// Consumes the expiry option at *arg, and advances *arg to its value. Returns false on a syntax error.
bool TakeExpiryOption(CommandContext& context, size_t* arg, std::optional<ExpiryOption>* expiry);

/// No number and no HyperLogLog is this long, so their commands need not read more of a value.
inline constexpr size_t kParsedBytesMax = size_t{64} << 10;

/// What DIGEST returns: the XXH3 hash in 16 hexadecimal digits. REQUIRES: the key holds a string.
std::string ValueDigest(const CommandContext& context, const types::StringKey& key);

/// IFEQ, IFNE, IFDEQ or IFDNE.
struct ValueCondition {
  bool wants_equal = true;
  bool compares_digest = false;

  /// Returns nullopt for any other argument.
  static std::optional<ValueCondition> Parse(std::string_view option);
  /// A missing key differs from every operand. Returns nullopt after replying with an error. REQUIRES: the
  /// key has no other type.
  std::optional<bool> IsMet(CommandContext& context, const types::StringKey& key,
                            std::string_view operand) const;
  bool operator==(const ValueCondition&) const = default;
};

}  // namespace orrery::commands
