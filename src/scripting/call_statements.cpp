#include "scripting/call_statements.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <set>
#include <string>

#include "orrery/base/check.h"
#include "scripting/tokens.h"

namespace orrery::scripting {
namespace {

static_assert(LUA_VERSION_NUM == 501);

// Reads what lua_dump has written in this process. The format is that of ldump.c and lopcodes.h in Lua 5.1.
class BytecodeReader {
 public:
  using Site = CallStatements::Site;

  explicit BytecodeReader(std::string_view bytecode) : rest_(bytecode) {}

  std::vector<Site> FindStatements() && {
    constexpr size_t kHeaderBytes = 12;
    Take(kHeaderBytes);
    ReadFunction();
    std::vector<Site> sites;
    if (!may_load_code_) std::ranges::set_difference(statements_, other_calls_, std::back_inserter(sites));
    return sites;
  }

 private:
  std::string_view Take(size_t bytes) {
    ORRERY_CHECK(bytes <= rest_.size());
    return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
  }

  template <typename Number>
  Number Read() {
    Number number{};
    std::memcpy(&number, Take(sizeof(number)).data(), sizeof(number));
    return number;
  }

  std::string_view ReadString() {
    const std::string_view terminated = Take(Read<size_t>());
    return terminated.substr(0, terminated.size() - 1);
  }

  void ReadFunction() {
    ReadString();               // the name of the source
    Take(2 * sizeof(int) + 4);  // the first and last line, and four small numbers
    BytecodeReader code(Take(Read<unsigned>() * sizeof(uint32_t)));
    for (int constants = Read<int>(); constants > 0; --constants) ReadConstant();
    for (int functions = Read<int>(); functions > 0; --functions) ReadFunction();
    for (int lines = Read<int>(); lines > 0; --lines) NoteInstruction(code.Read<uint32_t>(), Read<int>());
    for (int locals = Read<int>(); locals > 0; --locals) {
      ReadString();
      Take(2 * sizeof(int));
    }
    for (int upvalues = Read<int>(); upvalues > 0; --upvalues) ReadString();
  }

  void ReadConstant() {
    const auto type = Read<uint8_t>();
    if (type == LUA_TBOOLEAN) Take(1);
    if (type == LUA_TNUMBER) Take(sizeof(lua_Number));
    if (type == LUA_TSTRING && IsWayToOtherCode(ReadString())) may_load_code_ = true;
  }

  void NoteInstruction(uint32_t instruction, int line) {
    constexpr uint32_t kCall = 28, kTailCall = 29, kIterate = 33;
    const uint32_t opcode = instruction & 0x3f;
    const auto place = static_cast<int>(instruction >> 6 & 0xff);
    const bool wants_no_result = (instruction >> 14 & 0x1ff) == 1;
    if (opcode == kCall) (wants_no_result ? statements_ : other_calls_).insert({line, place});
    if (opcode == kTailCall) other_calls_.insert({line, place});
    if (opcode == kIterate) other_calls_.insert({line, place + 3});  // above the state of the loop
  }

  std::string_view rest_;
  std::set<Site> statements_;
  std::set<Site> other_calls_;
  bool may_load_code_ = false;
};

// To lua_getlocal, all values below the called function are locals.
bool HasValues(lua_State* lua, const lua_Debug& frame, int count) {
  if (lua_getlocal(lua, &frame, count) == nullptr) return count == 0;
  lua_pop(lua, 1);
  return true;
}

}  // namespace

CallStatements::CallStatements(lua_State* lua) {
  std::string bytecode;
  const auto append = [](lua_State* /*lua*/, const void* bytes, size_t size, void* out) {
    static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
    return 0;
  };
  lua_dump(lua, append, &bytecode);
  sites_ = BytecodeReader(bytecode).FindStatements();
}

bool CallStatements::HasCallerOf(lua_State* lua) const {
  lua_Debug caller;
  if (lua_getstack(lua, 1, &caller) == 0 || lua_getinfo(lua, "l", &caller) == 0) return false;
  return std::ranges::any_of(
      std::ranges::equal_range(sites_, caller.currentline, {}, &Site::line), [&](Site site) {
        return HasValues(lua, caller, site.values_below) && !HasValues(lua, caller, site.values_below + 1);
      });
}

}  // namespace orrery::scripting
