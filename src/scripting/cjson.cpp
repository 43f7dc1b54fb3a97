// The library lua-cjson decodes and keeps the settings. The encoder is ours: the library's own would ignore
// the memory limit, and could write the keys of equal tables in different orders.

#include <charconv>
#include <cmath>

#include "orrery/base/text.h"
#include "scripting/bytes.h"
#include "scripting/guard.h"
#include "scripting/key_order.h"
#include "scripting/libraries.h"

extern "C" int luaopen_cjson(lua_State* lua);  // NOLINT(readability-identifier-naming)

namespace orrery::scripting {
namespace {

/// The library's functions that report the encoder's settings. They are the upvalues of cjson.encode.
constexpr const char* kJsonSettings[] = {"encode_max_depth", "encode_number_precision",
                                         "encode_invalid_numbers", "encode_sparse_array"};
enum JsonSetting { kMaxDepth = 1, kNumberPrecision, kInvalidNumbers, kSparseArray };

class JsonEncoder {
 public:
  JsonEncoder(lua_State* lua, Output* out)
      : lua_(lua),
        out_(*out),
        depth_max_(IntegerSetting(kMaxDepth)),
        precision_(IntegerSetting(kNumberPrecision)) {}

  /// Pops the value.
  void Encode(int depth) {
    out_.ChargeValue();
    const int top = lua_gettop(lua_);
    const int type = lua_type(lua_, top);
    if (type == LUA_TSTRING) {
      EncodeString(ToText(lua_, top));
    } else if (type == LUA_TNUMBER) {
      EncodeNumber(lua_tonumber(lua_, top));
    } else if (type == LUA_TBOOLEAN) {
      out_.Append(lua_toboolean(lua_, top) != 0 ? "true" : "false");
    } else if (type == LUA_TTABLE) {
      EncodeTable(depth + 1);
    } else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA) {
      out_.Append("null");
    } else {
      Refuse(type, "type not supported");
    }
    lua_settop(lua_, top - 1);
  }

 private:
  void PushSetting(JsonSetting setting, int values) {
    lua_pushvalue(lua_, lua_upvalueindex(setting));
    lua_call(lua_, 0, values);
  }

  int IntegerSetting(JsonSetting setting) {
    PushSetting(setting, 1);
    const auto value = static_cast<int>(lua_tointeger(lua_, -1));
    lua_pop(lua_, 1);
    return value;
  }

  void Refuse(int type, const char* why) {
    luaL_error(lua_, "Cannot serialise %s: %s", lua_typename(lua_, type), why);
  }

  void EncodeEscape(char c) {
    constexpr std::string_view kShort = "\"\\/\b\f\n\r\t";
    constexpr std::string_view kLetters = "\"\\/bfnrt";
    constexpr std::string_view kDigits = "0123456789abcdef";
    out_.Append('\\');
    if (const size_t i = kShort.find(c); i != std::string_view::npos) return out_.Append(kLetters[i]);
    out_.Append("u00");
    out_.Append(kDigits[c >> 4]);
    out_.Append(kDigits[c & 15]);
  }

  void EncodeString(std::string_view text) {
    out_.Append('"');
    for (; text.size() > Interpreter::kPieceBytes; out_.ChargeValue())
      EncodeCharacters(TakeFront(&text, Interpreter::kPieceBytes));
    EncodeCharacters(text);
    out_.Append('"');
  }

  void EncodeCharacters(std::string_view text) {
    size_t copied = 0;
    for (size_t i = 0; i < text.size(); ++i) {
      const auto c = static_cast<uint8_t>(text[i]);
      if (c >= ' ' && c != 0x7f && c != '"' && c != '\\' && c != '/') continue;
      out_.Append(text.substr(copied, i - copied));
      EncodeEscape(text[i]);
      copied = i + 1;
    }
    out_.Append(text.substr(copied));
  }

  void EncodeNumber(double number) {
    if (!std::isfinite(number)) {
      PushSetting(kInvalidNumbers, 1);
      if (lua_toboolean(lua_, -1) == 0) Refuse(LUA_TNUMBER, "must not be NaN or Inf");
      if (PopText(lua_) == "null") return out_.Append("null");
      if (std::isnan(number)) return out_.Append("nan");
    }
    char text[32];
    out_.Append(
        {text, std::to_chars(text, std::end(text), number, std::chars_format::general, precision_).ptr});
  }

  bool IsDenseEnough(const ArrayShape& shape) {
    if (shape.last == shape.count) return true;
    PushSetting(kSparseArray, 3);
    const bool convert = lua_toboolean(lua_, -3) != 0;
    const int64_t ratio = lua_tointeger(lua_, -2);
    const bool dense =
        ratio == 0 || shape.last <= shape.count * ratio || shape.last <= lua_tointeger(lua_, -1);
    lua_pop(lua_, 3);
    if (!dense && !convert) Refuse(LUA_TTABLE, "excessively sparse array");
    return dense;
  }

  void EncodeTable(int depth) {
    if (depth > depth_max_ || lua_checkstack(lua_, 8) == 0)
      luaL_error(lua_, "Cannot serialise, excessive nesting (%d)", depth);
    const std::optional<ArrayShape> shape = ShapeAsArray(lua_);
    if (!shape || shape->count == 0 || !IsDenseEnough(*shape)) return EncodeObject(depth);
    for (int i = 0; i < shape->last; ++i) {
      out_.Append(i == 0 ? '[' : ',');
      lua_rawgeti(lua_, -1, i + 1);
      Encode(depth);
    }
    out_.Append(']');
  }

  void EncodeObject(int depth) {
    const OrderedKeys keys(lua_);
    out_.Append('{');
    for (size_t i = 0; i < keys.size(); ++i) {
      if (i > 0) out_.Append(',');
      keys.PushKey(i);
      const int type = lua_type(lua_, -1);
      if (type != LUA_TSTRING && type != LUA_TNUMBER) Refuse(type, "table key must be a number or string");
      if (type == LUA_TNUMBER) out_.Append('"');
      Encode(depth);
      out_.Append(type == LUA_TNUMBER ? "\":" : ":");
      keys.PushValue(i);
      Encode(depth);
    }
    out_.Append('}');
  }

  lua_State* lua_;
  Output& out_;
  int depth_max_;
  int precision_;
};

int JsonEncode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  Output out(lua);
  JsonEncoder(lua, &out).Encode(0);
  out.Push();
  return 1;
}

/// What one byte of JSON can take as a Lua value.
constexpr size_t kJsonTokenBytes = 64;

/// Errs on the high side, usually by a factor of two.
size_t EstimateDecodedBytes(std::string_view json) {
  size_t bytes = json.size();
  bool in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (in_string) {
      if (c == '\\') ++i;
      in_string = c != '"';
    } else if (c == '{' || c == '[') {
      bytes += kJsonTokenBytes;
    } else if (c == ',' || c == ':' || c == '"') {
      bytes += kJsonTokenBytes / 2;
      in_string = c == '"';
    }
  }
  return bytes;
}

/// The library would leak its buffer if an allocation failed, so the memory limit must decide beforehand.
int JsonDecode(lua_State* lua) {
  Interpreter& interpreter = Interpreter::Of(lua);
  const std::string_view json = ToText(lua, 1);
  const bool surely_fits = interpreter.HasRoomFor(json.size() * kJsonTokenBytes);
  if (!surely_fits && !interpreter.HasRoomFor(EstimateDecodedBytes(json))) interpreter.EndForMemory(lua);
  const Interpreter::Unmetered unmetered(interpreter);
  return CallGuarded(lua);
}

int JsonNew(lua_State* lua) {
  PushCjson(lua);
  return 1;
}

}  // namespace

void PushCjson(lua_State* lua) {
  lua_pushcfunction(lua, luaopen_cjson);
  lua_call(lua, 0, 1);
  const int library = lua_gettop(lua);
  for (const char* name : kJsonSettings) lua_getfield(lua, library, name);
  lua_pushcclosure(lua, JsonEncode, lua_gettop(lua) - library);
  lua_setfield(lua, library, "encode");
  Guard(lua, "decode", JsonDecode);
  SetFunction(lua, "new", JsonNew);
}

}  // namespace orrery::scripting
