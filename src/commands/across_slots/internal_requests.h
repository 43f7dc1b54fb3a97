#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/replication/request.h"

namespace orrery::commands {

/// Builds internal single-slot requests and parses their replies. Clients cannot send these commands. Each
/// builder fills in the arguments and traits; the caller sets the slot and session options.

/// Rows as orrery.fetch sends them.
using FetchedRows = storage::EncodedRows;

void BuildFetch(const std::vector<std::string_view>& keys, replication::Request* request);
/// Fetches only the first or last element of a list. For another type, fetches one row that reveals the type.
void BuildFetchEnd(bool last, std::string_view key, replication::Request* request);
/// Fetches only these members of a set or sorted set. Other rows of the key fill the reply up to rows_min.
void BuildFetchMembers(std::string_view key, const std::vector<std::string_view>& members, uint64_t rows_min,
                       replication::Request* request);
/// Fetches what the command would store. REQUIRES: CommandSpec::gives_sources.
void BuildFetchSources(std::string_view source, std::span<const std::string_view> command,
                       replication::Request* request);
/// nullopt if the reply is malformed.
std::optional<FetchedRows> ParseFetchReply(std::string_view reply);

/// Does the same a part at a time, because the reply may have millions of rows. The reply must outlive it.
class FetchReplyParser {
 public:
  explicit FetchReplyParser(std::string_view reply);
  /// Parses about this many bytes. Returns whether the result is ready.
  bool ParseOn(size_t bytes);
  std::optional<FetchedRows> TakeResult();

 private:
  std::string_view rest_;
  std::optional<size_t> count_;  ///< of the array; nullopt if the reply is malformed
  FetchedRows rows_;
};

/// Fetches each key's string rows or, if its field is not empty, the rows of that hash field. Keys of another
/// type yield no rows. Parse the reply with ParseFetchReply.
void BuildPick(const std::vector<std::pair<std::string, std::string>>& keys_and_fields,
               replication::Request* request);

/// Begins a request that finishes a SORT. The caller appends the chosen elements.
void BeginSortPage(std::span<const std::string_view> command, replication::Request* request);
/// The bulk strings of an array, or nullopt if the reply is anything else. The views point into it.
std::optional<std::vector<std::string_view>> ParseTexts(std::string_view reply);

/// Asks for the number of elements of each key.
void BuildCount(std::span<const std::string_view> keys, replication::Request* request);
/// Has fewer numbers if the reply is malformed.
std::vector<uint64_t> ParseCountReply(std::string_view reply);

/// Removes exactly the cells of these rows, and reports the event for their key. Older nodes ignore the
/// event. From kDropKeyLevel on, a row without bytes means the whole key.
void BuildDrop(const FetchedRows& rows, std::string_view event, replication::Request* request);

/// Asks for a page of a slot's keys.
struct ScanQuery {
  uint64_t order = 0;               ///< where to resume; 48 bits
  uint64_t count = 10;              ///< roughly how many keys to examine
  std::string pattern = "*";        ///< "*" skips matching
  std::optional<std::string> type;  ///< nullopt matches every type
  /// The slot may reply with the number of all its keys instead of a page. That includes expired ones.
  bool accepts_total = false;
};
struct ScanPage {
  uint64_t next_order = 0;  ///< 0 at the end of the slot
  uint64_t examined = 0;    ///< includes keys that did not match
  uint64_t count = 0;
  std::string_view keys;  ///< `count` bulk strings, or none for a total; points into the parsed reply
};

void BuildScan(const ScanQuery& query, replication::Request* request);
std::optional<ScanPage> ParseScanReply(std::string_view reply);

/// Removes the slot's keys from the request's database, or from all databases.
void BuildFlush(bool all_databases, replication::Request* request);

/// Computes a digest of the slot's keys and values in the request's database.
void BuildDigest(replication::Request* request);

/// Waits until one of the keys holds a value of the given type. The keys must be in the request's slot, and
/// the caller must set the request's place.
void BuildReady(std::string_view type, std::span<const std::string_view> keys, replication::Request* request);
/// Returns the ready key, or nullopt if the reply is malformed.
std::optional<std::string> ParseReadyReply(std::string_view reply);
/// Cancels the blocked request that has the same place.
void BuildLeave(replication::Request* request);

}  // namespace orrery::commands
