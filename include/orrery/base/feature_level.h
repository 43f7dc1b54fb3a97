#pragma once

#include <cstdint>

namespace orrery {

/// The feature level that each capability needs. A release that adds something that earlier nodes would
/// misread has a higher level. Nodes use a capability only when all members have its level
/// (docs/internals/cluster.md).
inline constexpr uint32_t kCatalogLevel = 2;
inline constexpr uint32_t kChunksLevel = 3;    ///< large strings in chunks
inline constexpr uint32_t kDropKeyLevel = 3;   ///< orrery.drop can remove a whole key
inline constexpr uint32_t kEchoLevel = 3;      ///< EchoMessage
inline constexpr uint32_t kEvictionLevel = 3;  ///< FillMessage, orrery.evict, and bytes in slot states
inline constexpr uint32_t kExportLevel = 2;
inline constexpr uint32_t kFieldExpiryLevel = 2;
inline constexpr uint32_t kFlushOrderLevel = 3;  ///< surveys report running flushes
inline constexpr uint32_t kFollowingLevel = 2;
inline constexpr uint32_t kHoldStampLevel = 3;  ///< a step without a command returns the HoldStamp
inline constexpr uint32_t kHomeReadsLevel = 3;  ///< ReadAskMessage
inline constexpr uint32_t kLookupsLevel = 3;    ///< orrery.members, .sources, .sortpage and .count
inline constexpr uint32_t kMessagingLevel = 2;
inline constexpr uint32_t kNewerOptionsLevel = 2;    ///< options of Redis 7.2 to 8.8, such as WITHSCORE
inline constexpr uint32_t kOrderedRetriesLevel = 3;  ///< ForwardMessage::resumes_after
inline constexpr uint32_t kOutlivingLevel = 3;       ///< writers renew an expiry that they would outlive
inline constexpr uint32_t kOwnWritesLevel = 3;  ///< the jobs that look for writes of a cluster's own clients
inline constexpr uint32_t kPendingRangeLevel = 3;    ///< a scope with an end removes pending entries
inline constexpr uint32_t kPiecesLevel = 3;          ///< PieceMessage
inline constexpr uint32_t kPlacesLevel = 3;          ///< the order of the fields of a small hash
inline constexpr uint32_t kReceiptsLevel = 3;        ///< ReceiptMessage and its questions
inline constexpr uint32_t kRecordPiecesLevel = 3;    ///< large commit records in pieces
inline constexpr uint32_t kRequestContextLevel = 3;  ///< requests carry a time, `databases` and a share
inline constexpr uint32_t kRolesLevel = 3;           ///< the ranks of the homes decide which one coordinates
inline constexpr uint32_t kSentinelLevel = 3;        ///< members keep their Sentinel ports up to date
inline constexpr uint32_t kSnapshotPartsLevel = 3;   ///< Record::Type::kSnapshotEnd
inline constexpr uint32_t kSparingLevel = 3;         ///< ScopeRemoval::spared
inline constexpr uint32_t kStreamsLevel = 2;
inline constexpr uint32_t kTransactionsLevel = 2;
inline constexpr uint32_t kUnsyncedGrantsLevel = 3;  ///< a target asks again for a last clock
inline constexpr uint32_t kUsersLevel = 3;           ///< nodes enforce users, and scripts carry their rights
inline constexpr uint32_t kWaitAofLevel = 2;
inline constexpr uint32_t kWatchTimesLevel = 3;  ///< the version of a watched key has a time
inline constexpr uint32_t kWithdrawLevel = 3;    ///< Step::Kind::kWithdraw
inline constexpr uint32_t kWorkingLevel = 3;     ///< WorkingMessage
inline constexpr uint32_t kDiskStateLevel = 3;   ///< a heartbeat can say that the disk has failed
inline constexpr uint32_t kCurrentFeatureLevel = 3;

}  // namespace orrery
