#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "simulation/key_kinds.h"

namespace orrery::simulation {

/// A MULTI as one command of a SimClient.
Command Multi(const std::vector<Command>& statements);
/// The same for a pipeline.
Command Pipeline(const std::vector<Command>& commands);
/// The commands of a MULTI or a pipeline, or else the command itself.
std::vector<Command> StatementsOf(const Command& command);
/// The elements of an array reply, each as a complete reply.
std::vector<std::string> ElementsOfReply(std::string_view reply);
/// The number in an integer or bulk reply; 0 for null.
int64_t NumberInReply(std::string_view reply);

}  // namespace orrery::simulation
