// The library `struct`, which converts between Lua values and binary records.

#include <algorithm>
#include <charconv>
#include <optional>

#include "scripting/bytes.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

constexpr int kIntegerBytesMax = 32;

struct StructField {
  enum class Kind : uint8_t { kSigned, kUnsigned, kFloat, kFiller, kBytes, kZeroTerminated };

  Kind kind = Kind::kFiller;
  size_t size = 0;  ///< 0 if it depends on the value
};

/// Reads the format in the first argument.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  bool big_endian() const { return big_endian_; }

  std::optional<StructField> Next() {
    while (!rest_.empty()) {
      const char letter = rest_[0];
      rest_.remove_prefix(1);
      if (letter == '<' || letter == '>') {
        big_endian_ = letter == '>';
      } else if (letter == '!') {
        alignment_ = TakeNumber(8);
        if (!std::has_single_bit(alignment_))
          luaL_error(lua_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
      } else if (letter != ' ') {
        return FieldOf(letter);
      }
    }
    return std::nullopt;
  }

  size_t PaddingBefore(const StructField& field, size_t offset) const {
    if (field.size == 0 || field.kind == StructField::Kind::kBytes) return 0;
    const size_t mask = std::min(field.size, alignment_) - 1;
    return (mask + 1 - (offset & mask)) & mask;
  }

 private:
  size_t TakeNumber(int number) {
    if (rest_.starts_with('-')) return number;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    if (error == std::errc::result_out_of_range) luaL_error(lua_, "integral size overflow");
    rest_.remove_prefix(end - rest_.data());
    return number;
  }

  size_t TakeIntegerSize() {
    const auto size = static_cast<int>(TakeNumber(4));
    if (size > kIntegerBytesMax)
      luaL_error(lua_, "integral size %d is larger than limit of %d", size, kIntegerBytesMax);
    return size;
  }

  StructField FieldOf(char letter) {
    using enum StructField::Kind;
    const StructField::Kind integer = letter >= 'a' ? kSigned : kUnsigned;
    if (letter == 'b' || letter == 'B') return {integer, 1};
    if (letter == 'h' || letter == 'H') return {integer, 2};
    if (letter == 'i' || letter == 'I') return {integer, TakeIntegerSize()};
    if (letter == 'l' || letter == 'L' || letter == 'T') return {integer, 8};
    if (letter == 'f') return {kFloat, 4};
    if (letter == 'd') return {kFloat, 8};
    if (letter == 'c') return {kBytes, TakeNumber(1)};
    if (letter == 's') return {kZeroTerminated, 0};
    if (letter != 'x') luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", letter));
    return {kFiller, 1};
  }

  lua_State* lua_;
  std::string_view rest_;
  bool big_endian_ = std::endian::native == std::endian::big;
  size_t alignment_ = 1;
};

uint64_t BitsOf(const StructField& field, double number) {
  if (field.kind == StructField::Kind::kFloat) {
    return field.size == 4 ? std::bit_cast<uint32_t>(static_cast<float>(number))
                           : std::bit_cast<uint64_t>(number);
  }
  return TruncateUnsigned(number);
}

int StructPack(lua_State* lua) {
  using enum StructField::Kind;
  StructFormat format(lua);
  lua_pushnil(lua);  // Redis's errors call a missing argument nil
  Output out(lua);
  int argument = 2;
  while (const auto field = format.Next()) {
    out.AppendUnsigned(0, format.PaddingBefore(*field, out.size()), false);
    if (field->kind == kBytes || field->kind == kZeroTerminated) {
      const std::string_view text = CheckText(lua, argument++);
      luaL_argcheck(lua, text.size() >= field->size, argument, "string too short");
      out.Append(field->size == 0 ? text : text.substr(0, field->size));
    } else if (field->kind != kFiller) {
      out.AppendUnsigned(BitsOf(*field, luaL_checknumber(lua, argument++)), field->size, format.big_endian());
    }
    if (field->kind == kFiller || field->kind == kZeroTerminated) out.Append('\0');
  }
  out.Push();
  return 1;
}

/// The size of the field at the start of the data. "c0" pops its size from the results.
size_t SizeInData(lua_State* lua, const StructField& field, std::string_view data) {
  if (field.kind == StructField::Kind::kZeroTerminated) {
    const size_t end = data.find('\0');
    if (end == std::string_view::npos) luaL_error(lua, "unfinished string in data");
    return end + 1;
  }
  if (field.kind != StructField::Kind::kBytes || field.size > 0) return field.size;
  if (lua_gettop(lua) == 2 || lua_isnumber(lua, -1) == 0)
    luaL_error(lua, "format 'c0' needs a previous size");
  const size_t size = Truncate(lua_tonumber(lua, -1));
  lua_pop(lua, 1);
  return size;
}

void PushStructField(lua_State* lua, StructField::Kind kind, std::string_view bytes, bool big_endian) {
  using enum StructField::Kind;
  switch (kind) {
    case kSigned:
      return lua_pushnumber(lua, static_cast<double>(ReadSigned(bytes, big_endian)));
    case kUnsigned:
      return lua_pushnumber(lua, static_cast<double>(ReadUnsigned(bytes, big_endian)));
    case kFloat:
      return PushFloat(lua, bytes, big_endian);
    case kBytes:
      return PushText(lua, bytes);
    case kZeroTerminated:
      return PushText(lua, bytes.substr(0, bytes.size() - 1));
    case kFiller:
      return;
  }
}

int StructUnpack(lua_State* lua) {
  StructFormat format(lua);
  const std::string_view data = CheckText(lua, 2);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, start != 0, 3, "offset must be 1 or greater");
  lua_settop(lua, 2);
  size_t offset = static_cast<size_t>(start) - 1;  // as in Redis, a negative start lies beyond the end
  while (const auto field = format.Next()) {
    offset += format.PaddingBefore(*field, offset);
    luaL_argcheck(lua, offset <= data.size(), 2, "data string too short");
    const size_t size = SizeInData(lua, *field, data.substr(offset));
    luaL_argcheck(lua, size <= data.size() - offset, 2, "data string too short");
    luaL_checkstack(lua, 2, "too many results");
    PushStructField(lua, field->kind, data.substr(offset, size), format.big_endian());
    offset += size;
  }
  lua_pushnumber(lua, static_cast<double>(offset + 1));
  return lua_gettop(lua) - 2;
}

int StructSize(lua_State* lua) {
  using enum StructField::Kind;
  StructFormat format(lua);
  size_t size = 0;
  while (const auto field = format.Next()) {
    luaL_argcheck(lua, field->kind != kZeroTerminated, 1, "option 's' has no fixed size");
    luaL_argcheck(lua, field->kind != kBytes || field->size > 0, 1, "option 'c0' has no fixed size");
    size += format.PaddingBefore(*field, size) + field->size;
  }
  lua_pushnumber(lua, static_cast<double>(size));
  return 1;
}

}  // namespace

void PushStruct(lua_State* lua) {
  lua_newtable(lua);
  SetFunction(lua, "pack", StructPack);
  SetFunction(lua, "unpack", StructUnpack);
  SetFunction(lua, "size", StructSize);
}

}  // namespace orrery::scripting
