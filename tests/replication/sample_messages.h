#pragma once

#include <vector>

#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Returns at least one message of each type, with all fields set.
std::vector<Message> SampleMessages();

}  // namespace orrery::replication
