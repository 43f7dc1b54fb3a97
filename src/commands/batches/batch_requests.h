#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/commands/batch.h"
#include "orrery/commands/dispatcher.h"

namespace orrery::commands {

// The requests that BatchRunner sends. key_version.h and slot_batch.h have their handlers.

/// The reply to a batch that has changed nothing, because it lacks a source that the coordinator has not
/// compiled. No RESP reply begins like this.
inline constexpr std::string_view kSourceNeeded = "source needed";
/// The same if a script has outlasted its budget, and was recalled. Only if all members have kWorkingLevel.
inline constexpr std::string_view kOutOfTime = "busy";

replication::Request WatchRequest(const SessionOptions& session, uint8_t db, std::string_view key);
replication::Request WatchCheckRequest(const SessionOptions& session, const WatchedKey& watched);
/// reply: to that request.
bool ShowsChange(std::string_view reply, const WatchedKey& watched);
/// Leaves out the sources that are longer than source_bytes_max.
replication::Request BatchRequest(const SessionOptions& session, SlotId slot, const Batch& batch,
                                  size_t source_bytes_max = SIZE_MAX);

/// Puts the messages of a batch's scripts, if there are any, before its reply, which begins at `start`.
void PrependMessages(const ScriptMessages& messages, size_t start, resp::ReplyWriter* reply);
/// Takes them off again.
ScriptMessages TakeMessages(std::string* reply);

/// A Statement whose views point into a request.
struct DecodedStatement {
  uint8_t db = 0;
  uint8_t resp = 2;
  ArgViews args;
  scripting::Program program;  ///< without a sha if the statement is not a script
  bool has_source = false;
  bool read_only = false;
  std::string_view rights;  ///< Restriction::description, or empty
};

/// What a batch says before its watched keys.
struct BatchHeader {
  bool is_exec = false;
  bool is_pipeline = false;
  /// See Batch. If it is set, the sender also recalls scripts, and takes replies with messages.
  std::optional<uint64_t> busy_threshold_ms = {};
  /// The client is on a cluster port, where PUBLISH counts only the receivers of its node.
  bool counts_own_node = false;

  bool takes_messages() const { return busy_threshold_ms.has_value(); }
};

BatchHeader DecodeBatchHeader(Decoder* in);
WatchedKey DecodeWatchedKey(Decoder* in);
/// Overwrites *statement and reuses its memory.
void DecodeStatement(Decoder* in, DecodedStatement* statement);

}  // namespace orrery::commands
