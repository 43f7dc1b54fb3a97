#include "commands/handlers/hashes/hash_support.h"

#include <string>

#include "orrery/types/dump.h"
#include "orrery/types/element.h"

namespace orrery::commands {
namespace {

constexpr std::string_view kBadFieldCount = "ERR invalid number of fields";

// Reads the arguments from left to right. A method that returns false has replied with an error.
class FieldCallParser {
 public:
  FieldCallParser(CommandContext& context, std::string_view name) : context_(context), name_(name) {}

  /// Calls take_argument for each remaining argument.
  template <typename TakeArgument>
  std::optional<FieldCall> Parse(const TakeArgument& take_argument) {
    while (left() > 0) {
      if (!take_argument(context_.arg(next_++))) return std::nullopt;
    }
    if (call_.first == 0) return Fail("ERR missing FIELDS argument"), std::nullopt;
    if (call_.deadline_ms && !MayExpireFields(context_)) return std::nullopt;
    return call_;
  }

  /// The last two parameters are error texts. An empty too_short means the usual arity error.
  bool TakeFields(size_t args_each, std::string_view too_short, std::string_view bad_count) {
    if (call_.first != 0) return Fail("ERR FIELDS keyword specified multiple times");
    if (left() < 2) return Fail(too_short.empty() ? WrongArityText(name_) : std::string(too_short));
    const auto count = ParseInteger(context_.arg(next_++));
    if (!count || *count < 1 || *count > INT32_MAX) return Fail(bad_count);
    const size_t args = static_cast<size_t>(*count) * args_each;
    if (args > left()) return Fail("ERR wrong number of arguments");
    call_.first = next_;
    call_.end = next_ += args;
    return true;
  }

  bool TakeTime(TimeUnit unit, TimeBase base) {
    if (left() == 0) return Fail("ERR missing expire time");
    const auto number = IntegerArg(context_, next_++);
    if (!number) return false;
    if (*number < 0) return Fail("ERR invalid expire time, must be >= 0");
    call_.deadline_ms = static_cast<uint64_t>(
        ToUnixMs(*number, unit, base, context_.transaction.wall_ms()).value_or(INT64_MAX));
    if (*call_.deadline_ms <= types::kDumpFieldDeadlineMaxMs) return true;
    return ReplyInvalidExpiry(context_, name_), false;
  }

  /// EX, PX, EXAT, PXAT, or the command's `alternative` to them, which sets the flag.
  bool TakeExpiry(std::string_view option, std::string_view alternative, bool FieldCall::* flag) {
    const auto expiry = ExpiryOptionOf(option);
    if (!expiry && !Is(option, alternative)) return FailUnknown(option);
    if (call_.deadline_ms || call_.*flag)
      return Fail("ERR Only one of EX, PX, EXAT, PXAT or " + std::string(alternative) +
                  " arguments can be specified");
    call_.*flag = !expiry;
    return !expiry || TakeTime(expiry->unit, expiry->base);
  }

  bool TakeExpireCondition(std::string_view option) {
    ExpireCondition& condition = call_.condition;
    if (!condition.Take(option)) return FailUnknown(option);
    return condition.nx + condition.xx + condition.gt + condition.lt == 1 ||
           Fail("ERR Multiple condition flags specified");
  }

  /// FNX or FXX.
  bool TakeFieldCondition(std::string_view option) {
    if (call_.condition.nx || call_.condition.xx)
      return Fail("ERR Only one of FXX or FNX arguments can be specified");
    return call_.condition.Take(option.substr(1));
  }

  /// NX or XX.
  bool TakeKeyCondition(std::string_view option) {
    call_.key_condition.Take(option);
    return !(call_.key_condition.nx && call_.key_condition.xx) || Fail(kSyntaxError);
  }

 private:
  size_t left() const { return context_.argc() - next_; }
  bool Fail(std::string_view error) { return context_.reply.Error(error), false; }
  bool FailUnknown(std::string_view option) {
    return Fail("ERR unknown argument: " + std::string(option.substr(0, 128)));
  }

  CommandContext& context_;
  std::string_view name_;
  size_t next_ = 2;
  FieldCall call_;
};

}  // namespace

void ReplyField(CommandContext& context, const types::HashKey& key, std::string_view field) {
  const causality::Row* row = key.Find(field);
  if (row == nullptr) return context.reply.Null();
  std::string scratch;
  context.reply.BulkString(types::ShowValue(*row, &scratch));
}

bool MayExpireFields(CommandContext& context) {
  if (context.Supports(kFieldExpiryLevel)) return true;
  context.reply.Error("ERR Hash field expiry is not available until all nodes are upgraded");
  return false;
}

std::optional<FieldCall> ParsePlainFieldCall(CommandContext& context) {
  if (!Is(context.arg(2), "fields")) {
    context.reply.Error("ERR Mandatory argument FIELDS is missing or not at the right position");
    return std::nullopt;
  }
  const auto count = PositiveArg(context, 3, "ERR Number of fields must be a positive integer");
  if (!count) return std::nullopt;
  const FieldCall call{.first = 4, .end = context.argc()};
  if (*count == call.size()) return call;
  context.reply.Error("ERR The `numfields` parameter must match the number of arguments");
  return std::nullopt;
}

std::optional<FieldCall> ParseHExpireCall(CommandContext& context, TimeUnit unit, TimeBase base,
                                          std::string_view name) {
  FieldCallParser parser(context, name);
  if (!parser.TakeTime(unit, base)) return std::nullopt;
  return parser.Parse([&](std::string_view arg) {
    if (!Is(arg, "fields")) return parser.TakeExpireCondition(arg);
    return parser.TakeFields(1, "ERR FIELDS requires at least numfields and one field argument",
                             "ERR Parameter `numFields` should be greater than 0");
  });
}

std::optional<FieldCall> ParseHGetExCall(CommandContext& context) {
  FieldCallParser parser(context, "hgetex");
  return parser.Parse([&](std::string_view arg) {
    if (Is(arg, "fields")) return parser.TakeFields(1, {}, kBadFieldCount);
    return parser.TakeExpiry(arg, "PERSIST", &FieldCall::persist);
  });
}

std::optional<FieldCall> ParseHSetExCall(CommandContext& context) {
  FieldCallParser parser(context, "hsetex");
  return parser.Parse([&](std::string_view arg) {
    if (Is(arg, "fields")) return parser.TakeFields(2, {}, kBadFieldCount);
    if (Is(arg, "nx") || Is(arg, "xx")) return parser.TakeKeyCondition(arg);
    if (Is(arg, "fnx") || Is(arg, "fxx")) return parser.TakeFieldCondition(arg);
    return parser.TakeExpiry(arg, "KEEPTTL", &FieldCall::keep_ttl);
  });
}

}  // namespace orrery::commands
