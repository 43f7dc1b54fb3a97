#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/replication/request.h"

namespace orrery::replication {

/// The requests that nodes send and clients cannot (docs/internals/peer-protocol.md). Each travels like a
/// command for one slot, with its name as the first argument. A CommandExecutor runs them all. Each handler
/// describes its arguments and its reply.
enum class InternalRequest : uint8_t {
  kBatch,        ///< runs a MULTI or a script whose keys are in one slot
  kRecall,       ///< makes the long script that runs in the slot go back to its entry node
  kWatch,        ///< gives the version of a key
  kReplay,       ///< applies the commands of a followed server
  kFetch,        ///< gives all rows of some keys, for a command that runs in another slot
  kPick,         ///< gives single strings or hash fields, for the patterns of SORT
  kFetchEnd,     ///< gives the first or last element of a list
  kMembers,      ///< gives some members of a set or sorted set
  kSources,      ///< gives the members of a sorted set that a command would store
  kSortPage,     ///< finishes a SORT whose elements are chosen
  kCount,        ///< gives the number of elements of some keys
  kDrop,         ///< removes the rows that a move has taken
  kMaySet,       ///< checks the condition of MSETNX or MSETEX
  kReady,        ///< waits until a list or sorted set has an element
  kStreamReady,  ///< waits until a stream has news
  kLeave,        ///< cancels a request that waits
  kCheckStream,  ///< checks that a stream can be read
  kScan,         ///< gives a page of key names
  kFlush,        ///< removes all keys
  kPurge,        ///< removes expired rows
  kEvict,        ///< removes keys to make room
  kExport,       ///< gives a page of keys for an RDB file
  kDatabases,    ///< gives the databases that have rows
  kDigestSlot,   ///< for DEBUG DIGEST
  kDigestValue,  ///< for DEBUG DIGEST-VALUE
  kObject,       ///< for DEBUG OBJECT
};

struct InternalRequestSpec {
  static constexpr Traits kReads{.reads = true, .idempotent = true};
  static constexpr Traits kWaits{.reads = true, .idempotent = true, .blocks = true};
  /// A removal must see all acknowledged writes.
  static constexpr Traits kRemoves{.reads = true, .writes = true, .idempotent = true};
  /// The sender derives the traits from the commands that the request carries.
  static constexpr Traits kVaries{};

  InternalRequest kind;
  std::string_view name;  ///< nodes of earlier releases know it, so it never changes
  Traits traits;
};

/// No client command has a dot in its name.
inline constexpr std::string_view kInternalRequestPrefix = "orrery.";

/// In the order of the enum.
inline constexpr InternalRequestSpec kInternalRequests[] = {
    {InternalRequest::kBatch, "orrery.batch", InternalRequestSpec::kVaries},
    {InternalRequest::kRecall, "orrery.recall", {.idempotent = true}},
    {InternalRequest::kWatch, "orrery.watch", {.reads = true}},
    {InternalRequest::kReplay, "orrery.replay", InternalRequestSpec::kVaries},
    {InternalRequest::kFetch, "orrery.fetch", InternalRequestSpec::kReads},
    {InternalRequest::kPick, "orrery.pick", InternalRequestSpec::kReads},
    {InternalRequest::kFetchEnd, "orrery.fetchend", InternalRequestSpec::kReads},
    {InternalRequest::kMembers, "orrery.members", InternalRequestSpec::kReads},
    {InternalRequest::kSources, "orrery.sources", InternalRequestSpec::kReads},
    {InternalRequest::kSortPage, "orrery.sortpage", InternalRequestSpec::kVaries},
    {InternalRequest::kCount, "orrery.count", InternalRequestSpec::kReads},
    {InternalRequest::kDrop, "orrery.drop", InternalRequestSpec::kRemoves},
    {InternalRequest::kMaySet, "orrery.mayset", InternalRequestSpec::kReads},
    {InternalRequest::kReady, "orrery.ready", InternalRequestSpec::kWaits},
    {InternalRequest::kStreamReady, "orrery.xready", InternalRequestSpec::kWaits},
    {InternalRequest::kLeave, "orrery.leave", {.idempotent = true}},
    {InternalRequest::kCheckStream, "orrery.xcheck", InternalRequestSpec::kReads},
    {InternalRequest::kScan, "orrery.scan", InternalRequestSpec::kReads},
    {InternalRequest::kFlush, "orrery.flush", InternalRequestSpec::kRemoves},
    {InternalRequest::kPurge, "orrery.purge", InternalRequestSpec::kRemoves},
    {InternalRequest::kEvict, "orrery.evict", {.writes = true, .idempotent = true}},
    {InternalRequest::kExport, "orrery.export", InternalRequestSpec::kReads},
    {InternalRequest::kDatabases, "orrery.databases", InternalRequestSpec::kReads},
    {InternalRequest::kDigestSlot, "orrery.digestslot", InternalRequestSpec::kReads},
    {InternalRequest::kDigestValue, "orrery.digest", InternalRequestSpec::kReads},
    {InternalRequest::kObject, "orrery.object", InternalRequestSpec::kReads},
};

constexpr const InternalRequestSpec& SpecOf(InternalRequest kind) {
  return kInternalRequests[static_cast<size_t>(kind)];
}

/// Returns nullopt for a client's command, and for a request that only a later release knows.
constexpr std::optional<InternalRequest> FindInternalRequest(std::string_view name) {
  if (!name.starts_with(kInternalRequestPrefix)) return std::nullopt;
  for (const InternalRequestSpec& spec : kInternalRequests) {
    if (spec.name == name) return spec.kind;
  }
  return std::nullopt;
}

inline bool IsInternalRequest(InternalRequest kind, const Request& request) {
  return request.args[0] == SpecOf(kind).name;
}

/// Gives a request its name and traits. The caller appends the other arguments. REQUIRES: it has none yet.
inline void BeginInternalRequest(InternalRequest kind, Request* request) {
  request->args.Append(SpecOf(kind).name);
  request->traits = SpecOf(kind).traits;
}

}  // namespace orrery::replication
