#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "commands/batches/batch_clock.h"
#include "orrery/commands/batch.h"
#include "orrery/commands/rights.h"

namespace orrery::commands {

/// Clients should not get BUSY behind a script that Redis would finish in time. So this part of its round
/// trips and breaks does not count as its time.
constexpr uint64_t ExcusedPartOf(uint64_t waited) {
  return waited - waited / 8;
}

/// The position of the first key among the arguments of EVAL or FCALL.
inline constexpr size_t kFirstScriptKey = 3;

/// Roughly the memory that one of ScriptMessages takes.
inline size_t BytesOfMessage(const replication::Arguments& message) {
  constexpr size_t kBytesBesidesText = 128;
  return message.bytes() + kBytesBesidesText;
}

/// Call this when the batch has committed.
void PublishMessages(const ScriptHost& host, const Batch& batch, ScriptMessages messages);

/// A running script, seen as a client that sends one command at a time. The session checks each call, and
/// answers those that need neither keys nor the node.
class ScriptSession {
 public:
  using Step = scripting::Run::Step;

  /// What the scripts of a batch share.
  struct Shared {
    BatchClock clock;
    uint32_t databases = 0;  ///< the setting that applies to the client
  };

  /// args: as in Statement. They must outlive the session.
  ScriptSession(const ScriptHost& host, Shared* shared, const scripting::Program& program, bool read_only,
                Args args, uint8_t db, uint8_t resp);
  ScriptSession(const ScriptSession&) = delete;
  ScriptSession& operator=(const ScriptSession&) = delete;

  /// Runs to the next step. reply: the reply to the last kCall, otherwise empty.
  [[nodiscard]] Step Resume(std::string reply = {});
  /// Makes `denyoom` commands fail until the script has written. After that, it must be able to finish.
  void RefuseGrowth() { refuses_growth_ = true; }
  /// Lets the script make only the calls that these rights allow. Call it before the first Resume.
  void Restrict(std::shared_ptr<const Restriction> restriction,
                std::function<void(const Refusal&)> on_refusal);
  /// Ends the script with this error.
  void Abort(std::string_view error) { run_.Abort(error); }

  // After kCall.
  const CommandSpec& spec() const { return *spec_; }
  Args args() const { return args_; }
  /// Owns the args, unless a copy of them is cheap or the session has changed them.
  const SharedStringsPtr& shared_args() const {
    return args_.data() == run_.call().data() ? run_.shared_call() : kNotShared;
  }
  /// Without what the session has added.
  Args written_args() const { return args_.first(run_.call().size()); }
  bool IgnoresReply() const { return run_.IgnoresReply(); }
  uint8_t db() const { return db_; }
  uint8_t resp() const { return static_cast<uint8_t>(run_.protocol()); }

  /// After kDone or Abort.
  std::string_view reply() const { return run_.reply(); }
  std::string TakeReply() { return run_.TakeReply(); }

 private:
  /// Returns the error if the script may not make this call.
  std::string_view Resolve();
  std::string_view Refuse(const Refusal& refusal);
  scripting::Permission PermissionFor(Args args) const;
  void MarkUnsorted();
  void AnswerIfTrivial(resp::ReplyWriter* writer);
  void Select(resp::ReplyWriter* writer);

  const ScriptHost& host_;
  Shared& shared_;
  scripting::Run run_;
  bool read_only_;
  bool refuses_growth_ = false;
  uint8_t db_;
  std::shared_ptr<const Restriction> restriction_;
  std::function<void(const Refusal&)> on_refusal_;
  const CommandSpec* spec_ = nullptr;  ///< of the call that waits for its reply
  Args args_;
  std::string own_reply_;                    ///< for the next Resume
  std::string refusal_;                      ///< an error text that Resolve has built
  std::string own_name_;                     ///< only with `rename-command`
  std::vector<std::string_view> rewritten_;  ///< holds args_ if they differ from the script's
};

}  // namespace orrery::commands
