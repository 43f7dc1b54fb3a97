#pragma once

#include <string_view>
#include <vector>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The ACL categories with their '@', in the order in which Redis lists them.
std::vector<std::string_view> CategoriesOf(const CommandSpec& spec);
/// Whether Redis has a category of that name (without '@').
bool IsCategory(std::string_view name);
/// The flags' names, in the order in which Redis lists them.
std::vector<std::string_view> FlagNames(uint32_t flags);
/// Splits the text at spaces.
std::vector<std::string_view> Words(std::string_view text);

}  // namespace orrery::commands
