// string.format on top of the C library, as in Redis. LuaJIT's own rounds ties away from zero and quotes
// differently.

#include <algorithm>
#include <cstdio>

#include "scripting/bytes.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

/// Removes flags, width and precision from the start of the format, and returns them with a leading '%'.
std::string TakeModifiers(lua_State* lua, std::string_view* format) {
  size_t length = 0;
  const auto skip = [&](std::string_view set) {
    const size_t start =
        std::exchange(length, std::min(format->find_first_not_of(set, length), format->size()));
    return length - start;
  };
  if (skip("-+ #0") > 5) luaL_error(lua, "invalid format (repeated flags)");
  size_t digits = skip("0123456789");
  if (format->substr(length).starts_with('.')) {
    ++length;
    digits = std::max(digits, skip("0123456789"));
  }
  if (digits > 2) luaL_error(lua, "invalid format (width or precision too long)");
  return std::string("%").append(std::exchange(*format, format->substr(length)).substr(0, length));
}

template <typename T>
void AppendPrinted(const std::string& conversion, T value, Output* out) {
  char text[512];  // enough for "%99.99f" of the largest double
  std::snprintf(text, sizeof(text), conversion.c_str(), value);
  out->Append(text);
}

void AppendLiteral(std::string_view text, Output* out) {
  out->Append('"');
  for (const char c : text) {
    if (c == '\0' || c == '\r') {
      out->Append(c == '\r' ? "\\r" : "\\000");
      continue;
    }
    if (c == '"' || c == '\\' || c == '\n') out->Append('\\');
    out->Append(c);
  }
  out->Append('"');
}

void AppendFormatted(lua_State* lua, int argument, const std::string& modifiers, char letter, Output* out) {
  const auto is_one_of = [letter](std::string_view set) {
    return set.find(letter) != std::string_view::npos;
  };
  if (letter == 'q') return AppendLiteral(CheckText(lua, argument), out);
  if (letter == 's') {
    const std::string_view text = CheckText(lua, argument);
    if (text.size() >= 100 && modifiers.find('.') == std::string::npos) return out->Append(text);
    return AppendPrinted(modifiers + letter, text.data(), out);
  }
  if (!is_one_of("cdiouxXeEfgG"))
    luaL_error(lua, "invalid option '%%%s' to 'format'", std::string(1, letter).c_str());
  const double number = luaL_checknumber(lua, argument);
  if (letter == 'c') return AppendPrinted(modifiers + letter, static_cast<int>(Truncate(number)), out);
  if (is_one_of("di")) return AppendPrinted(modifiers + 'j' + letter, intmax_t{Truncate(number)}, out);
  if (is_one_of("ouxX"))
    return AppendPrinted(modifiers + 'j' + letter, uintmax_t{TruncateUnsigned(number)}, out);
  AppendPrinted(modifiers + letter, number, out);
}

}  // namespace

int StringFormat(lua_State* lua) {
  std::string_view format = CheckText(lua, 1);
  Output out(lua);
  int argument = 1;
  for (size_t percent = format.find('%'); percent != std::string_view::npos; percent = format.find('%')) {
    out.Append(format.substr(0, percent));
    format.remove_prefix(percent + 1);
    if (format.starts_with('%')) {
      out.Append('%');
    } else {
      if (++argument > lua_gettop(lua)) luaL_argerror(lua, argument, "no value");
      const std::string modifiers = TakeModifiers(lua, &format);
      AppendFormatted(lua, argument, modifiers, format.empty() ? '\0' : format[0], &out);
    }
    format.remove_prefix(1);
  }
  out.Append(format);
  out.Push();
  return 1;
}

}  // namespace orrery::scripting
