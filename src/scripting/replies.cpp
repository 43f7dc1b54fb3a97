#include "scripting/replies.h"

#include <algorithm>

#include "orrery/base/numbers.h"
#include "orrery/resp/reply_token.h"
#include "scripting/interpreter.h"
#include "scripting/key_order.h"

namespace orrery::scripting {
namespace {

constexpr int kReplyDepthMax = 1000;
/// A table that contains itself twice reaches the depth limit an astronomical number of times.
constexpr int kCutBranchesMax = 1000;
constexpr char kCallErrorField[] = "ignore_error_stats_update";

std::string_view BeforeZero(std::string_view text) {
  return text.substr(0, text.find('\0'));
}

std::string_view TrimLineBreaks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of("\r\n"), text.size()));
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

void PushVerbatim(lua_State* lua, std::string_view text) {
  PushText(lua, text.substr(0, 3));
  WrapInTable(lua, "format");
  PushText(lua, text.substr(std::min<size_t>(4, text.size())));
  lua_setfield(lua, -2, "string");
  WrapInTable(lua, "verbatim_string");
}

void PushScalar(lua_State* lua, const resp::ReplyToken& token) {
  if (token.is_null) return token.type == '_' ? lua_pushnil(lua) : lua_pushboolean(lua, false);
  switch (token.type) {
    case ':':
      return lua_pushnumber(lua, static_cast<double>(ParseInteger(token.text).value_or(0)));
    case '#':
      return lua_pushboolean(lua, token.text == "t");
    case '=':
      return PushVerbatim(lua, token.text);
    case ',':
      lua_pushnumber(lua, ParseDouble(token.text).value_or(std::numeric_limits<double>::quiet_NaN()));
      return WrapInTable(lua, "double");
    case '+':
    case '(':
      PushText(lua, token.text);
      return WrapInTable(lua, token.type == '+' ? "ok" : "big_number");
    default:
      PushErrorTable(lua, token.text);
      lua_pushboolean(lua, true);
      lua_setfield(lua, -2, kCallErrorField);
  }
}

bool PushNextReply(lua_State* lua, std::string_view* input, int depth);

bool PushElements(lua_State* lua, int count, std::string_view* input, int depth) {
  lua_createtable(lua, count, 0);
  for (int i = 1; i <= count; ++i) {
    if (!PushNextReply(lua, input, depth)) return false;
    lua_rawseti(lua, -2, i);
  }
  return true;
}

bool PushMembers(lua_State* lua, bool is_set, int count, std::string_view* input, int depth) {
  lua_createtable(lua, 0, count);
  for (int i = 0; i < count; ++i) {
    if (!PushNextReply(lua, input, depth) || lua_isnil(lua, -1)) return false;
    if (is_set) {
      lua_pushboolean(lua, true);
    } else if (!PushNextReply(lua, input, depth)) {
      return false;
    }
    lua_rawset(lua, -3);
  }
  WrapInTable(lua, is_set ? "set" : "map");
  return true;
}

bool PushNextReply(lua_State* lua, std::string_view* input, int depth) {
  resp::ReplyToken token;
  if (resp::ReplyTokenReader().Read(*input, {}, &token) != resp::ReplyTokenReader::Outcome::kDone)
    return false;
  input->remove_prefix(token.bytes);
  Interpreter& interpreter = Interpreter::Of(lua);
  if (token.type == '$' && !token.is_null) return interpreter.PushInPieces(lua, token.text);
  if (!interpreter.MayGoOnAfter(0)) return false;
  if (token.is_null || !token.is_aggregate) {
    PushScalar(lua, token);
    return true;
  }
  if (token.count > input->size() || ++depth > kReplyDepthMax || lua_checkstack(lua, 8) == 0) return false;
  const int count = static_cast<int>(token.count);
  if (token.type == '%') return PushMembers(lua, false, count / 2, input, depth);
  if (token.type == '~') return PushMembers(lua, true, count, input, depth);
  if (!PushElements(lua, count, input, depth)) return false;
  if (token.type != '|') return true;
  lua_pop(lua, 1);  // scripts do not see attributes
  return PushNextReply(lua, input, depth);
}

class ValueWriter {
 public:
  ValueWriter(lua_State* lua, resp::Protocol script_protocol, size_t bytes_max, resp::ReplyWriter* out)
      : lua_(lua), script_protocol_(script_protocol), bytes_max_(bytes_max), out_(*out) {}

  bool fits() const { return goes_on_ && out_.Position() <= bytes_max_ && cut_branches_ <= kCutBranchesMax; }

  /// Pops the value.
  void Write(int depth) {
    const int top = lua_gettop(lua_);
    const int type = lua_type(lua_, top);
    if (type != LUA_TSTRING) goes_on_ = interpreter_.MayGoOnAfter(0);
    switch (type) {
      case LUA_TSTRING:
        WriteText(ToText(lua_, top));
        break;
      case LUA_TNUMBER:
        out_.Integer(Truncate(lua_tonumber(lua_, top)));
        break;
      case LUA_TBOOLEAN:
        WriteBoolean(lua_toboolean(lua_, top) != 0);
        break;
      case LUA_TTABLE:
        WriteTable(depth + 1);
        break;
      default:
        out_.Null();
    }
    lua_settop(lua_, top - 1);
  }

 private:
  void WriteText(std::string_view text) {
    if (text.size() > Interpreter::kPieceBytes) {
      const auto append = [&](std::string* out) { goes_on_ = interpreter_.AppendInPieces(text, out); };
      return out_.BulkString(text.size(), append, after_piece_);
    }
    out_.GrowIfNearlyFull(after_piece_);
    out_.BulkString(text);
    goes_on_ = interpreter_.MayGoOnAfter(text.size());
  }

  void WriteBoolean(bool value) {
    if (script_protocol_ == resp::Protocol::kResp3) return out_.Bool(value);
    value ? out_.Integer(1) : out_.Null();
  }

  void WriteTable(int depth) {
    if (depth > kReplyDepthMax || lua_checkstack(lua_, 8) == 0) {
      ++cut_branches_;
      return out_.Error("ERR reached lua stack limit");
    }
    if (PushField(lua_, "err", LUA_TSTRING)) return out_.Error(TrimLineBreaks(BeforeZero(ToText(lua_, -1))));
    if (PushField(lua_, "ok", LUA_TSTRING)) return out_.SimpleString(BeforeZero(ToText(lua_, -1)));
    if (PushField(lua_, "double", LUA_TNUMBER)) return out_.Double(lua_tonumber(lua_, -1));
    if (PushField(lua_, "big_number", LUA_TSTRING)) return WriteBigNumber(PopText(lua_));
    if (PushField(lua_, "verbatim_string", LUA_TTABLE)) {
      if (WriteVerbatim()) return;
      lua_pop(lua_, 1);
    }
    if (PushField(lua_, "map", LUA_TTABLE)) return WriteMembers(false, depth);
    if (PushField(lua_, "set", LUA_TTABLE)) return WriteMembers(true, depth);
    WriteArray(depth);
  }

  void WriteBigNumber(std::string digits) {
    std::replace_if(digits.begin(), digits.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
    out_.BigNumber(digits);
  }

  bool WriteVerbatim() {
    if (!PushField(lua_, "format", LUA_TSTRING)) return false;
    std::string format = PopText(lua_);
    format.resize(3, ' ');
    if (!PushField(lua_, "string", LUA_TSTRING)) return false;
    out_.Verbatim(format, ToText(lua_, -1));
    return true;
  }

  void WriteMembers(bool is_set, int depth) {
    const OrderedKeys keys(lua_);
    is_set ? out_.Set(keys.size()) : out_.Map(keys.size());
    for (size_t i = 0; i < keys.size() && fits(); ++i) {
      keys.PushKey(i);
      Write(depth);
      if (is_set) continue;
      keys.PushValue(i);
      Write(depth);
    }
  }

  bool HasElement(int index) {
    lua_rawgeti(lua_, -1, index);
    const bool found = !lua_isnil(lua_, -1);
    lua_pop(lua_, 1);
    return found;
  }

  void WriteArray(int depth) {
    int count = 0;
    while (HasElement(count + 1)) ++count;
    out_.Array(count);
    for (int i = 1; i <= count && fits(); ++i) {
      lua_rawgeti(lua_, -1, i);
      Write(depth);
    }
  }

  lua_State* lua_;
  Interpreter& interpreter_ = Interpreter::Of(lua_);
  const AfterPiece after_piece_ = [this](size_t bytes) { goes_on_ = interpreter_.MayGoOnAfter(bytes); };
  resp::Protocol script_protocol_;
  size_t bytes_max_;
  resp::ReplyWriter& out_;
  int cut_branches_ = 0;
  bool goes_on_ = true;
};

}  // namespace

bool PushReply(lua_State* lua, std::string_view reply) {
  const bool is_error = reply.starts_with('-') || reply.starts_with('!');
  const int top = lua_gettop(lua);
  if (PushNextReply(lua, &reply, 0)) return !is_error;
  lua_settop(lua, top);
  PushErrorTable(lua, "ERR The command's reply cannot be converted to a Lua value");
  return false;
}

void PushErrorTable(lua_State* lua, std::string_view line) {
  line = BeforeZero(line);
  const size_t message = line.find(' ') + 1;  // 0 without a blank
  std::string text(message == 0 ? "ERR " : line.substr(0, message));
  PushText(lua, text.append(TrimLineBreaks(line.substr(message))));
  WrapInTable(lua, "err");
}

bool WriteValue(lua_State* lua, resp::Protocol script_protocol, size_t bytes_max, resp::ReplyWriter* writer) {
  ValueWriter values(lua, script_protocol, bytes_max, writer);
  values.Write(0);
  return values.fits();
}

std::string ErrorLine(lua_State* lua) {
  if (lua_istable(lua, -1)) {
    return PushField(lua, "err", LUA_TSTRING) || PushField(lua, "err", LUA_TNUMBER) ? lua_tostring(lua, -1)
                                                                                    : "ERR unknown error";
  }
  if (lua_isboolean(lua, -1)) return lua_toboolean(lua, -1) != 0 ? "ERR true" : "ERR false";
  return std::string("ERR ") + (lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : luaL_typename(lua, -1));
}

bool IsCallError(lua_State* lua) {
  if (!lua_istable(lua, -1) || !PushField(lua, kCallErrorField, LUA_TBOOLEAN)) return false;
  lua_pop(lua, 1);
  return true;
}

}  // namespace orrery::scripting
