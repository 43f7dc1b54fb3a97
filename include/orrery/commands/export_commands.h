#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"

namespace orrery::commands {

struct CommandSpec;

/// Internal commands that read the caller's database for an RDB file. Clients cannot send them. The parsers
/// return nullopt for an error or a malformed reply.

/// Lists the databases that may have keys, from the caller's on, in ascending order. Takes no arguments.
const CommandSpec& ExportDatabasesCommand();
std::optional<std::vector<uint8_t>> ParseExportDatabases(std::string_view reply);

/// Lists the slots that may have keys. Takes no arguments.
const CommandSpec& ExportSlotsCommand();
std::optional<std::vector<SlotId>> ParseExportSlots(std::string_view reply);

/// A snapshot of some keys of one slot. See rdb::EncodedKeys.
struct ExportPage {
  uint64_t next_order = 0;  ///< 0 at the end of the slot
  uint64_t keys = 0;
  uint64_t hidden_deadlines = 0;
  std::string_view bytes;  ///< points into the reply
};

/// Takes a slot, the order at which to start, and the number of an rdb::ExportFormat. With kAuto, the page
/// has no keys, and `hidden_deadlines` only tells whether the slot has an expiring field.
const CommandSpec& ExportPageCommand();
std::optional<ExportPage> ParseExportPage(std::string_view reply);

}  // namespace orrery::commands
