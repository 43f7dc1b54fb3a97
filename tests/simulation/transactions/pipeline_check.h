#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/config/ordered_pipelines.h"
#include "simulation/operation.h"

// What pipelines may see and leave behind (ChooseForPipelines). Each function describes the first violation,
// or returns an empty string.

namespace orrery::simulation {

/// The elements of each list at rest, by its key.
using Lists = std::map<std::string, std::vector<std::string>>;
std::multiset<std::string> ElementsOf(const Lists& lists);

/// No element is pushed twice. A refused one is missing, and an acknowledged one is there, unless the call
/// has lost an event for a good reason.
std::string PushViolation(const std::vector<const Call*>& calls, const Lists& lists,
                          const std::function<bool(const Call&)>& is_loss_excused);

/// While nothing fails, one order of all steps explains the lists and the replies. It keeps the order of each
/// pipeline, as far as the setting promises that.
std::string PipelineOrderViolation(const std::vector<const Call*>& calls, const Lists& lists,
                                   server::OrderedPipelines setting);

}  // namespace orrery::simulation
