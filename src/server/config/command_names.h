#pragma once

#include <map>
#include <string>
#include <string_view>

namespace orrery::server {

/// The result of `rename-command`. Maps the lowercase name that clients send to the original name, or to an
/// empty string if the name is disabled. Names not in the map are unchanged.
using CommandNames = std::map<std::string, std::string, std::less<>>;

/// Renames or disables a command. Returns Redis's error text, or an empty string on success.
std::string RenameCommand(std::string_view name, std::string_view new_name, CommandNames* names);

/// Maps the name that a client sent to the original name. Empty if that name is disabled.
std::string_view OwnName(const CommandNames& names, std::string_view sent);

}  // namespace orrery::server
