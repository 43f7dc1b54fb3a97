#include "commands/across_slots/digest_operation.h"

#include <charconv>
#include <optional>

#include "commands/handlers/keys/slot_digest.h"

namespace orrery::commands {
namespace {

// Parses a bulk string of 16 hex digits.
std::optional<uint64_t> ParseDigest(std::string_view reply) {
  constexpr std::string_view kHead = "$16\r\n";
  if (!reply.starts_with(kHead) || reply.size() < kHead.size() + kDigestDigits) return std::nullopt;
  const char* begin = reply.data() + kHead.size();
  uint64_t digest = 0;
  const auto [end, error] = std::from_chars(begin, begin + kDigestDigits, digest, 16);
  if (error != std::errc() || end != begin + kDigestDigits) return std::nullopt;
  return digest;
}

}  // namespace

void DigestOperation::Start() {
  environment().cluster.SurveyKeys(
      SurveyOf(session()),
      [self = shared_from_this(), this](const KeySurvey& survey) { VisitAll(SlotsWithKeys(survey)); });
}

void DigestOperation::Visit(SlotId slot) {
  replication::Request request = NewRequest(slot);
  BuildDigest(&request);
  Submit(std::move(request), [this, slot](replication::Response response) {
    std::string reply = TakeReply(std::move(response));
    const auto digest = ParseDigest(reply);
    if (!digest) return SlotFailed(slot, IsError(reply) ? reply : "-ERR A node sent a malformed digest\r\n");
    digest_ ^= *digest;
    SlotDone(slot);
  });
}

void DigestOperation::AllDone() {
  Finish("+" + HexDigits(digest_) + "\r\n");
}

}  // namespace orrery::commands
