#include "orrery/replication/request.h"

#include <array>
#include <span>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

constexpr char kNoRoomPrefix[] = "-OOM command not allowed when it writes more than ";

// Flags in the byte of the traits: a place, a step or a tracker follows the arguments.
constexpr uint8_t kHasPlace = 32;
constexpr uint8_t kHasStep = 64;
constexpr uint8_t kHasTracker = 128;
// Flags in the byte of the protocol. Their values follow the tracker.
constexpr uint8_t kProtocolBits = 7;
constexpr uint8_t kHasReplyShare = 8;
constexpr uint8_t kNoTouch = 16;
constexpr uint8_t kHasDatabases = 32;
constexpr uint8_t kHasInstant = 64;
constexpr uint8_t kInstantIsStrict = 128;

constexpr std::string_view kLatePrefix = "-LATE ";
constexpr std::string_view kTheReply = "the reply";
constexpr std::string_view kWhatTheTransactionWrites = "what the transaction writes";

std::string TooLargePrefix(std::string_view what) {
  return "-ERR " + std::string(what) + " is larger than ";
}

uint8_t ProtocolByte(const Request& request) {
  return static_cast<uint8_t>(
      request.resp | (request.reply_share != 0 ? kHasReplyShare : 0) | (request.no_touch ? kNoTouch : 0) |
      (request.databases != 0 ? kHasDatabases : 0) | (request.instant.ms != 0 ? kHasInstant : 0) |
      (request.instant.is_strict ? kInstantIsStrict : 0));
}

uint8_t TraitBits(const Traits& t) {
  return static_cast<uint8_t>((t.reads ? 1 : 0) | (t.writes ? 2 : 0) | (t.blind ? 4 : 0) |
                              (t.idempotent ? 8 : 0) | (t.blocks ? 16 : 0));
}

Traits TraitsFromBits(uint8_t bits) {
  return {(bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0, (bits & 16) != 0};
}

// Most commands have few arguments. Up to this number are collected on the stack, which saves an allocation.
constexpr size_t kFewWords = 8;

void DecodeArguments(Decoder* in, const BytesOwner& owner, Arguments* args) {
  const uint64_t count = in->GetCount();
  std::array<std::string_view, kFewWords> few;
  std::vector<std::string_view> many(count > kFewWords || owner != nullptr ? count : 0);
  const std::span<std::string_view> words = many.empty() ? std::span(few).first(count) : std::span(many);
  for (std::string_view& word : words) word = in->GetBytes();
  if (owner == nullptr) return args->Assign(words);
  const SharedStringsPtr shared = ShareStrings(std::move(many), owner);
  args->Assign(shared->strings, shared);
}

void EncodeTracker(const messaging::Tracker& tracker, Encoder* out) {
  out->PutU64(tracker.node.value);
  out->PutVarint(tracker.client);
  out->PutU16(tracker.loop);
  out->PutU8(tracker.caches ? 1 : 0);
}

messaging::Tracker DecodeTracker(Decoder* in) {
  return {NodeId{in->GetU64()}, in->GetVarint(), in->GetU16(), in->GetU8() != 0};
}

void EncodeUpToArguments(const Request& request, Encoder* out) {
  PieceEncoder<7 + 2 * Encoder::kVarintBytesMax> head;
  head.PutU16(request.slot);
  head.PutU8(request.db);
  head.PutU8(ProtocolByte(request));
  const int flags = (request.place.empty() ? 0 : kHasPlace) | (request.step ? kHasStep : 0) |
                    (request.tracker.client != 0 ? kHasTracker : 0);
  head.PutU8(static_cast<uint8_t>(TraitBits(request.traits) | flags));
  head.PutU8(request.read_quorum);
  head.PutU8(request.write_quorum);
  head.PutVarint(request.timeout_ms);
  head.PutVarint(request.args.size());
  out->PutRaw(head.bytes());
}

// All between the arguments and the attached rows.
void EncodeAfterArguments(const Request& request, Encoder* out) {
  if (!request.place.empty()) out->PutBytes(request.place);
  if (request.step) EncodeStep(*request.step, out);
  if (request.tracker.client != 0) EncodeTracker(request.tracker, out);
  if (request.databases != 0) out->PutVarint(request.databases);
  if (request.instant.ms != 0) {
    out->PutVarint(request.instant.ms);
    out->PutVarint(request.instant.entry_clock_ms);
  }
  if (request.reply_share != 0) out->PutVarint(request.reply_share);
  out->PutVarint(request.attachments.size());
}

}  // namespace

size_t RequestBytes(const Request& request) {
  return request.args.bytes() + request.attachments.bytes();
}

void EncodeRequest(const Request& request, Encoder* out) {
  EncodeUpToArguments(request, out);
  for (size_t i = 0; i < request.args.size(); ++i) out->PutBytes(request.args[i]);
  EncodeAfterArguments(request, out);
  for (const SharedBytes& piece : request.attachments.pieces()) out->PutRaw(piece.view);
}

std::vector<SharedBytes> EncodeLongRequest(const Request& request) {
  constexpr size_t kCopiedBytesMax = 1024;
  constexpr size_t kOtherFieldsBytes = 1024;
  const Arguments& args = request.args;
  const BytesOwner owner = args.shared();
  std::vector<SharedBytes> parts;
  std::string copied;
  if (owner == nullptr) copied.reserve(args.bytes() + args.size() * kVarintBytesMax + kOtherFieldsBytes);
  Encoder out(&copied);
  const auto add = [&](std::string_view bytes, const BytesOwner& bytes_owner) {
    if (bytes_owner == nullptr || bytes.size() <= kCopiedBytesMax) return out.PutRaw(bytes);
    if (!copied.empty()) parts.push_back(SharedBytes::Of(std::exchange(copied, {})));
    parts.push_back({bytes, bytes_owner});
  };
  EncodeUpToArguments(request, &out);
  for (size_t i = 0; i < args.size(); ++i) {
    out.PutVarint(args[i].size());
    add(args[i], owner);
  }
  EncodeAfterArguments(request, &out);
  for (const SharedBytes& piece : request.attachments.pieces()) add(piece.view, piece.owner);
  if (!copied.empty()) parts.push_back(SharedBytes::Of(std::move(copied)));
  return parts;
}

Request DecodeRequest(Decoder* in, const std::shared_ptr<std::string>& input) {
  Request request;
  request.slot = in->GetU16();
  request.db = in->GetU8();
  const uint8_t protocol = in->GetU8();
  request.resp = protocol & kProtocolBits;
  request.no_touch = (protocol & kNoTouch) != 0;
  const uint8_t bits = in->GetU8();
  request.traits = TraitsFromBits(bits);
  request.read_quorum = in->GetU8();
  request.write_quorum = in->GetU8();
  request.timeout_ms = static_cast<uint32_t>(in->GetVarint());
  DecodeArguments(in, input, &request.args);
  if ((bits & kHasPlace) != 0) request.place = in->GetBytes();
  if ((bits & kHasStep) != 0) request.step = std::make_shared<const Step>(DecodeStep(in));
  if ((bits & kHasTracker) != 0) request.tracker = DecodeTracker(in);
  if ((protocol & kHasDatabases) != 0) request.databases = static_cast<uint32_t>(in->GetVarint());
  if ((protocol & kHasInstant) != 0)
    request.instant = {in->GetVarint(), (protocol & kInstantIsStrict) != 0, in->GetVarint()};
  if ((protocol & kHasReplyShare) != 0) request.reply_share = static_cast<uint32_t>(in->GetVarint());
  request.attachments.Decode(in, input);
  if (request.slot >= kSlotCount || request.args.size() == 0) in->Fail();
  if (request.traits.blocks && request.place.empty()) in->Fail();
  if ((protocol & kHasInstant) != 0 && request.instant.ms == 0) in->Fail();
  return request;
}

Response TooLarge(std::string_view what, size_t bytes_max) {
  return {Outcome::kReply, TooLargePrefix(what) + std::to_string(bytes_max) + " bytes\r\n"};
}

Response TransactionTooLarge(size_t bytes_max) {
  return TooLarge(kWhatTheTransactionWrites, bytes_max);
}

bool IsTransactionTooLarge(const Response& response) {
  return response.reply.starts_with(TooLargePrefix(kWhatTheTransactionWrites));
}

Response NoRoomFor(size_t bytes_max) {
  return {Outcome::kReply,
          kNoRoomPrefix + std::to_string(bytes_max) + " bytes, because the disk is short of room.\r\n"};
}

bool IsNoRoom(const Response& response) {
  return response.reply.starts_with(kNoRoomPrefix);
}

bool MayDenyAnEarlierTry(const Response& response) {
  return response.outcome != Outcome::kReply ||
         (response.reply.starts_with('-') && !ORRERY_MUTATION("errors-deny-an-earlier-try"));
}

Response RequestTooLarge(size_t bytes_max) {
  return TooLarge("what the command needs", bytes_max);
}

Response ReplyTooLarge(size_t bytes_max) {
  return TooLarge(kTheReply, bytes_max);
}

std::optional<uint64_t> LimitOfTooLargeReply(std::string_view reply) {
  static const std::string kPrefix = TooLargePrefix(kTheReply);
  if (!reply.starts_with(kPrefix)) return std::nullopt;
  reply.remove_prefix(kPrefix.size());
  return ParseInteger(reply.substr(0, reply.find(' ')));
}

Response ReplyWouldBeTooLarge(size_t bytes_max) {
  return TooLarge("what the command returns", bytes_max);
}

// Earlier releases know no Outcome for a reply that is too large, so it travels as text, like LateReply.
bool MayBeApplied(const Response& failure) {
  return failure.outcome == Outcome::kUnknown || LimitOfTooLargeReply(failure.reply).has_value();
}

Response LateReply(uint64_t now_ms) {
  return {Outcome::kReply, std::string(kLatePrefix) + std::to_string(now_ms) + "\r\n"};
}

std::optional<uint64_t> ClockOfLateReply(std::string_view reply) {
  if (!reply.starts_with(kLatePrefix)) return std::nullopt;
  reply.remove_prefix(kLatePrefix.size());
  return ParseInteger(reply.substr(0, reply.find('\r')));
}

std::string ErrorText(const Response& response) {
  switch (response.outcome) {
    case Outcome::kReply:
      return response.reply;
    case Outcome::kNoReplicas:
      return "-NOREPLICAS Not enough good replicas to write.\r\n";
    case Outcome::kUnknown:
      return "-UNKNOWN The write may or may not have been applied: its outcome is unknown\r\n";
    case Outcome::kDiskError:
      return "-MISCONF Errors writing to the disk: this node does not accept writes" +
             (response.reply.empty() ? std::string() : " (" + response.reply + ")") + "\r\n";
    case Outcome::kClusterDown:
    case Outcome::kNotHere:
      break;
  }
  return "-CLUSTERDOWN " +
         (response.reply.empty() ? std::string("Not enough nodes to serve the slot") : response.reply) +
         "\r\n";
}

}  // namespace orrery::replication
