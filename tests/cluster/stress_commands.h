#pragma once

#include <random>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::cluster {

/// The calls of `stress`, as patterns. A pattern is one or more commands separated by " ; ", which a client
/// sends as one pipeline. Words are separated by spaces; a '~' is a space within a word. These words are
/// drawn at random:
///
///     @name   one of some hundred keys or channels that begin with the name
///     %m      a member or field       %n   a small number       %v   a value, now and then a large one
///     %many   some thousand pairs of a number and a member
///     %absent some hundred keys of one slot that nobody writes
///     ^1, ^2  that argument of the pattern's first command

/// What applications send all the time.
std::span<const std::string_view> DataPatterns();
/// What operators send now and then.
std::span<const std::string_view> AdminPatterns();
/// Each of these makes a connection receive messages.
std::span<const std::string_view> ListenerPatterns();

using Pipeline = std::vector<std::vector<std::string>>;
Pipeline Draw(std::string_view pattern, std::mt19937_64* random);

}  // namespace orrery::cluster
