#pragma once

#include <functional>
#include <string_view>

#include "orrery/replication/pending_request.h"
#include "replication/protocol/step.h"

namespace orrery::replication {

// A commit record says that a transaction has committed. It is one value in the row kCommitRecordsRow of the
// transaction's anchor slot. It contains the parts: the encoded events of all other slots, each after its
// length.

/// Sends each part to its slot, and calls done when all have answered. If all parts are then on W nodes, it
/// removes the record. Several nodes may do this at once, because a slot applies each dot only once.
/// REQUIRES: the record, whose cell has this dot, is on W nodes.
void DeliverParts(RequestRouter* router, const SessionOptions& session, SlotId anchor,
                  const causality::Dot& dot, std::string_view record, std::function<void()> done);

}  // namespace orrery::replication
