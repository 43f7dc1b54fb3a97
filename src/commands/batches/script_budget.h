#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/commands/batch.h"
#include "orrery/storage/transaction.h"

namespace orrery::commands {

/// The time of the scripts of one batch at its coordinator. Takes their breaks, and tells when they must give
/// up (docs/internals/features.md).
class ScriptBudget {
 public:
  ScriptBudget(const ScriptHost& host, storage::Transaction* transaction)
      : host_(host), transaction_(*transaction) {}

  /// Call this if the entry node can recall its scripts. The threshold is its setting.
  void AllowLongScripts(uint64_t busy_threshold_ms);
  /// busy_error: what waiting requests get once this script counts as busy.
  void BeginScript(std::string_view busy_error);
  void EndScript();
  /// Ask this before each step of a script. It may take a break.
  [[nodiscard]] bool MayGoOn();
  /// The engine has paused the script.
  void OnPaused();
  /// Whether the scripts were allowed to take long, but still had to give up.
  bool was_recalled() const { return was_recalled_; }

 private:
  uint64_t BudgetMs() const;
  bool IsBusy() const;
  void ReadClock();
  void TakeBreak();

  const ScriptHost& host_;
  storage::Transaction& transaction_;
  uint64_t busy_threshold_ms_ = 0;
  bool may_take_long_ = false;
  bool overstays_ = false;
  bool was_recalled_ = false;
  std::string_view busy_error_;
  uint64_t pauses_ = 0;
  uint64_t steps_ = 0;
  uint64_t used_ms_ = 0;
  uint64_t used_before_script_ms_ = 0;
  uint64_t begun_us_ = 0;  ///< moves on with each break
  uint64_t last_break_us_ = 0;
};

}  // namespace orrery::commands
