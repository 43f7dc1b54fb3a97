#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <string>
#include <utility>

#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"
#include "commands/across_slots/part_window.h"

namespace orrery::commands {

/// An operation that fetches rows from other slots. All its fetches together stay within the limit for a
/// request, because the rows travel on in one.
class FetchingOperation : public Operation {
 public:
  using Operation::Operation;

 protected:
  /// The requests of one round, which are answered with rows.
  struct Fetches {
    size_t count = 0;
    /// May be called again for the same index, unless there is only one.
    std::function<replication::Request(size_t index)> build;
    std::function<void(size_t index, FetchedRows rows)> take;
    std::function<void()> then;
  };
  /// If a fetch fails, this finishes the operation instead of calling `then`. It still waits for the fetches
  /// in flight, because a transaction must not go on while it has steps under way.
  void FetchAll(Fetches fetches);
  /// The replies may all arrive in one turn.
  virtual size_t FetchesAtOnce() const { return 128; }
  /// The rows so far are dropped, so they no longer count toward the limit.
  void ForgetFetchedBytes() { fetched_bytes_ = 0; }

 private:
  struct Unparsed {
    Unparsed(size_t of_index, std::string rows_reply) : index(of_index), reply(std::move(rows_reply)) {}

    size_t index;
    std::string reply;
    FetchReplyParser parser{reply};
  };

  void FetchMore();
  void OnReply(PartWindow::Part part, std::string reply);
  void ParseOn();
  void TakeRows(Unparsed* parsed);

  Fetches fetches_;
  PartWindow window_;
  std::list<Unparsed> unparsed_;
  size_t parsed_bytes_ = 0;   ///< since the last wait for a turn
  size_t fetched_bytes_ = 0;  ///< in earlier rounds
  size_t failed_index_ = 0;
  std::string error_;  ///< of the first fetch that has failed, by index
};

}  // namespace orrery::commands
