#include "commands/across_slots/internal_requests.h"

#include <algorithm>
#include <utility>

#include "orrery/replication/internal_request.h"
#include "orrery/resp/numbers.h"
#include "orrery/resp/reply_scanner.h"
#include "orrery/resp/reply_token.h"

namespace orrery::commands {
namespace {

using replication::InternalRequest;
using replication::Request;
using resp::ElementWalker;

void AppendNumber(uint64_t number, Request* request) {
  request->args.Append(std::to_string(number));
}

void AppendAll(std::span<const std::string_view> words, Request* request) {
  for (const std::string_view word : words) request->args.Append(word);
}

std::optional<resp::ReplyToken> TakeToken(std::string_view* reply) {
  resp::ReplyTokenReader reader;
  resp::ReplyToken token;
  if (reader.Read(*reply, {}, &token) != resp::ReplyTokenReader::Outcome::kDone) return std::nullopt;
  reply->remove_prefix(token.bytes);
  return token;
}

/// The text of a bulk string, a status line or an integer.
std::optional<std::string_view> TakeText(std::string_view* reply) {
  const auto token = TakeToken(reply);
  if (!token || token->is_aggregate || token->is_null || token->type == '-') return std::nullopt;
  return token->text;
}

std::optional<std::string_view> TextOf(std::optional<std::string_view> reply) {
  return reply ? TakeText(&*reply) : std::nullopt;
}

std::optional<uint64_t> NumberOf(std::optional<std::string_view> reply) {
  const auto text = TextOf(reply);
  const auto number = text ? resp::ParseInteger(*text) : std::nullopt;
  if (!number || *number < 0) return std::nullopt;
  return static_cast<uint64_t>(*number);
}

}  // namespace

void BuildFetch(const std::vector<std::string_view>& keys, Request* request) {
  BeginInternalRequest(InternalRequest::kFetch, request);
  AppendAll(keys, request);
}

void BuildPick(const std::vector<std::pair<std::string, std::string>>& keys_and_fields, Request* request) {
  BeginInternalRequest(InternalRequest::kPick, request);
  for (const auto& [key, field] : keys_and_fields) {
    request->args.Append(key);
    request->args.Append(field);
  }
}

void BuildFetchEnd(bool last, std::string_view key, Request* request) {
  BeginInternalRequest(InternalRequest::kFetchEnd, request);
  request->args.Append(last ? "RIGHT" : "LEFT");
  request->args.Append(key);
}

void BuildFetchMembers(std::string_view key, const std::vector<std::string_view>& members, uint64_t rows_min,
                       Request* request) {
  BeginInternalRequest(InternalRequest::kMembers, request);
  request->args.Append(key);
  AppendNumber(rows_min, request);
  AppendAll(members, request);
}

void BuildFetchSources(std::string_view source, std::span<const std::string_view> command, Request* request) {
  BeginInternalRequest(InternalRequest::kSources, request);
  request->args.Append(source);
  AppendAll(command, request);
}

std::optional<FetchedRows> ParseFetchReply(std::string_view reply) {
  FetchReplyParser parser(reply);
  parser.ParseOn(reply.size());
  return parser.TakeResult();
}

FetchReplyParser::FetchReplyParser(std::string_view reply) : rest_(reply) {
  const auto array = TakeToken(&rest_);
  if (array && array->type == '*' && array->is_aggregate) count_ = array->count;
}

bool FetchReplyParser::ParseOn(size_t bytes) {
  bytes = std::min(bytes, rest_.size());
  std::string piece;
  piece.reserve(std::min(bytes + bytes / 8, rest_.size()));  // the last row goes beyond `bytes`
  size_t rows = 0;
  for (const size_t left = rest_.size() - bytes; count_ && rest_.size() > left; ++rows) {
    const auto row_key = TakeText(&rest_);
    const auto row = TakeText(&rest_);
    if (!row_key || !row) return count_.reset(), true;
    FetchedRows::AppendToPiece(*row_key, *row, &piece);
  }
  if (rows > 0) rows_.AddPiece(SharedBytes::Of(std::move(piece)), rows);
  return !count_ || rest_.empty();
}

std::optional<FetchedRows> FetchReplyParser::TakeResult() {
  return count_ == 2 * rows_.size() ? std::optional(std::move(rows_)) : std::nullopt;
}

void BeginSortPage(std::span<const std::string_view> command, Request* request) {
  BeginInternalRequest(InternalRequest::kSortPage, request);
  AppendNumber(command.size(), request);
  AppendAll(command, request);
}

std::optional<std::vector<std::string_view>> ParseTexts(std::string_view reply) {
  const auto array = TakeToken(&reply);
  if (!array || !array->is_aggregate) return std::nullopt;
  std::vector<std::string_view> texts;
  while (const auto text = TakeText(&reply)) texts.push_back(*text);
  return texts.size() == array->count ? std::optional(std::move(texts)) : std::nullopt;
}

void BuildCount(std::span<const std::string_view> keys, Request* request) {
  BeginInternalRequest(InternalRequest::kCount, request);
  AppendAll(keys, request);
}

std::vector<uint64_t> ParseCountReply(std::string_view reply) {
  std::vector<uint64_t> counts;
  for (ElementWalker walker(reply); const auto count = NumberOf(walker.Next());) counts.push_back(*count);
  return counts;
}

void BuildDrop(const FetchedRows& rows, std::string_view event, Request* request) {
  BeginInternalRequest(InternalRequest::kDrop, request);
  for (const auto& [row_key, row] : rows) {
    request->args.Append(row_key);
    request->args.Append(row);
  }
  request->args.Append(event);
}

void BuildScan(const ScanQuery& query, Request* request) {
  BeginInternalRequest(InternalRequest::kScan, request);
  AppendNumber(query.order, request);
  AppendNumber(query.count, request);
  if (query.pattern != "*") {
    request->args.Append("MATCH");
    request->args.Append(query.pattern);
  }
  if (query.type) {
    request->args.Append("TYPE");
    request->args.Append(*query.type);
  }
  if (query.accepts_total) {
    request->args.Append("ACCEPT");
    request->args.Append("TOTAL");
  }
}

std::optional<ScanPage> ParseScanReply(std::string_view reply) {
  if (reply.starts_with(':')) {
    const auto total = NumberOf(reply);
    return total ? std::optional(ScanPage{0, *total, *total, {}}) : std::nullopt;
  }
  ElementWalker walker(reply);
  if (!walker.is_aggregate() || walker.count() != 3) return std::nullopt;
  const auto next_order = NumberOf(walker.Next());
  const auto examined = NumberOf(walker.Next());
  const auto keys = walker.Next();
  if (!next_order || !examined || !keys) return std::nullopt;
  ElementWalker elements(*keys);
  if (!elements.is_aggregate()) return std::nullopt;
  ScanPage page{*next_order, *examined, elements.count(), {}};
  page.keys = keys->substr(keys->find('\n') + 1);
  return page;
}

void BuildFlush(bool all_databases, Request* request) {
  BeginInternalRequest(InternalRequest::kFlush, request);
  if (all_databases) request->args.Append("ALL");
}

void BuildDigest(Request* request) {
  BeginInternalRequest(InternalRequest::kDigestSlot, request);
}

void BuildReady(std::string_view type, std::span<const std::string_view> keys, Request* request) {
  BeginInternalRequest(InternalRequest::kReady, request);
  request->args.Append(type);
  AppendAll(keys, request);
}

std::optional<std::string> ParseReadyReply(std::string_view reply) {
  const auto key = TextOf(reply);
  return key ? std::optional<std::string>(*key) : std::nullopt;
}

void BuildLeave(Request* request) {
  BeginInternalRequest(InternalRequest::kLeave, request);
}

}  // namespace orrery::commands
