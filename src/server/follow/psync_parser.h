#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/rdb/reader.h"
#include "orrery/resp/request_parser.h"

namespace orrery::server::follow {

/// Parses what a source sends on one connection: the replies to the handshake, perhaps a snapshot, and the
/// stream of commands. The input may be split anywhere. Pure.
class PsyncParser {
 public:
  struct Event {
    enum class Kind : uint8_t {
      kOk,             ///< a step of the handshake has succeeded
      kUnknownOption,  ///< the source does not know an option of REPLCONF
      kFullResync,     ///< text: the replication id. A snapshot follows
      kContinue,       ///< text: the replication id, if the source names it. The stream follows
      kItem,           ///< args, db: a command of the snapshot
      kSkipped,        ///< text: something in the snapshot that is no value, and that we cannot store
      kCorrected,      ///< text: a flaw of a key in the snapshot, and what we did about it
      kSnapshotEnd,    ///< db: the database in which the stream begins
      kCommand,        ///< args: a command of the stream, which ends at offset()
      kError,          ///< text: why this connection is of no use
      kUnreadable,     ///< text: why this snapshot is of no use. args: the key that is to blame, if any
    };
    Kind kind = Kind::kOk;
    std::string text = {};
    std::span<const std::string_view> args = {};  ///< valid until the next call
    uint32_t db = 0;
  };

  /// resume_offset: where the stream goes on if the source continues it.
  explicit PsyncParser(uint64_t resume_offset) : offset_(resume_offset) {}
  PsyncParser(const PsyncParser&) = delete;
  PsyncParser& operator=(const PsyncParser&) = delete;

  void Feed(std::string_view bytes) { input_.Append(bytes); }
  /// nullopt: it needs more input. REQUIRES: there was no kError or kUnreadable.
  std::optional<Event> Next();

  uint64_t offset() const { return offset_; }
  /// 0 for a diskless transfer.
  uint64_t snapshot_bytes() const { return snapshot_bytes_; }
  uint64_t snapshot_read_bytes() const { return snapshot_read_bytes_; }

 private:
  enum class Phase : uint8_t { kReplies, kSnapshotHeader, kSnapshot, kSnapshotTrailer, kStream };

  std::optional<Event> NextLine();
  Event ParseReply(std::string_view line);
  std::optional<Event> ParseSnapshotHeader(std::string_view line);
  std::optional<Event> NextItem();
  std::optional<Event> ReadTrailer();
  std::optional<Event> NextCommand();

  Phase phase_ = Phase::kReplies;
  resp::InputBuffer input_;
  uint64_t offset_;

  rdb::Reader reader_;
  uint64_t snapshot_bytes_ = 0;
  uint64_t snapshot_read_bytes_ = 0;
  std::string end_mark_;  ///< follows a diskless snapshot
  uint32_t stream_db_ = 0;
  std::optional<rdb::Item> item_;
  std::vector<std::string_view> item_args_;

  resp::RequestLimits limits_;
  resp::RequestParser commands_{&limits_};
};

}  // namespace orrery::server::follow
