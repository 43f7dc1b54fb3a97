#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace orrery::resp {

/// Splits an inline request (a line typed into telnet) into arguments. The quoting rules are those of Redis
/// and redis-cli:
///   - Blanks separate arguments.
///   - Double quotes allow the escapes \n \r \t \b \a \xHH, and \c for any other character c.
///   - Single quotes allow only the escape \'.
///   - A closing quote ends the argument, so a blank or the end of the line must follow.
///
/// Unquotes in place: the views appended to args point into line. Returns false if the quotes are not
/// balanced; line and args are then unspecified.
bool SplitInline(std::span<char> line, std::vector<std::string_view>* args);

}  // namespace orrery::resp
