#pragma once

#include <string>

#include "orrery/resp/reply_writer.h"
#include "scripting/stack.h"

// Converts between replies and Lua values. No function here runs a metamethod.

namespace orrery::scripting {

/// Pushes a command's reply. Returns false if it is an error. A malformed reply also becomes an error. May
/// pause the run, so call RaiseIfEnded next.
bool PushReply(lua_State* lua, std::string_view reply);
/// Pushes {err = line}. A line of one word gets the code ERR.
void PushErrorTable(lua_State* lua, std::string_view line);

/// Pops a value and writes it, and may pause the run. Returns false if the reply is too large or the run has
/// ended; the output is then incomplete.
bool WriteValue(lua_State* lua, resp::Protocol script_protocol, size_t bytes_max, resp::ReplyWriter* writer);
/// Formats the error on top of the stack as an error line. May push more values.
std::string ErrorLine(lua_State* lua);
/// Whether the value on top is an error that PushReply has made.
bool IsCallError(lua_State* lua);

}  // namespace orrery::scripting
