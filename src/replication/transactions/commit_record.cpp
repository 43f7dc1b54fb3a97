#include "replication/transactions/commit_record.h"

#include <memory>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

void DeliverParts(RequestRouter* router, const SessionOptions& session, SlotId anchor,
                  const causality::Dot& dot, std::string_view record, std::function<void()> done) {
  struct Delivery {
    Request forget;
    std::function<void()> done;
    size_t unanswered = 0;
    bool all_applied = true;
  };
  const Parts parts = PartsOf(record);
  if (parts.empty()) return done();
  PieceEncoder<causality::kDotBytesMax> encoded;
  causality::Encode(dot, &encoded);
  const auto delivery = std::make_shared<Delivery>(Delivery{
      StepRequest({}, anchor, {Step::Kind::kForget}, encoded.bytes()), std::move(done), parts.size()});
  const auto on_answer = [router, delivery](Response response) {
    const auto reply = TakeStepReply(&response);
    delivery->all_applied = delivery->all_applied && reply && reply->ok();
    if (--delivery->unanswered > 0) return;
    if (delivery->all_applied || ORRERY_MUTATION("record-removed-before-parts-are-safe")) {
      router->Submit(std::move(delivery->forget), [](const Response&) {});
    }
    delivery->done();
  };
  for (const std::string_view part : parts) {
    router->Submit(StepRequest(session, IdOfPart(part).first, {Step::Kind::kApply}, part), on_answer);
  }
}

}  // namespace orrery::replication
