#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "orrery/rdb/reader.h"
#include "orrery/resp/request_parser.h"

namespace orrery::rdb {

/// Reads any data file of Redis: a snapshot (RDB), a log of commands (AOF), or a snapshot followed by a log.
/// It is used like a Reader. It returns neither SELECT, MULTI nor EXEC, and holds the commands of a
/// transaction back until their EXEC has arrived. Pure.
class FileReader {
 public:
  FileReader() = default;
  FileReader(const FileReader&) = delete;
  FileReader& operator=(const FileReader&) = delete;

  void Feed(std::string_view bytes);
  std::optional<Item> Next();
  const Status& status() const { return is_in_log() ? log_status_ : snapshot_.status(); }

  /// Whether the latest item came from the log.
  bool is_in_log() const { return part_ == Part::kLog; }
  /// A file that ends now is cut off.
  bool is_in_snapshot() const { return part_ == Part::kSnapshot; }
  /// How far the snapshot has been read, and which key is there.
  std::string PlaceInSnapshot() const { return snapshot_.Place(); }
  /// The size of an incomplete command or transaction at the end of the log.
  uint64_t unfinished_bytes() const { return is_in_log() ? fed_bytes_ - finished_bytes_ : 0; }

 private:
  enum class Part : uint8_t { kUnknown, kSnapshot, kLog, kIgnored };

  bool IsRightAfterSnapshot() const;
  /// False if it needs more bytes or has failed.
  bool ReadLogEntry();
  bool TakeCommand(const resp::Command& command);
  bool Fail(std::string_view advice = "redis-check-aof --fix cuts a log off there");

  Part part_ = Part::kUnknown;
  Reader snapshot_;
  resp::InputBuffer log_;
  resp::RequestLimits limits_;
  resp::RequestParser parser_{&limits_};
  Status log_status_;
  uint64_t fed_bytes_ = 0;
  uint64_t finished_bytes_ = 0;
  uint32_t database_ = 0;
  bool denies_log_ = false;
  bool is_in_transaction_ = false;
  std::deque<Item> commands_;
};

}  // namespace orrery::rdb
