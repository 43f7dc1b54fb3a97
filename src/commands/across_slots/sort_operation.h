#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "commands/across_slots/fan_share.h"
#include "commands/across_slots/fetching_operation.h"
#include "commands/table/sort_arguments.h"
#include "orrery/commands/command_table.h"

namespace orrery::commands {

/// Runs a SORT that spans slots. It first fetches the source key, and expands the patterns for its elements.
/// Then it fetches the resulting keys, a few hundred slots at a time. Finally it runs SORT at the
/// destination's slot, or at the source's if there is no STORE.
///
/// A *page* is a short LIMIT. Its elements are first chosen by a SORT without GET and STORE. Only these
/// elements, and the keys that GET names for them, travel to the last slot.
///
/// Not atomic: it may miss concurrent changes. For an element added in the meantime, pattern keys in other
/// slots appear to be missing.
class SortOperation final : public FetchingOperation {
 public:
  using FetchingOperation::FetchingOperation;

  /// Whether the call spans slots. False for invalid arguments, which the handler reports.
  static bool IsNeeded(const CommandSpec& spec, Args args);
  void Start(const CommandSpec& spec, Args args);

 private:
  /// (key, field), as BuildPick takes them.
  using Named = std::set<std::pair<std::string, std::string>>;

  /// The last step of a page, while its elements are chosen.
  struct Page {
    replication::Request request;
    std::vector<std::string> patterns;
  };

  size_t FetchesAtOnce() const override { return share_.requests_max(); }
  void FetchSource(const CommandSpec& spec, Args args, const SortArguments& sort);
  void OnPageChosen(std::string reply);
  /// Of the source's rows, or else of the page.
  std::optional<std::string> NextElement();
  /// Applies each pattern to each element, in as many turns as that takes.
  void NameKeys();
  void AddNamed(PatternKey named);
  void FetchNamed();
  void SubmitHomeRequest();

  FanShare share_{&environment()};
  replication::Request home_request_;
  SlotId source_slot_ = 0;
  FetchedRows source_rows_;
  std::optional<FetchedRows::Iterator> next_row_;
  size_t next_arg_ = 0;                 ///< the elements of a page are the last arguments of home_request_
  std::optional<std::string> element_;  ///< whose keys are being named
  std::vector<std::string> patterns_;
  size_t next_pattern_ = 0;
  std::map<SlotId, Named> named_;
  size_t named_bytes_ = 0;
  std::vector<SlotId> named_slots_;  ///< of the fetches
  std::optional<Page> page_;
};

}  // namespace orrery::commands
