#pragma once

#include <optional>
#include <string_view>

#include "orrery/causality/row.h"

namespace orrery::commands {

struct CommandSpec;

/// An internal command that reads a string as it is stored, with the dots of its siblings. It takes the key
/// and an empty argument. Clients cannot send it.
const CommandSpec& StringRowCommand();
/// The row is empty if the key holds no string. Returns nullopt for an error or a malformed reply.
std::optional<causality::Row> ParseStringRow(std::string_view reply);

}  // namespace orrery::commands
