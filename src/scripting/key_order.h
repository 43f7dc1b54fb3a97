#pragma once

#include <optional>
#include <vector>

#include "scripting/stack.h"

namespace orrery::scripting {

/// The keys of a table in an order that depends only on the keys. Lua's own order depends on how the
/// table was built, but scripts rely on equal tables having equal encodings, for example as members of a set.
///
/// Numbers come first. Strings follow in the order that Redis's Lua gives them unless their hashes collide.
class OrderedKeys {
 public:
  /// Reads the table on top and pushes one value. Both must stay on the stack while this object is in use.
  explicit OrderedKeys(lua_State* lua);

  size_t size() const { return keys_.size(); }
  void PushKey(size_t i) const { lua_rawgeti(lua_, table_ + 1, keys_[i].index); }
  void PushValue(size_t i) const {
    PushKey(i);
    lua_rawget(lua_, table_);
  }

 private:
  struct Key {
    int type;
    double rank;
    std::string_view text;
    int index;
  };

  lua_State* lua_;
  int table_;
  std::vector<Key> keys_;
};

struct ArrayShape {
  int64_t count = 0;
  int64_t last = 0;  ///< the largest key
};

/// The shape of the table on top, if all of its keys are positive integers.
std::optional<ArrayShape> ShapeAsArray(lua_State* lua);

}  // namespace orrery::scripting
