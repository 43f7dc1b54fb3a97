#include "scripting/key_order.h"

#include <algorithm>
#include <bit>
#include <tuple>

namespace orrery::scripting {
namespace {

/// The shift-add-xor hash that places a string in a table of Lua 5.1.
uint32_t Lua51Hash(std::string_view text) {
  auto hash = static_cast<uint32_t>(text.size());
  for (auto c = text.rbegin(); c != text.rend(); ++c)
    hash ^= (hash << 5) + (hash >> 2) + static_cast<uint8_t>(*c);
  return hash;
}

}  // namespace

OrderedKeys::OrderedKeys(lua_State* lua) : lua_(lua), table_(lua_gettop(lua)) {
  constexpr int kUsualKeys = 8;
  keys_.reserve(kUsualKeys);
  lua_createtable(lua, kUsualKeys, 0);
  uint32_t strings = 0;
  for (lua_pushnil(lua); lua_next(lua, table_) != 0; lua_pop(lua, 1)) {
    Key key{lua_type(lua, -2), 0, {}, static_cast<int>(keys_.size()) + 1};
    if (key.type == LUA_TSTRING) {
      key.text = ToText(lua, -2);
      ++strings;
    } else {
      key.rank = key.type == LUA_TNUMBER ? lua_tonumber(lua, -2) : lua_toboolean(lua, -2);
    }
    keys_.push_back(key);
    lua_pushvalue(lua, -2);
    lua_rawseti(lua, table_ + 1, key.index);
  }
  for (Key& key : keys_) {
    if (key.type == LUA_TSTRING) key.rank = Lua51Hash(key.text) % std::bit_ceil(strings);
  }
  std::sort(keys_.begin(), keys_.end(), [](const Key& a, const Key& b) {
    return std::tie(a.type, a.rank, a.text) < std::tie(b.type, b.rank, b.text);
  });
}

std::optional<ArrayShape> ShapeAsArray(lua_State* lua) {
  ArrayShape shape;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
    const double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
    if (key < 1 || key > std::numeric_limits<int>::max() || static_cast<double>(Truncate(key)) != key) {
      lua_pop(lua, 2);
      return std::nullopt;
    }
    ++shape.count;
    shape.last = std::max(shape.last, Truncate(key));
  }
  return shape;
}

}  // namespace orrery::scripting
