#include "commands/across_slots/fetching_operation.h"

#include <utility>

#include "commands/across_slots/malformed.h"

namespace orrery::commands {

struct FetchingOperation::Parsing {
  Parsing(size_t of_index, std::string rows_reply) : index(of_index), reply(std::move(rows_reply)) {}

  size_t index;
  std::string reply;
  FetchReplyParser parser{reply};
};

void FetchingOperation::FetchAll(Fetches fetches) {
  fetches_ = std::move(fetches);
  window_ = PartWindow(fetches_.count, environment().request_bytes_max - fetched_bytes_,
                       PartWindow::Repeats::kAllowed);
  FetchMore();
}

void FetchingOperation::FetchMore() {
  while (window_.in_flight() + parsing_ < FetchesAtOnce()) {
    const auto part = window_.TakeNext();
    if (!part) break;
    replication::Request request = fetches_.build(part->index);
    request.reply_share = part->share;
    Submit(std::move(request), [this, part = *part](replication::Response&& response) {
      OnReply(part, TakeReply(std::move(response)));
    });
  }
  if (window_.in_flight() + parsing_ > 0) return;
  if (window_.is_over_limit())
    return Finish(replication::RequestTooLarge(environment().request_bytes_max).reply);
  if (!error_.empty()) return Finish(std::move(error_));
  fetched_bytes_ += window_.bytes();
  std::exchange(fetches_, {}).then();
}

void FetchingOperation::OnReply(PartWindow::Part part, std::string reply) {
  if (!window_.OnReply(part, reply) || window_.is_over_limit()) return FetchMore();
  ++parsing_;
  ParseOn(std::make_shared<Parsing>(part.index, std::move(reply)));
}

void FetchingOperation::ParseOn(const std::shared_ptr<Parsing>& parsing) {
  if (!parsing->parser.ParseOn(kReplyBytesPerTurn)) return InNextTurn([this, parsing] { ParseOn(parsing); });
  --parsing_;
  if (auto rows = parsing->parser.TakeResult()) {
    fetches_.take(parsing->index, *std::move(rows));
  } else if (error_.empty() || parsing->index < failed_index_) {
    failed_index_ = parsing->index;
    error_ = parsing->reply.starts_with('-') ? parsing->reply : std::string(kMalformedRows);
    window_.SkipRest();
  }
  FetchMore();
}

}  // namespace orrery::commands
