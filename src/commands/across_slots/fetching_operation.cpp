#include "commands/across_slots/fetching_operation.h"

#include <utility>

#include "commands/across_slots/malformed.h"

namespace orrery::commands {

void FetchingOperation::FetchAll(Fetches fetches) {
  fetches_ = std::move(fetches);
  window_ = PartWindow(fetches_.count, environment().request_bytes_max - fetched_bytes_,
                       PartWindow::Repeats::kAllowed);
  FetchMore();
}

void FetchingOperation::FetchMore() {
  while (window_.in_flight() + unparsed_.size() < FetchesAtOnce()) {
    const auto part = window_.TakeNext();
    if (!part) break;
    replication::Request request = fetches_.build(part->index);
    request.reply_share = part->share;
    Submit(std::move(request), [this, part = *part](replication::Response&& response) {
      OnReply(part, TakeReply(std::move(response)));
    });
  }
  if (window_.in_flight() + unparsed_.size() > 0) return;
  if (window_.is_over_limit())
    return Finish(replication::RequestTooLarge(environment().request_bytes_max).reply);
  if (!error_.empty()) return Finish(std::move(error_));
  fetched_bytes_ += window_.bytes();
  std::exchange(fetches_, {}).then();
}

void FetchingOperation::OnReply(PartWindow::Part part, std::string reply) {
  if (!window_.OnReply(part, reply) || window_.is_over_limit()) return FetchMore();
  unparsed_.emplace_back(part.index, std::move(reply));
  if (unparsed_.size() == 1) ParseOn();
}

// The share of a turn is for all replies together, because many may arrive at once.
void FetchingOperation::ParseOn() {
  while (!unparsed_.empty() && parsed_bytes_ < kReplyBytesPerTurn) {
    Unparsed& first = unparsed_.front();
    parsed_bytes_ += first.reply.size();
    if (!first.parser.ParseOn(kReplyBytesPerTurn)) break;
    TakeRows(&first);
    unparsed_.pop_front();
  }
  if (!unparsed_.empty()) {
    parsed_bytes_ = 0;
    InNextTurn([this] { ParseOn(); });
  }
  FetchMore();
}

void FetchingOperation::TakeRows(Unparsed* parsed) {
  if (auto rows = parsed->parser.TakeResult()) return fetches_.take(parsed->index, *std::move(rows));
  if (!error_.empty() && parsed->index > failed_index_) return;
  failed_index_ = parsed->index;
  error_ = parsed->reply.starts_with('-') ? parsed->reply : std::string(kMalformedRows);
  window_.SkipRest();
}

}  // namespace orrery::commands
