#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/long_insert.h"
#include "orrery/causality/event.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/scope_set.h"
#include "orrery/storage/stored_row.h"

namespace orrery::storage {

/// Whether the scope removes a whole key that the store lacks. The event then needs no such scope. A script
/// may use a million temporary keys, and their scopes would all stay in memory.
bool IsOfTemporaryKey(const causality::ScopeRemoval& scope, const RowObserver& observer, SlotId slot,
                      const RowStore& store);

/// The changes of the earlier commands of a Transaction, as a view of the store in which they are applied,
/// Table::kIndex included. The real store does not change. In the end, the view's rows become one event.
class StagedChanges {
 public:
  /// `store` and `observer` must outlive this object. `dot` is that of the event.
  StagedChanges(const RowStore& store, RowObserver* observer, SlotId slot, const causality::Dot& dot);
  /// Leaves many changes to a helper thread, which frees them.
  ~StagedChanges();

  const RowStore& view() const;
  /// Roughly the memory of all rows and scopes. Each counts once, however often it changes.
  size_t bytes() const;
  /// Roughly the memory that one changed row takes.
  static size_t BytesOf(std::string_view row_key, const causality::Row& row);

  /// Calls `pause` between the parts of a long removal. REQUIRES: the scope covers everything that is stored.
  [[nodiscard]] Status RemoveScope(causality::ScopeRemoval scope, const std::function<void()>& pause);
  /// `removed`: the cells of earlier events that the row has lost. Without keeps_old_row, its old state is
  /// dropped (StoredRow::Drop).
  [[nodiscard]] Status ChangeRow(const std::string& row_key, const std::vector<causality::CellId>& removed,
                                 const causality::Row& after, bool keeps_old_row);

  /// Puts all changes into the event. See Transaction::TakeEvent for `rows` and `sink`. No other call
  /// may follow.
  [[nodiscard]] Status MoveInto(causality::Event* event, std::vector<RowUpdate>* rows, ChangeSink* sink,
                                const AfterPiece& after_row);

 private:
  class Overlay;
  /// What the view does not show of a changed row.
  struct Past {
    StoredRow before;
    std::vector<causality::CellId> removed;
  };

  bool IsAdded(const causality::Row& row) const { return !row.empty() && row.cells.front().dot == dot_; }
  template <typename Visit>
  Status VisitChanged(const causality::ScopeRemoval& range, const Visit& visit, const AfterPiece& after_row);
  void CloseDerivedEntries();
  void KeepPast(const std::string& row_key, StoredRow before, const std::vector<causality::CellId>& removed,
                const causality::Row& after);
  void KeepSparedPasts(const causality::ScopeRemoval& scope);
  Status RemoveAllUnder(std::string_view prefix, const std::function<void()>& pause);
  void RetractAllUnder(std::string_view prefix, const std::function<void()>& pause);
  Status RemoveOneByOne(std::string_view prefix, const std::function<void()>& pause);
  Status RemoveWithoutEnd(const causality::ScopeRemoval& scope, const std::function<void()>& pause);
  Status RemoveUpToEnd(const causality::ScopeRemoval& scope, const std::function<void()>& pause);
  Status WriteRow(std::string_view row_key, const StoredRow& before, const causality::Row& after);

  std::unique_ptr<Overlay> view_;
  RowObserver& observer_;
  SlotId slot_;
  causality::Dot dot_;
  size_t row_bytes_ = 0;
  ScopeSet scopes_;
  /// The note of a row's change in the view is its position here, plus one. That change stays among the
  /// ordered ones. A changed row has no past if it was absent before.
  std::deque<Past> pasts_;
};

}  // namespace orrery::storage
