#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/causality/event.h"
#include "orrery/causality/slot_clock.h"
#include "orrery/storage/breaks.h"
#include "orrery/storage/chunk_sizes.h"
#include "orrery/storage/deck.h"
#include "orrery/storage/encoded_rows.h"
#include "orrery/storage/key_event.h"
#include "orrery/storage/row_store.h"
#include "orrery/storage/scope_set.h"
#include "orrery/storage/stored_row.h"
#include "orrery/storage/touched_row.h"

namespace orrery::storage {

class AttachedRows;
class CheckedCursor;
class OwnRowCursor;
class RowObserver;
class Shelf;
class StagedChanges;

inline constexpr uint16_t kUsualDeepTrimMin = 128;
inline constexpr uint16_t kUsualUnshelvedRows = 128;
/// The message of the refusal in Transaction::status, if it is_overfull.
inline constexpr char kOverfull[] = "too many changes";
/// The same if a guess would reveal cells that differ at the coordinator. See Context::has_made_up_dot.
inline constexpr char kMadeUpDot[] = "a guess lacks the coordinator's cells";

/// Decides which increments of this node may be folded into a later one (docs/internals/data-model.md). Owned
/// by the coordinator.
class FoldRule {
 public:
  virtual ~FoldRule() = default;
  struct Foldable {
    /// Every home is known to have all births of this actor up to this counter. A home that removes the
    /// increments that it sees thus removes all of these.
    uint64_t births_everywhere = 0;
    /// All earlier incarnations of this node are pruned, here and at every home. Their increments can no
    /// longer change, and no earlier incarnation has folded them without this one knowing.
    bool pruned_incarnations = false;
  };
  virtual Foldable FoldableIn(SlotId slot) const = 0;
};

/// Is told about each key or hash field that a command finds expired. Owned by the coordinator.
class ExpiryWitness {
 public:
  virtual ~ExpiryWitness() = default;
  /// row_key: any row of the key. deadline_ms: it had expired by this time.
  virtual void OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) = 0;
};

/// Notices the writes to watched keys. The rows do not show a write that was undone, such as a push and a
/// pop. Owned by the coordinator.
class WriteWitness {
 public:
  virtual ~WriteWitness() = default;
  /// Watches the key for a while. Returns the time of the newest cell that it has got while it was watched
  /// here, or 0.
  virtual causality::HybridTime Watch(std::string_view key_prefix) = 0;
};

/// What one command reads and changes. It reads rows of one slot, collects cells to remove and to add, and
/// finally becomes one event. Reads include the command's own changes, but the store does not change. The
/// coordinator applies the event afterwards, by the same rules as every replica.
///
/// Several commands can share one transaction, and thus one event: see NextCommand.
///
/// A transaction exists while its command runs, on the slot's loop. Row keys are those of
/// storage::EncodeRowKey without the slot. If a row cannot be read, status() is set and the row seems to be
/// empty. The coordinator then discards the reply and the event.
class Transaction {
 public:
  /// What is known before the command runs.
  struct Context {
    SlotId slot = 0;
    /// The slot's clock just before the event.
    const causality::SlotClock* clock = nullptr;
    /// The dot and hybrid time that the event will have.
    causality::Dot dot;
    causality::HybridTime hlc = 0;
    /// The command's time: the coordinator's wall clock, or the request's instant. It decides which keys have
    /// expired.
    uint64_t now_ms = 0;
    /// Cells whose birth is at or below this counter are not continued, because a node that may have
    /// them no longer gets our events.
    uint64_t birth_floor = 0;
    /// False only if the slot has no rows of collections. Commands on strings then need not look for any.
    bool slot_has_collections = true;
    /// nullptr: no increments are folded.
    const FoldRule* folding = nullptr;
    /// Needed by NextCommand. Without it, walks are not checked.
    RowObserver* observer = nullptr;
    /// The key events to record. 0 while no client listens.
    KeyEventClasses wanted_key_events = 0;
    /// Another node may be coordinating the slot too: we are not its first home, or do not reach all homes.
    bool may_have_rival = false;
    /// The lowest feature level among the members. The event must hold nothing that this level cannot read.
    uint32_t feature_level = UINT32_MAX;
    ExpiryWitness* expiry_witness = nullptr;  ///< optional
    WriteWitness* write_witness = nullptr;    ///< optional
    /// We are the slot's only home, and no other node is getting its rows. No removal can be concurrent.
    bool is_only_copy = false;
    /// The command is a guess, and its new cells differ from those that the coordinator makes.
    bool has_made_up_dot = false;
    /// False saves work that only changes need, and makes changes slower.
    bool expects_changes = true;
    /// A trim that removes fewer elements always names them.
    uint16_t deep_trim_min = kUsualDeepTrimMin;
    /// A command that has touched more rows puts those that it leaves behind on a Shelf.
    uint16_t unshelved_rows = kUsualUnshelvedRows;
    /// If given, any function that reads or changes rows may take a break.
    Breaks* breaks = nullptr;
    const ChunkSizes* chunk_sizes = &kUsualChunkSizes;
    /// For the row keys and payloads that one command changes. See is_overfull.
    size_t command_bytes_max = SIZE_MAX;
    /// Once the transaction has read more, it drops the old states of changed rows (StoredRow::Drop).
    size_t kept_bytes_max = SIZE_MAX;
  };

  Transaction(const RowStore& store, const Context& context);
  Transaction(Transaction&&) noexcept;
  ~Transaction();

  /// Call this between two commands. The next one sees the changes of the earlier ones, but not their
  /// attachments. "This command" in the comments below may include some of the earlier commands.
  void NextCommand();
  /// Frees the rows that were only read or attached. REQUIRES: the command has ended.
  void ForgetUnchanged();
  /// Frees the rows that were only read. References to them become invalid.
  void ForgetReads();
  /// Whether further rows should be kept only if they change. Each kept row slows down the next lookups.
  bool keeps_many_rows() const {
    constexpr size_t kQuickToSearch = 16;
    return touched_.size() > kQuickToSearch;
  }
  /// The number of calls of NextCommand.
  uint64_t command_index() const { return command_index_; }
  /// For the command's random choices. Unless it is set, it comes from the event's dot and time.
  uint64_t seed() const {
    return seed_.value_or(context_.hlc ^ (context_.dot.counter << 48) ^ (command_index_ << 24));
  }
  /// Call this before each command, if a copy of the slot must draw the same elements.
  void SetSeed(uint64_t seed) { seed_ = seed; }
  /// The deck for the rows under the prefix, which replaces any other. The transaction notes its
  /// changes there, or ends the deck if they are many.
  Deck* DeckOf(std::string_view prefix);
  /// Drops the changes of all commands.
  void Discard();

  /// Call this for each element of a long loop that does not otherwise use the transaction.
  void MayTakeBreak() const {
    if (IsBreakDue() && open_cursors_ == 0) Pause();
  }

  void MayTakeBreakAfter(size_t bytes) const {
    CountBytes(bytes);
    MayTakeBreak();
  }

  /// See Breaks::CountBytes. The transaction counts the rows that it reads and writes by itself.
  void CountBytes(size_t bytes) const {
    if (context_.breaks != nullptr) context_.breaks->CountBytes(bytes);
  }

  bool can_take_break() const {
    return context_.breaks != nullptr && context_.breaks->can_pause() && open_cursors_ == 0;
  }
  /// For long work that has few rows. Does nothing unless can_take_break().
  void TakeBreak() const {
    if (can_take_break()) Pause();
  }
  /// The task runs after each break, and may take further ones from Context::breaks. It may be null. Returns
  /// the earlier one.
  const absl::FunctionRef<void()>* AfterEachBreak(const absl::FunctionRef<void()>* task) {
    return std::exchange(after_break_, task);
  }

  const Context& context() const { return context_; }
  /// The time that decides what has expired: wall_ms(), or 0 after SuspendExpiry.
  uint64_t now_ms() const { return expiry_is_suspended_ ? 0 : context_.now_ms; }
  /// The time for timestamps and for relative expiration times.
  uint64_t wall_ms() const { return context_.now_ms; }
  /// Sets the time of the next commands.
  void SetTime(uint64_t ms) { context_.now_ms = ms; }
  /// Call this when the command finds something expired. See ExpiryWitness.
  void NoteDeadlinePassed(std::string_view row_key, uint64_t deadline_ms) const {
    if (context_.expiry_witness != nullptr)
      context_.expiry_witness->OnExpired(context_.slot, row_key, deadline_ms);
  }
  /// From now on, nothing counts as expired. For the commands of a server that the cluster follows.
  void SuspendExpiry() { expiry_is_suspended_ = true; }
  /// Whether there may be rows of collections, including rows that this command has added or attached.
  bool MayHaveCollections() const { return context_.slot_has_collections || own_collections_; }

  /// The row as this command sees it; empty if it does not exist. The reference is valid until
  /// the row changes.
  const causality::Row& Get(std::string_view row_key);
  /// Like Get, but the reference is valid only until the next read or change. Any number of such reads take
  /// the memory of one. With may_be_stored = false, it REQUIRES what NoteAbsent does.
  const causality::Row& Peek(std::string_view row_key, bool may_be_stored);
  /// Like Get, but a row that does not exist takes no memory.
  const causality::Row& GetIfAny(std::string_view row_key);
  /// Whether the row shows a value. It usually copies nothing.
  bool HasValue(std::string_view row_key);
  /// The payload of a row of a large string; empty if there is none. It usually copies nothing, and is valid
  /// only until the next read or change.
  std::string_view PeekChunk(std::string_view row_key);
  /// Whether the command sees just what the store has.
  bool is_untouched() const {
    return touched_.empty() && shelf_ == nullptr && scopes_.empty() && attached_ == nullptr;
  }
  /// Lets later calls skip reading this row. REQUIRES: it does not exist, or this command has touched it.
  void NoteAbsent(std::string_view row_key);
  /// For a row that will soon be used. Only speeds that up.
  void Prefetch(std::string_view row_key) const;
  /// Calls visit for each row whose key begins with prefix, in order, until it returns false. Begins
  /// at `from`, or at the first row if it is empty. Includes the command's own changes. visit must
  /// not change rows. A walk over a whole key or collection sets status() if the store has skipped rows.
  using Visitor = std::function<bool(std::string_view row_key, const causality::Row& row)>;
  void Scan(std::string_view prefix, std::string_view from, const Visitor& visit);
  /// Like Scan, but only for rows that show a value. Nearly all of them consist of a single value, and these
  /// are not decoded.
  struct ShownRow {
    const causality::Row* row = nullptr;  ///< null for a row that consists of a single value
    std::string_view value = {};          ///< only for such a row
    causality::Place place = {};          ///< the row's FirstPlace
  };
  using ShownVisitor = std::function<bool(std::string_view row_key, const ShownRow& shown)>;
  /// Lets a search pass most rows of other values without a visit.
  struct Sieve {
    std::string_view value;
    uint64_t rows_left = 0;  ///< the most rows to pass; the walk counts them off
  };
  void ScanShown(std::string_view prefix, std::string_view from, const ShownVisitor& visit,
                 Sieve* sieve = nullptr);
  /// Like Scan, for the rows of large strings. It does not copy their chunks.
  using ChunkVisitor = std::function<bool(std::string_view row_key, std::string_view payload)>;
  void ScanChunks(std::string_view prefix, std::string_view from, const ChunkVisitor& visit);
  /// Calls visit for each row whose key begins with prefix and that this command has touched or attached, in
  /// order. All functions but Peek and the scans touch a row. stood: the row showed a value before this
  /// command, and no scope of this command removes it. `now` is valid only during the call, and row_key
  /// until the next read or change of a row.
  using OwnVisitor = absl::FunctionRef<void(std::string_view row_key, bool stood, const causality::Row& now)>;
  void VisitOwn(std::string_view prefix, OwnVisitor visit) const;
  /// Whether a scope of this command removes everything that the store has under the prefix.
  bool IsRemoved(std::string_view prefix) const {
    return !scopes_.empty() && scopes_.ContainsAllUnder(prefix);
  }
  /// The number of rows under the prefix that the derived tables still count, but that RemoveUpTo has
  /// removed.
  uint64_t RowsRemovedUnder(std::string_view prefix) const { return scopes_.RowsTrimmedUnder(prefix); }
  /// The row as it was before this command; empty if it did not exist. Only for rows of the
  /// command's own slot.
  causality::Row GetBefore(std::string_view row_key);
  /// The store as it was before this command.
  const RowStore& store_before() const { return *store_; }
  /// An entry of this slot in a derived table (kCounts, kExpiry, kIndex), as it was before this command. key:
  /// without the slot. The view is valid until the next read.
  std::optional<std::string_view> ViewDerived(Table table, std::string_view key);
  struct CloseCursor {
    uint32_t* open_cursors;
    void operator()(Cursor* cursor) const {
      --*open_cursors;
      std::default_delete<Cursor>()(cursor);
    }
  };
  using DerivedCursor = std::unique_ptr<Cursor, CloseCursor>;
  /// The command takes no break while the cursor exists. It must not outlive the command.
  DerivedCursor ScanDerived(Table table, std::string_view prefix, std::string_view from);

  /// Adds a Value cell and keeps all existing cells. past: what the writer had seen, except what
  /// the dot covers.
  void AddValue(std::string_view row_key, std::string payload, causality::VersionVector past = {},
                const causality::Place& place = {});
  /// Adds a version of the chunked value with this birth, in place of any earlier one.
  void AddChunkedValue(std::string_view row_key, uint64_t birth, std::string layout,
                       causality::VersionVector past);
  void AddChunk(std::string_view row_key, std::string payload);
  /// Whether this command may write a new version of the cell.
  bool MayContinue(const causality::Cell& cell) const {
    return cell.dot.actor == context_.dot.actor && cell.birth > context_.birth_floor;
  }
  void AddExpiry(std::string_view row_key, std::string payload);
  /// Adds to this actor's sum. combine gets the old sum ("" at a birth) and returns the new one.
  using Combine = std::function<std::string(std::string_view old_sum)>;
  void AddIncrement(std::string_view row_key, const Combine& combine, const causality::Place& place = {});
  /// A place after all that the slot has. Empty while a member could not read it.
  causality::Place NextPlace();
  /// Call this before AddIncrement. Folds this node's older increments into the one that will be continued,
  /// if no removal can remove one of them without the other. These are increments of pruned incarnations and
  /// of earlier births. add returns the sum of two sums.
  using Add = std::function<std::string(std::string_view sum, std::string_view more)>;
  void FoldIncrements(std::string_view row_key, const Add& add);

  void Remove(std::string_view row_key, const causality::CellId& id);
  /// Removes all cells that the row has now.
  void Clear(std::string_view row_key);
  /// Removes all rows whose key begins with prefix, with a single scope. Also drops what this command
  /// has added there.
  void RemoveScope(std::string_view prefix);
  /// The same for the rows before `end`, which begins with prefix. `shown`: how many of them ScanShown finds.
  /// REQUIRES: the rows are elements of one key, and readers of the derived tables use RowsRemovedUnder.
  void RemoveUpTo(std::string_view prefix, std::string end, uint64_t shown);
  /// The same for all rows but these, whose keys are given without the prefix. References to rows become
  /// invalid. REQUIRES: the prefix is that of all elements of one key. There is an observer, and no attached
  /// row.
  void RemoveAllBut(std::string_view prefix, std::vector<std::string> spared);

  /// Adds rows of other slots, which the entry node has fetched. Reads find them under their row keys. They
  /// must not be changed. Returns false, and adds nothing, if one of them is malformed. REQUIRES: the command
  /// has not begun.
  [[nodiscard]] bool Attach(const EncodedRows& rows);

  bool changed() const { return !scopes_.empty() || has_changes_; }
  /// Roughly the memory that the changes and key events take.
  size_t ChangedBytes() const;
  const Status& status() const { return status_; }
  /// Whether a command has changed too much, which also sets status(). Whatever changes many rows must then
  /// stop, because each of them repeats the name of its key.
  bool is_overfull() const { return is_overfull_; }
  /// For a command that first gathers what it will write, and knows a lower bound for its size.
  /// Returns false if that is too much. The transaction is then overfull.
  bool MayChange(size_t bytes);
  /// Counts a key that this command removes because it has expired.
  void NoteExpiredKey() { ++expired_keys_; }
  uint64_t expired_keys() const { return expired_keys_; }
  bool Wants(KeyEventClass kind) const { return Includes(context_.wanted_key_events, kind); }
  /// Records a keyspace notification, if its class is wanted. name: a static string.
  void NoteKeyEvent(KeyEventClass kind, std::string_view name, uint8_t db, std::string_view key) {
    if (Wants(kind)) AddKeyEvent({db, name, std::string(key)});
  }
  /// The key events of all commands so far, in order. TakeEvent leaves them in place.
  std::vector<KeyEvent>& key_events() { return key_events_; }
  /// Reports an error, for example a derived entry that does not decode. The coordinator then discards the
  /// reply and the event. Walks end early from now on.
  void Fail(Status status) {
    if (!is_overfull_) status_ = std::move(status);  // otherwise an early end was taken for damage
  }
  /// Lets later commands run. REQUIRES: the one that has failed has changed nothing.
  void ForgetFailure() { status_ = Status::Ok(); }
  /// Overwrites *event, and leaves the transaction empty. *rows gets the row before and after each of the
  /// event's changes, in the same order. The coordinator can then apply the event without reading the rows
  /// again. Reuses the memory of both. May set status(). A sink gets all whole batches of changes, and only
  /// the rest stays in *event and *rows. REQUIRES: changed().
  void TakeEvent(causality::Event* event, std::vector<RowUpdate>* rows, ChangeSink* sink = nullptr);

 private:
  static inline const causality::Row kNoRow;

  /// Entries that earlier transactions of this thread have left, with the memory of their keys and rows.
  static std::vector<TouchedRows::node_type>& SpareEntries();
  /// Makes `peeked_` an entry for this key. Its `before` is unspecified.
  TouchedRow& BeginPeeked(std::string_view row_key);
  void ReadPeeked(std::string_view row_key);
  TouchedRow& TouchPeeked(TouchedRows::const_iterator next);
  void MayShelve(TouchedRows::const_iterator left, std::string_view next_key);
  TouchedRow* Unshelve(std::string_view row_key, TouchedRows::const_iterator next);
  TouchedRow& Unshelve(size_t index, TouchedRows::const_iterator next);
  bool BringFirstRow();
  OwnRowCursor OwnRows(std::string_view prefix = {}, std::string_view from = {}) const;
  void Recycle(TouchedRows::node_type entry);
  void Forget(TouchedRows::const_iterator row);
  TouchedRows::iterator LowerBound(std::string_view row_key);
  void ForgetPeeked();
  void ForgetTouched();
  bool IsBreakDue() const { return context_.breaks != nullptr && context_.breaks->CountRow(); }
  /// The command may copy the row each time.
  void CountReadAgain(const causality::Row& row) const { CountBytes(row.PayloadBytes()); }
  void Pause() const;
  bool IsBreakDueInWalk() const;
  size_t SkipsUntilBreak() const;
  void MayTakeBreakInWalk(std::string_view prefix, CheckedCursor* cursor) const;

  /// Calls on_row for rows that this command has touched and on_bytes for all others, in order, until one of
  /// them returns false.
  template <typename OnRow, typename OnBytes>
  void Walk(std::string_view prefix, std::string_view from, const OnRow& on_row, const OnBytes& on_bytes);
  template <typename OnBytes>
  void WalkAttached(std::string_view prefix, std::string_view from, const OnBytes& on_bytes);
  template <typename OnBytes>
  bool WalkStored(CheckedCursor* cursor, std::string_view end, const OnBytes& on_bytes);
  bool Decode(std::string_view bytes, causality::Row* row);

  enum class IfAbsent : uint8_t { kTouch, kReturnNull };
  TouchedRow* Find(std::string_view row_key, IfAbsent if_absent);
  static const causality::Row& Lend(TouchedRow* touched);
  TouchedRow& Load(std::string_view row_key) { return *Find(row_key, IfAbsent::kTouch); }
  void AddScope(causality::ScopeRemoval scope);
  std::optional<std::string_view> FindAttached(std::string_view row_key) const;
  std::span<const EncodedRows::KeyAndRow> AttachedUnder(std::string_view prefix) const;
  /// An attached or stored row.
  Result<std::optional<std::string_view>> ViewRow(std::string_view row_key) const;
  std::optional<std::string_view> ViewIfUntouched(std::string_view row_key);
  bool IsInScope(std::string_view row_key) const {
    return !scopes_.empty() && scopes_.Contains(row_key) && !FindAttached(row_key);
  }
  const causality::Cell* LatestOwnIncrement(const causality::Row& row) const;
  void AddCell(std::string_view row_key, causality::Cell&& cell);
  void NoteChangeInDeck(std::string_view row_key);
  void CountChange(std::string_view row_key, size_t payload_bytes);
  void CheckSize();
  void AddKeyEvent(KeyEvent event);
  void NoteCollection(std::string_view row_key);
  bool SlowsDownReads() const;
  bool keeps_old_rows() const { return read_bytes_ <= context_.kept_bytes_max; }
  void Stage();
  bool TakeChange(std::string_view row_key, TouchedRow* touched, causality::RowChange* change,
                  RowUpdate* update) const;

  const RowStore& stored_;
  std::unique_ptr<StagedChanges> staged_;  // nullptr until Stage has something to keep
  const RowStore* store_;                  // the view of staged_ if there is one, otherwise stored_
  uint64_t command_index_ = 0;
  std::optional<uint64_t> seed_;
  std::unique_ptr<Deck> deck_;
  uint64_t places_given_ = 0;
  uint32_t open_cursors_ = 0;
  Context context_;
  const absl::FunctionRef<void()>* after_break_ = nullptr;
  TouchedRows touched_;
  // A command usually reads, clears and writes one row in succession. Null after entries were erased.
  std::pair<const std::string, TouchedRow>* last_loaded_ = nullptr;
  std::optional<TouchedRows::iterator> newest_;  // the entry that TouchPeeked added last; none after erasures
  // The last row that was read and is not touched. A change of it need not read it again.
  TouchedRows::node_type peeked_;
  std::unique_ptr<Shelf> shelf_;            // null if no row was shelved
  std::unique_ptr<AttachedRows> attached_;  // null if there are none
  ScopeSet scopes_;
  size_t bytes_until_check_ = context_.command_bytes_max;
  size_t read_bytes_ = 0;
  bool is_overfull_ = false;
  bool has_changes_ = false;
  bool own_collections_ = false;
  bool expiry_is_suspended_ = false;
  uint64_t expired_keys_ = 0;
  std::vector<KeyEvent> key_events_;
  size_t key_event_bytes_ = 0;
  Status status_;
};

}  // namespace orrery::storage
