#include "replication/protocol/step.h"

#include <memory>
#include <utility>

namespace orrery::replication {
namespace {

constexpr size_t kStepBytesMax = 1 + 3 * sizeof(uint64_t) + 3 * kVarintBytesMax;
constexpr size_t kStepReplyHeadBytes = 1 + sizeof(uint64_t) + 2 * kVarintBytesMax;

Traits TraitsOfStep(const Step& step) {
  switch (step.kind) {
    case Step::Kind::kRun:
    case Step::Kind::kAwait:
      return {.reads = step.takes_hold()};
    case Step::Kind::kLastRun:
      return {.reads = step.takes_hold(), .writes = true};
    case Step::Kind::kPrepare:
    case Step::Kind::kCommit:
    case Step::Kind::kForget:
      return {.writes = true};
    // A part may arrive twice, and late. Without `writes`, the router repeats it at once if the coordinator
    // is lost. The reply still waits for W copies.
    case Step::Kind::kApply:
    case Step::Kind::kRenew:
    case Step::Kind::kRelease:
    case Step::Kind::kReadRecords:
    case Step::Kind::kAddPiece:
    case Step::Kind::kReadPiece:
    case Step::Kind::kWithdraw:
      break;
  }
  return {};
}

}  // namespace

void EncodeStep(const Step& step, Encoder* out) {
  PieceEncoder<kStepBytesMax> piece;
  piece.PutU8(static_cast<uint8_t>(step.kind));
  piece.PutU64(step.attempt.transaction.begun);
  piece.PutU64(step.attempt.transaction.nonce);
  piece.PutVarint(step.attempt.number);
  piece.PutVarint(step.sequence);
  piece.PutU64(step.token);
  piece.PutVarint(step.lease_ms);
  out->PutRaw(piece.bytes());
}

Step DecodeStep(Decoder* in) {
  Step step;
  step.kind = static_cast<Step::Kind>(in->GetU8());
  step.attempt.transaction.begun = in->GetU64();
  step.attempt.transaction.nonce = in->GetU64();
  step.attempt.number = in->GetVarint();
  step.sequence = in->GetVarint();
  step.token = in->GetU64();
  step.lease_ms = in->GetVarint();
  if (step.kind > Step::Kind::kWithdraw) in->Fail();
  return step;
}

void SetStep(const Step& step, Request* request) {
  request->traits = TraitsOfStep(step);
  request->step = std::make_shared<const Step>(step);
}

Request StepRequest(const SessionOptions& session, SlotId slot, const Step& step, std::string_view payload,
                    const BytesOwner& owner) {
  Request request(session, slot);
  if (owner != nullptr && payload.size() >= kLargePartBytes) {
    const SharedStringsPtr shared = ShareStrings({payload}, owner);
    request.args.Assign(shared->strings, shared);
  } else {
    request.args.Append(payload);
  }
  SetStep(step, &request);
  return request;
}

std::string_view PayloadOf(const Request& request) {
  return request.args[0];
}

std::string EncodeLongHold(uint64_t age_us) {
  PieceEncoder<kVarintBytesMax> piece;
  piece.PutVarint(age_us);
  return std::string(piece.bytes());
}

uint64_t DecodeLongHold(std::string_view payload) {
  return Decoder(payload).GetVarint();
}

std::string EncodeStepReply(StepReply reply, const AfterPiece& after_piece) {
  PieceEncoder<kStepReplyHeadBytes> head;
  head.PutU8(static_cast<uint8_t>(reply.verdict));
  head.PutU64(reply.token);
  head.PutVarint(reply.changed_bytes);
  head.PutVarint(reply.part.size());
  if (reply.part.empty()) {
    InsertInPieces(&reply.body, 0, head.bytes(), after_piece);
    return std::move(reply.body);
  }
  std::string bytes;
  bytes.reserve(head.bytes().size() + reply.part.size() + reply.body.size());
  bytes.append(head.bytes());
  AppendInPieces(&bytes, reply.part, after_piece);
  AppendInPieces(&bytes, reply.body, after_piece);
  return bytes;
}

std::optional<StepReply> TakeStepReply(Response* response) {
  if (response->outcome != Outcome::kReply) return std::nullopt;
  Decoder in(response->reply);
  StepReply reply;
  reply.verdict = static_cast<StepReply::Verdict>(in.GetU8());
  reply.token = in.GetU64();
  reply.changed_bytes = in.GetVarint();
  const std::string_view part = in.GetBytes();
  // A RESP error begins with '-', which is not a verdict.
  if (!in.ok() || reply.verdict > StepReply::Verdict::kWithdrawn) return std::nullopt;
  // A large part or body keeps the memory. A copy would need fresh pages, which take much longer.
  const bool is_large_part = in.remaining() == 0 && part.size() >= kLargePartBytes;
  if (!is_large_part) reply.part = part;
  std::string& last = is_large_part ? reply.part : reply.body;
  last = std::move(response->reply);
  last.erase(0, last.size() - (is_large_part ? part.size() : in.remaining()));
  return reply;
}

}  // namespace orrery::replication
