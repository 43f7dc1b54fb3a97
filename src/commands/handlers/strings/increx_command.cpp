// INCREX (https://redis.io/commands/increx/): an increment with bounds and an expiry.

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <type_traits>
#include <utility>

#include "commands/handlers/strings/string_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

struct IncrExOptions {
  std::optional<std::string_view> by_integer, by_float, lower, upper;
  std::optional<ExpiryOption> expiry;
  bool saturates = false;
  bool persists = false;
  bool keeps_expiry = false;  ///< ENX
};

// Returns false on a syntax error. Unlike with SET, no option may repeat.
bool ParseIncrExOptions(CommandContext& context, IncrExOptions* options) {
  for (size_t i = 2; i < context.argc(); ++i) {
    const auto flag = [&](std::string_view name, bool* is_given) {
      return Is(context.arg(i), name) && !std::exchange(*is_given, true);
    };
    const auto number = [&](std::string_view name, std::optional<std::string_view>* text) {
      if (!Is(context.arg(i), name) || *text || i + 1 == context.argc()) return false;
      *text = context.arg(++i);
      return true;
    };
    const bool is_known = number("byint", &options->by_integer) || number("byfloat", &options->by_float) ||
                          number("lbound", &options->lower) || number("ubound", &options->upper) ||
                          flag("saturate", &options->saturates) || flag("persist", &options->persists) ||
                          flag("enx", &options->keeps_expiry) ||
                          (!options->expiry && TakeExpiryOption(context, &i, &options->expiry));
    if (!is_known) return false;
  }
  return !(options->by_integer && options->by_float) &&
         !(options->persists && (options->expiry || options->keeps_expiry));
}

/// One call with integers (int64_t) or floats (long double). A function that returns false or nullopt has
/// replied with an error.
template <typename Number>
class BoundedIncrement {
 public:
  BoundedIncrement(CommandContext* context, const IncrExOptions& options)
      : context_(*context), options_(options) {}

  void Run() {
    if (!ParseNumbers()) return;
    types::StringKey key = KeyAt(context_, 1);
    const auto value = ValueOf(key);
    if (!value) return;
    const long double sum = static_cast<long double>(*value) + static_cast<long double>(delta_);
    const long double bounded = std::clamp<long double>(sum, lower_, upper_);
    if (bounded != sum && !options_.saturates) return Reply(*value, 0);
    const long double applied = bounded - static_cast<long double>(*value);
    if (applied < Limits::lowest() || applied > Limits::max())
      return context_.reply.Error("ERR applied increment would overflow");
    Store(&key, static_cast<Number>(bounded), static_cast<Number>(applied));
    Reply(static_cast<Number>(bounded), static_cast<Number>(applied));
  }

 private:
  using Limits = std::numeric_limits<Number>;
  static constexpr bool kIsFloat = std::is_floating_point_v<Number>;
  static_assert(std::numeric_limits<long double>::digits >= 64, "the sum of two integers must be exact");

  bool Fail(std::string_view error) { return context_.reply.Error(error), false; }

  bool ParseNumber(std::optional<std::string_view> text, std::string_view name, Number* number) {
    if (!text) return true;
    std::optional<Number> parsed;
    if constexpr (kIsFloat) {
      parsed = ParseLongDouble(*text);
    } else {
      parsed = ParseInteger(*text);
    }
    *number = parsed.value_or(0);
    return parsed || Fail("ERR " + std::string(name) +
                          (kIsFloat ? " is not a valid float" : " is not an integer or out of range"));
  }

  bool ParseNumbers() {
    if (!ParseNumber(kIsFloat ? options_.by_float : options_.by_integer, "Increment", &delta_)) return false;
    if (std::isinf(delta_)) return Fail("ERR BYFLOAT increment cannot be Infinity");
    if (!ParseNumber(options_.lower, "LBOUND", &lower_) || !ParseNumber(options_.upper, "UBOUND", &upper_))
      return false;
    if (lower_ > upper_) return Fail("ERR LBOUND can't be greater than UBOUND");
    if (!options_.expiry) return !options_.keeps_expiry || Fail("ERR ENX flag requires an expiration");
    deadline_ms_ = ExpiryArg(context_, *options_.expiry, "increx");
    return deadline_ms_.has_value();
  }

  std::optional<Number> ValueOf(const types::StringKey& key) {
    if (!TypeFits(context_, key, types::KeyType::kString)) return std::nullopt;
    std::optional<Number> value;
    if constexpr (kIsFloat) {
      value = key.exists() ? ParseLongDouble(key.Read(0, kParsedBytesMax)) : 0;
    } else {
      value = key.AsInteger();
    }
    if (!value) return Fail(kIsFloat ? kNotFloat : kNotInteger), std::nullopt;
    if (std::isinf(*value)) return Fail("ERR value cannot be Infinity"), std::nullopt;
    return value;
  }

  // Integers are stored as increments, so that those of a partition's two sides add up.
  void Store(types::StringKey* key, Number result, Number applied) {
    const bool sets_expiry = deadline_ms_ && !(options_.keeps_expiry && key->deadline());
    if (sets_expiry && *deadline_ms_ <= context_.transaction.now_ms()) return void(DeleteKey(key));
    if constexpr (kIsFloat) {
      key->Set(LongDoubleToText(result), types::Lifetime::Keep());
    } else {
      key->Increment(applied);
    }
    key->Notify(KeyEventClass::kString, kIsFloat ? "incrbyfloat" : "incrby");
    if (sets_expiry) ExpireKey(context_, key, static_cast<int64_t>(*deadline_ms_));
    if (options_.persists) PersistKey(key);
  }

  void Reply(Number value, Number applied) {
    context_.reply.Array(2);
    for (const Number number : {value, applied}) {
      if constexpr (kIsFloat) {
        context_.reply.LongDouble(number);
      } else {
        context_.reply.Integer(number);
      }
    }
  }

  CommandContext& context_;
  const IncrExOptions& options_;
  Number delta_ = 1;
  Number lower_ = Limits::lowest();
  Number upper_ = Limits::max();
  std::optional<uint64_t> deadline_ms_;
};

void IncrEx(CommandContext& context) {
  IncrExOptions options;
  if (!ParseIncrExOptions(context, &options)) return context.reply.Error(kSyntaxError);
  options.by_float ? BoundedIncrement<long double>(&context, options).Run()
                   : BoundedIncrement<int64_t>(&context, options).Run();
}

}  // namespace

std::span<const CommandSpec> IncrExCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("increx", -2, kWrite | kDenyOom | kFast, IncrEx)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key [increment=BYFLOAT float:d|BYINT integer:i] [SATURATE] [LBOUND lowerbound] [UBOUND "
                  "upperbound] [expiration=EX seconds:i|PX milliseconds:i|EXAT unix-time-seconds:u|PXAT "
                  "unix-time-milliseconds:u|PERSIST] [ENX]")
          .Docs("string", "8.8.0", "O(1)", "Adds to a number within bounds, and changes its expiry"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
