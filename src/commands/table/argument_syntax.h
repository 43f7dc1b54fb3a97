#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// A command's arguments as the tree that COMMAND DOCS returns
/// (https://redis.io/docs/reference/command-arguments/). It is parsed on demand from this notation:
///
///     key value:i            Arguments. The type follows the colon: k key, i integer, d double,
///                            p pattern, u Unix time, s string. The default is string, except for "key".
///                            A digit after k is the index of the key specification.
///     EX seconds:i           A token and its argument. An uppercase word on its own is a pure token.
///     [WITHMATCHLEN]         An optional argument.
///     (name=NX|XX)           A choice. [name=NX|XX] is an optional choice.
///     (name=field value)...  A repeated block. With "....", its token repeats too.
struct Argument {
  std::string_view name;  ///< empty for a pure token, whose name is the token in lower case
  std::string_view type;
  std::string_view token;
  int key_spec = -1;
  bool optional = false;
  bool multiple = false;
  bool multiple_token = false;
  std::vector<Argument> children;  ///< for "oneof" and "block"
};

/// Aborts on invalid notation, which is a bug in the command table.
std::vector<Argument> ParseArgumentSyntax(std::string_view text);

/// Writes the "arguments" field of COMMAND DOCS.
void WriteArguments(const std::vector<Argument>& arguments, resp::ReplyWriter* reply);

}  // namespace orrery::commands
