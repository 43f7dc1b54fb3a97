#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "server/context/loop_context.h"

namespace orrery::server {

/// Describes a key as JSON: its slot, its preference list, its type, and a string's siblings with their
/// clocks. Reads with the usual quorum; a read that fails becomes the field "error". Call it on the context's
/// loop, where done runs later. REQUIRES: the user may read the key.
void LookUpKey(LoopContext* context, uint8_t db, std::string key, std::function<void(std::string json)> done);

}  // namespace orrery::server
