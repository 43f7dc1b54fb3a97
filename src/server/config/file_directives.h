#pragma once

#include <optional>
#include <span>
#include <string>

#include "server/config/config.h"

namespace orrery::server {

/// Parses directives that are not settings and so are unknown to CONFIG: rename-command, loadmodule, sentinel
/// and module settings. Returns an error text, an empty string on success, or nullopt for any other line.
/// REQUIRES: words is not empty.
std::optional<std::string> ReadFileDirective(std::span<const std::string> words, Config* config);

}  // namespace orrery::server
