// MessagePack as Redis's scripts have it: without binary and extension types.

#include "scripting/bytes.h"
#include "scripting/key_order.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

/// Deeper tables become nil.
constexpr int kPackDepthMax = 16;

/// The first byte of a value. Where a type has several widths, each next tag doubles the width.
enum MessageTag : uint8_t {
  kFixMap = 0x80,
  kFixArray = 0x90,
  kFixString = 0xa0,
  kNil = 0xc0,
  kFalse = 0xc2,
  kTrue = 0xc3,
  kFloat32 = 0xca,
  kFloat64 = 0xcb,
  kUnsigned8 = 0xcc,
  kSigned8 = 0xd0,
  kFixExtension = 0xd4,
  kString8 = 0xd9,
  kArray16 = 0xdc,
  kMap16 = 0xde,
  kNegativeFixInteger = 0xe0,
};

void PackTagged(uint64_t tag, uint64_t value, size_t width, Output* out) {
  out->Append(static_cast<char>(tag));
  out->AppendUnsigned(value, width, true);
}

/// Begins with the given tag and width, and doubles the width until `magnitude` fits.
void PackNarrowest(uint64_t tag, size_t width, uint64_t magnitude, uint64_t value, Output* out) {
  for (; width < 8 && magnitude >> (8 * width) != 0; width *= 2) ++tag;
  PackTagged(tag, value, width, out);
}

void PackNumber(double number, Output* out) {
  const int64_t integer = Truncate(number);
  if (static_cast<double>(integer) == number) {
    const auto bits = static_cast<uint64_t>(integer);
    if (integer >= -32 && integer < 128) return out->Append(static_cast<char>(integer));
    if (integer > 0) return PackNarrowest(kUnsigned8, 1, bits, bits, out);
    return PackNarrowest(kSigned8, 1, ~bits << 1, bits, out);
  }
  const auto single = static_cast<float>(number);
  if (single == number) return PackTagged(kFloat32, std::bit_cast<uint32_t>(single), 4, out);
  PackTagged(kFloat64, std::bit_cast<uint64_t>(number), 8, out);
}

void PackString(std::string_view text, Output* out) {
  const size_t size = text.size();
  size < 32 ? PackTagged(kFixString + size, 0, 0, out) : PackNarrowest(kString8, 1, size, size, out);
  out->Append(text);
}

void PackCount(MessageTag fixed, MessageTag wide, size_t count, Output* out) {
  count < 16 ? PackTagged(fixed + count, 0, 0, out) : PackNarrowest(wide, 2, count, count, out);
}

void PackValue(lua_State* lua, int depth, Output* out);

void PackTable(lua_State* lua, int depth, Output* out) {
  luaL_checkstack(lua, 8, "too many values to pack");
  if (const auto shape = ShapeAsArray(lua); shape && shape->count == shape->last) {
    PackCount(kFixArray, kArray16, shape->count, out);
    for (int i = 1; i <= shape->count; ++i) {
      lua_rawgeti(lua, -1, i);
      PackValue(lua, depth, out);
    }
    return;
  }
  const OrderedKeys keys(lua);
  PackCount(kFixMap, kMap16, keys.size(), out);
  for (size_t i = 0; i < keys.size(); ++i) {
    keys.PushKey(i);
    PackValue(lua, depth, out);
    keys.PushValue(i);
    PackValue(lua, depth, out);
  }
}

/// Pops the value.
void PackValue(lua_State* lua, int depth, Output* out) {
  out->ChargeValue();
  const int top = lua_gettop(lua);
  const int type = lua_type(lua, top);
  if (type == LUA_TSTRING) {
    PackString(ToText(lua, top), out);
  } else if (type == LUA_TNUMBER) {
    PackNumber(lua_tonumber(lua, top), out);
  } else if (type == LUA_TBOOLEAN) {
    out->Append(static_cast<char>(lua_toboolean(lua, top) != 0 ? kTrue : kFalse));
  } else if (type == LUA_TTABLE && depth < kPackDepthMax) {
    PackTable(lua, depth + 1, out);
  } else {
    out->Append(static_cast<char>(kNil));
  }
  lua_settop(lua, top - 1);
}

int MessagePack(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) > 0, 0, "MessagePack pack needs input.");
  Output out(lua);
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    lua_pushvalue(lua, i);
    PackValue(lua, 0, &out);
  }
  out.Push();
  return 1;
}

class MessageReader {
 public:
  MessageReader(lua_State* lua, std::string_view input) : lua_(lua), input_(input) {}

  size_t bytes_left() const { return input_.size(); }

  void PushValue() {
    ChargeValue(lua_);
    luaL_checkstack(lua_, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    const auto tag = static_cast<uint8_t>(Take(1)[0]);
    if (tag < kFixMap || tag >= kNegativeFixInteger) return lua_pushinteger(lua_, static_cast<int8_t>(tag));
    if (tag < kFixArray) return PushMap(tag - kFixMap);
    if (tag < kFixString) return PushArray(tag - kFixArray);
    if (tag < kNil) return PushText(lua_, Take(tag - kFixString));
    if (tag == kNil) return lua_pushnil(lua_);
    if (tag == kFalse || tag == kTrue) return lua_pushboolean(lua_, tag == kTrue);
    if (tag >= kMap16) return PushMap(TakeUnsigned(2 << (tag - kMap16)));
    if (tag >= kArray16) return PushArray(TakeUnsigned(2 << (tag - kArray16)));
    if (tag >= kString8) return PushText(lua_, Take(TakeUnsigned(1 << (tag - kString8))));
    if (tag < kFloat32 || tag >= kFixExtension) luaL_error(lua_, "Bad data format in input.");
    if (tag >= kSigned8) return lua_pushinteger(lua_, ReadSigned(Take(1 << (tag - kSigned8)), true));
    // As in Redis, numbers from 2^63 on become negative.
    if (tag >= kUnsigned8)
      return lua_pushinteger(lua_, static_cast<int64_t>(TakeUnsigned(1 << (tag - kUnsigned8))));
    PushFloat(lua_, Take(tag == kFloat32 ? 4 : 8), true);
  }

 private:
  std::string_view Take(size_t size) {
    if (size > input_.size()) luaL_error(lua_, "Missing bytes in input.");
    return std::exchange(input_, input_.substr(size)).substr(0, size);
  }

  uint64_t TakeUnsigned(size_t width) { return ReadUnsigned(Take(width), true); }

  void PushArray(uint64_t count) {
    lua_createtable(lua_, count < 16 ? static_cast<int>(count) : 16, 0);
    for (uint64_t i = 1; i <= count; ++i) {
      PushValue();
      lua_rawseti(lua_, -2, static_cast<int>(i));
    }
  }

  void PushMap(uint64_t count) {
    lua_newtable(lua_);
    for (uint64_t i = 0; i < count; ++i) {
      PushValue();
      PushValue();
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  std::string_view input_;
};

/// Without a limit and an offset, returns all values. Otherwise the next offset comes first, or -1 at the
/// end.
int UnpackValues(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  const std::string_view input = CheckText(lua, 1);
  const auto size = static_cast<int>(input.size());
  if (offset < 0 || limit < 0) {
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                      static_cast<int>(offset), size);
  }
  if (offset > size)
    return luaL_error(lua, "Start offset %d greater than input length %d.", static_cast<int>(offset), size);
  lua_settop(lua, 1);
  const bool all = limit == 0 && offset == 0;
  MessageReader reader(lua, input.substr(offset));
  while (reader.bytes_left() > 0 && (all || lua_gettop(lua) <= limit)) reader.PushValue();
  if (all) return lua_gettop(lua) - 1;
  lua_pushinteger(lua, reader.bytes_left() == 0 ? -1 : size - static_cast<int>(reader.bytes_left()));
  lua_replace(lua, 1);
  return lua_gettop(lua);
}

int MessageUnpack(lua_State* lua) {
  return UnpackValues(lua, 0, 0);
}
int MessageUnpackOne(lua_State* lua) {
  return UnpackValues(lua, 1, luaL_optinteger(lua, 2, 0));
}
int MessageUnpackLimit(lua_State* lua) {
  return UnpackValues(lua, luaL_checkinteger(lua, 2), luaL_optinteger(lua, 3, 0));
}

}  // namespace

void PushCmsgpack(lua_State* lua) {
  lua_newtable(lua);
  SetFunction(lua, "pack", MessagePack);
  SetFunction(lua, "unpack", MessageUnpack);
  SetFunction(lua, "unpack_one", MessageUnpackOne);
  SetFunction(lua, "unpack_limit", MessageUnpackLimit);
}

}  // namespace orrery::scripting
